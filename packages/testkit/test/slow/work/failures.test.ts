import type { NodeId } from '@seriatim/multiraft';
import { WORK_STREAMS_MAX } from '@seriatim/work';
import { describe, expect, it } from 'vitest';
import { NAMES, type SimulatedWorker, type WorkScene, withWorkScene } from './simulated-worker.ts';

const MEBIBYTE = 1024 * 1024;
const groups = (count: number, text = ''): string[] => Array.from({ length: count }, (_, at) => at + text);
const byNumber = (_value: string, at: number): string => `${at}`;

function cut({ simulation }: WorkScene, one: number, others: readonly number[]): void {
  for (const other of others.filter((id) => id !== one)) {
    simulation.world.network.cut(one as NodeId, other as NodeId);
    simulation.world.network.cut(other as NodeId, one as NodeId);
  }
}

describe('when a worker crashes', () => {
  it('only its open task is suspected, and not the messages that waited in the node', () =>
    withWorkScene({ partitions: 3 }, async ({ worker, send, until, sleep, simulation }) => {
      await send(groups(600), byNumber);
      const dying = worker(1);
      dying.onTask = (task) => (task.id < 200 ? dying.answer(task) : dying.stream.gone());
      await until(() => dying.status !== null);
      const delivered = [...simulation.world.nodes.values()].map(({ api }) => api.consumed.delivered);
      expect(delivered.reduce((sum, one) => sum + one)).toBeGreaterThan(dying.tasks.length);
      const next = worker(2, { concurrency: 16 }).finishAll();
      await sleep(1_000);
      expect(next.seen).toHaveLength(400);
      await sleep(2_000);
      expect(next.seen.filter((one) => !one.endsWith('#1'))).toEqual([`${dying.tasks[199]?.group}#2`]);
    }));

  it('a message that kills each worker is parked in the end, and all others are handled', () =>
    withWorkScene({ maxDeliveries: 2 }, async ({ worker, send, sleep, cluster }) => {
      await send(['a1', 'a2', 'b1', 'b2', 'c1']);
      const done = new Set<string>();
      for (let round = 0; round < 8; round++) {
        const one = worker((round % 3) + 1);
        one.onTask = (task) => {
          if (task.values.includes('b2')) return one.stream.gone();
          done.add(`${task.values}`);
          one.answer(task);
        };
        await sleep(6_000);
        one.stream.gone();
      }
      const group = await cluster.admin.groups.get(NAMES.topic, NAMES.subscription, 'b');
      expect(group).toMatchObject({ state: 'parked', settledSequence: 1 });
      expect([...done].sort()).toEqual(['a1', 'a2', 'b1', 'c1']);
    }));

  it('silence ends its stream after the lease time, if it has promised to answer heartbeats', () =>
    withWorkScene({ lease: 1_000 }, async ({ worker, send, sleep }) => {
      await send(['a1']);
      const frozen = worker(1, { answersHeartbeats: true });
      frozen.onHeartbeat = () => frozen.send({});
      await sleep(10_000);
      expect(frozen.status).toBeNull();
      frozen.onHeartbeat = () => {};
      const next = worker(2);
      await sleep(5_000);
      expect([frozen.status, frozen.seen, next.seen]).toEqual(['DEADLINE', ['a1#1'], ['a1#2']]);
    }));
});

describe('a node that stops', () => {
  it('sends no more tasks, waits for results, and then blames nobody', () =>
    withWorkScene({}, async ({ worker, send, until, sleep, node, follower, leader }) => {
      await send(['a1', 'a2', 'b1']);
      const one = worker(follower(), { concurrency: 2 });
      await until(() => one.tasks.length === 2);
      const stopped = node(follower()).workers.stop(5_000);
      expect(() => worker(follower())).toThrow('shutting down');
      await sleep(3_000);
      one.answer(one.tasks.find(({ group }) => group === 'a'));
      expect(one.status).toBeNull();
      await stopped;
      const next = worker(leader(), { concurrency: 2 });
      await sleep(500);
      expect([one.status, one.tasks.length, one.lost.length]).toEqual(['SHUTTING_DOWN', 2, 1]);
      expect(next.seen.sort()).toEqual(['a2#1', 'b1#1']);
    }));
});

describe('a node that is cut off', () => {
  it.each(['leader', 'follower'] as const)('as %s reports the tasks as lost, and ends the stream', (role) =>
    withWorkScene({}, async (scene) => {
      await scene.send(['a1']);
      const id = scene[role]();
      const one = scene.worker(id);
      await scene.until(() => one.tasks.length === 1);
      cut(scene, id, [1, 2, 3]);
      await scene.sleep(12_000);
      expect([one.lost, one.status]).toEqual([[1], 'NOT_READY']);
    }),
  );

  it('does not say OK for a result that it could not store', () =>
    withWorkScene({ lease: 1_000 }, async (scene) => {
      await scene.send(['a1']);
      const one = scene.worker(scene.follower());
      await scene.until(() => one.tasks.length === 1);
      cut(scene, scene.follower(), [1, 2, 3]);
      one.answer(one.tasks[0]);
      one.send({ stop: true });
      await scene.until(() => one.status !== null);
      expect(one.status).toBe('NOT_COMMITTED');
    }));

  it('reports a lost result at a stop, although another task is still open', () =>
    withWorkScene({ lease: 1_000 }, async (scene) => {
      await scene.send(['a1', 'b1']);
      const id = scene.follower();
      const one = scene.worker(id, { concurrency: 2 });
      await scene.until(() => one.tasks.length === 2);
      one.send({ stop: true });
      cut(scene, id, [1, 2, 3]);
      one.answer(one.tasks[0]);
      await scene.sleep(4_000);
      one.answer(one.tasks[1]);
      await scene.until(() => one.status !== null);
      expect(one.status).toBe('NOT_COMMITTED');
    }));

  it('from one leader keeps a worker until it has answered its other tasks', () =>
    withWorkScene({ partitions: 3 }, async (scene) => {
      await scene.send(groups(12), byNumber);
      const one = scene.worker(1, { concurrency: 12 });
      await scene.until(() => one.tasks.length === 12);
      const far = [0, 1, 2].map(scene.leader).find((id) => id !== 1) as number;
      const ofFar = one.tasks.filter(({ partition }) => scene.leader(partition) === far);
      scene.simulation.world.withoutDetours.add(far as NodeId);
      for (const node of [1, far] as NodeId[])
        scene.simulation.world.network.refuse(node, (1 + far - node) as NodeId);
      await scene.sleep(12_000);
      expect([one.lost, one.status]).toEqual([ofFar.map(({ id }) => id), null]);
      for (const task of one.tasks) one.answer(task);
      await scene.sleep(200);
      expect(one.status).toBe('NOT_READY');
    }));
});

describe('the memory of a node', () => {
  it('holds little for a worker that does not read, and others get its groups', () =>
    withWorkScene({}, async ({ worker, send, sleep, leader, node }) => {
      await send(groups(100, 'x'.repeat(200_000)), byNumber);
      const deaf = worker(leader(), { concurrency: 1_024 });
      deaf.reads = false;
      await sleep(3_000);
      expect(deaf.bytes).toBeLessThan(MEBIBYTE);
      expect(node(leader()).api.consumed.delivered * 200_000).toBeLessThan(10 * MEBIBYTE);
      const other = worker(leader(), { concurrency: 16 }).finishAll();
      await sleep(5_000);
      expect(other.tasks.length + deaf.tasks.length).toBe(100);
      await sleep(30_000);
      expect(deaf.status).toBe('DEADLINE');
    }));

  it('gives one stream no task beyond 32 MiB', () =>
    withWorkScene({}, async ({ worker, send, sleep, leader }) => {
      await send(groups(40, 'x'.repeat(1_000_000)), byNumber);
      const one = worker(leader(), { concurrency: 1_024 });
      await sleep(5_000);
      expect(one.tasks).toHaveLength(34);
    }));

  it('holds a limited number of bytes in open tasks, and a limited number of streams', () =>
    withWorkScene({}, async ({ worker, send, sleep, leader, node }) => {
      await send(groups(20, 'x'.repeat(50_000)), byNumber);
      const { memory } = node(leader()).workers;
      const ofOthers = 256 * 1024 * 1024;
      memory.bytes += ofOthers;
      const idle: SimulatedWorker[] = Array.from({ length: WORK_STREAMS_MAX - 1 }, () =>
        worker(leader(), null),
      );
      const one = worker(leader(), { concurrency: 1_024 });
      await sleep(2_000);
      expect(() => worker(leader())).toThrow('1024 Work streams');
      // Its part of 256 MiB is 256 KiB. The fifth task keeps a third delivery of two messages.
      expect(one.tasks).toHaveLength(5);
      expect(Math.floor((memory.bytes - ofOthers) / 50_000)).toBe(6);
      memory.bytes -= ofOthers;
      await sleep(2_000);
      expect(one.tasks).toHaveLength(20);
      for (const { stream } of [one, ...idle]) stream.gone();
      await sleep(2_000);
      expect(memory.bytes).toBe(0);
    }));
});
