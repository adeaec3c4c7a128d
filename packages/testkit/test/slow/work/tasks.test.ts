import { Buffer } from 'node:buffer';
import {
  REQUEST_TYPES,
  TASK_OUTCOME_FAILED,
  TASK_OUTCOME_POSTPONED,
  TASK_OUTCOME_REJECTED,
} from '@seriatim/protocol';
import { describe, expect, it, vi } from 'vitest';
import { NAMES, type SimulatedWorker, withWorkScene } from './simulated-worker.ts';

const letters = [...'abcdefghijkl'];

describe('a worker', () => {
  it('gets the groups of all partitions from one node, each in order, and stops with OK', () =>
    withWorkScene({ partitions: 6 }, async ({ worker, send, until, sleep, leader }) => {
      const values = [1, 2, 3].flatMap((number) => letters.map((group) => group + number));
      await send(values);
      const first = worker(1, { concurrency: 4 }).finishAll();
      await until(() => first.tasks.length === values.length);
      expect(new Set(first.tasks.map(({ partition }) => leader(partition))).size).toBeGreaterThan(1);
      for (const group of letters) {
        const tasks = first.tasks.filter((task) => task.group === group);
        expect(tasks.map(({ values, sequences }) => [values, sequences])).toEqual(
          [1, 2, 3].map((number) => [[group + number], [number]]),
        );
      }
      expect(first.tasks.map(({ id }) => id)).toEqual(values.map((_value, at) => at + 1));
      first.send({ stop: true });
      await until(() => first.status !== null);
      const second = worker(2);
      await sleep(4_500);
      expect([first.status, second.seen, second.heartbeats]).toEqual(['OK', [], 5]);
    }));

  it('has no more open tasks than its concurrency, and one for each group', () =>
    withWorkScene({}, async ({ worker, send, sleep }) => {
      await send(['a1', 'a2', 'b1', 'c1']);
      const [one, many] = [worker(1), () => worker(2, { concurrency: 9 })];
      await sleep(2_000);
      expect(one.tasks).toHaveLength(1);
      const other = many();
      await sleep(2_000);
      expect([...one.seen, ...other.seen].sort()).toEqual(['a1#1', 'b1#1', 'c1#1']);
    }));

  it('keeps a task for longer than the lease time, also across a change of leader', () =>
    withWorkScene({ lease: 1_000 }, async ({ worker, send, sleep, leader, follower, simulation }) => {
      await send(['a1', 'a2']);
      const slow = worker(follower());
      await sleep(5_000);
      simulation.world.kill(leader() as never);
      await sleep(10_000);
      slow.finishAll().answer(slow.tasks[0]);
      await sleep(1_000);
      expect([slow.seen, slow.lost, slow.status]).toEqual([['a1#1', 'a2#1'], [], null]);
      const [before, after] = slow.tasks.map(({ token }) => token?.epoch ?? 0);
      expect(after).toBeGreaterThan(before as number);
    }));

  it('can postpone a task or its rest, and the delay outlasts the leader', () =>
    withWorkScene({ partitions: 1 }, async ({ worker, send, until, sleep, follower, leader, simulation }) => {
      await send(['a1', 'a2', 'a3']);
      const one = worker(follower(), { messagesPerTask: 3 });
      await until(() => one.tasks.length === 1);
      one.answer(one.tasks[0], { outcome: TASK_OUTCOME_POSTPONED, postponeMs: 1 });
      await until(() => one.tasks.length === 2);
      one.answer(one.tasks[1], { outcome: TASK_OUTCOME_POSTPONED, postponeMs: 20_000, doneMessages: 1 });
      await sleep(10_000);
      simulation.world.kill(leader() as never);
      await sleep(9_900);
      expect(one.tasks).toHaveLength(2);
      await sleep(1_000);
      expect(one.tasks.map(({ values, attempt }) => `${values}#${attempt}`)).toEqual([
        'a1,a2,a3#1',
        'a1,a2,a3#1',
        'a2,a3#1',
      ]);
    }));

  it('can postpone a message and keep its failures', () =>
    withWorkScene({ partitions: 1 }, async ({ worker, send, until, follower }) => {
      await send(['a1']);
      const one = worker(follower());
      const postponed = { outcome: TASK_OUTCOME_POSTPONED, postponeMs: 1 };
      const results = [
        { outcome: TASK_OUTCOME_FAILED },
        { ...postponed, keepsFailures: true },
        postponed,
        {},
      ];
      for (const [at, result] of results.entries()) {
        await until(() => one.tasks.length > at);
        one.answer(one.tasks[at], result);
      }
      expect(one.tasks).toMatchObject([1, 2, 2, 1].map((attempt) => ({ attempt, canKeepFailures: true })));
    }));

  it('can fail or reject a message in the middle of a task, and the node prints nothing', () =>
    withWorkScene({}, async ({ worker, send, until, sleep, cluster }) => {
      const printed = vi.spyOn(console, 'error');
      await send(['a1', 'a2', 'a3', 'a4', 'a5']);
      const one = worker(1, { concurrency: 8, messagesPerTask: 4 });
      await until(() => one.tasks.length === 1);
      one.answer(one.tasks[0], { outcome: TASK_OUTCOME_FAILED, doneMessages: 1 });
      await until(() => one.tasks.length === 2);
      one.answer(one.tasks[1]);
      await until(() => one.tasks.length === 3);
      one.answer(one.tasks[2], { outcome: TASK_OUTCOME_REJECTED, doneMessages: 1, reason: 'é'.repeat(600) });
      await sleep(5_000);
      expect(one.tasks.map(({ values, attempt }) => `${values}#${attempt}`)).toEqual([
        'a1,a2,a3,a4#1',
        'a2#2',
        'a3,a4,a5#1',
      ]);
      const group = await cluster.admin.groups.get(NAMES.topic, NAMES.subscription, 'a');
      expect(group).toMatchObject({
        state: 'parked',
        settledSequence: 3,
        why: expect.stringContaining('é'.repeat(100)),
      });
      expect(printed).not.toHaveBeenCalled();
      printed.mockRestore();
    }));

  it.each(['fails', 'hangs'])('gets single messages after a task %s with none done', (how) =>
    withWorkScene({ maxDeliveries: 1 }, async ({ worker, send, sleep, cluster }) => {
      await send(['a1', 'a2', 'a3', 'a4']);
      const one = worker(1, { messagesPerTask: 4, taskTimeoutMs: 1_000 });
      one.onTask = async (task) => {
        if (!task.values.includes('a3')) return one.answer(task);
        if (how === 'hangs') await sleep(1_500);
        one.answer(task, { outcome: TASK_OUTCOME_FAILED });
      };
      await sleep(10_000);
      const seen = one.tasks.map(({ values, attempt }) => `${values}#${attempt}`);
      expect(seen).toEqual(['a1,a2,a3,a4#1', 'a1#1', 'a2#1', 'a3#1']);
      const group = await cluster.admin.groups.get(NAMES.topic, NAMES.subscription, 'a');
      expect(group).toMatchObject({ state: 'parked', settledSequence: 2 });
    }),
  );

  it('leaves short groups to other workers, although it asks for large tasks', () =>
    withWorkScene({}, async ({ worker, send, sleep, leader }) => {
      const groups = Array.from({ length: 300 }, (_, at) => String(at));
      await send(groups, (value) => value);
      const slow = worker(leader(), { messagesPerTask: 10 });
      slow.onTask = (task) => void sleep(1_000).then(() => slow.answer(task));
      await sleep(2_000);
      const fast = worker(leader(), { concurrency: 16 }).finishAll();
      await sleep(5_000);
      expect(fast.tasks.length).toBeGreaterThan(250);
    }));

  it('loses a task at its timeout, and another worker gets the group before the result', () =>
    withWorkScene({}, async ({ worker, send, until, sleep }) => {
      await send(['a1', 'a2']);
      const hung = worker(1, { concurrency: 2, taskTimeoutMs: 500 });
      await sleep(5_000);
      expect([hung.seen, hung.lost]).toEqual([['a1#1'], [1]]);
      const other = worker(2);
      await sleep(2_000);
      expect(other.seen).toEqual(['a1#2']);
      hung.answer(hung.tasks[0]);
      other.answer(other.tasks[0], { outcome: TASK_OUTCOME_FAILED });
      other.send({ stop: true });
      await until(() => hung.tasks.length === 2);
      expect(hung.seen).toEqual(['a1#1', 'a1#3']);
    }));

  it('may close its side when it has answered all tasks', () =>
    withWorkScene({}, async ({ worker, send, until, sleep }) => {
      await send(['a1', 'a2']);
      const one = worker(1);
      await until(() => one.tasks.length === 1);
      one.answer(one.tasks[0]);
      one.stream.halfClosed();
      await until(() => one.status !== null);
      const next = worker(2);
      await sleep(500);
      expect([one.status, one.seen, next.seen]).toEqual(['OK', ['a1#1'], ['a2#1']]);
    }));
});

describe('the node', () => {
  const mistakes: Record<string, (one: SimulatedWorker) => void> = {
    'outcome is 0': (one) => one.answer(one.tasks[0], { outcome: 0 }),
    'outcome is 7': (one) => one.answer(one.tasks[0], { outcome: 7 }),
    'postpone_ms is 0': (one) => one.answer(one.tasks[0], { outcome: 4 }),
    'task 2 was not sent': (one) => one.answer(one.tasks[0], { task: 2 }),
    'done_messages is 1': (one) => one.answer(one.tasks[0], { outcome: 2, doneMessages: 1 }),
    'no other, needs open': (one) => one.send({ open: NAMES }),
    'more than 1024 results': (one) => one.send({ results: Array(1_026).fill({}) }),
    'unknown field 9': (one) => one.stream.take(Buffer.from([9 << 3, 1])),
    'runs over the end': (one) => one.stream.take(Buffer.from([0x12, 9])),
    '1 tasks have no result': (one) => one.stream.halfClosed(),
  };
  it.each(Object.entries(mistakes))(
    'ends a stream with INVALID_REQUEST, and settles nothing: %s',
    (text, mistake) =>
      withWorkScene({}, async ({ worker, send, until }) => {
        await send(['a1']);
        const one = worker(1);
        await until(() => one.tasks.length === 1);
        mistake(one);
        expect([one.status, one.message]).toEqual(['INVALID_REQUEST', expect.stringContaining(text)]);
        const next = worker(1);
        await until(() => next.tasks.length === 1);
        expect(next.tasks[0]?.values).toEqual(['a1']);
      }),
  );

  it('refuses a wrong first request before any heartbeat', () =>
    withWorkScene({}, async ({ worker, sleep }) => {
      const opens = [{ concurrency: 1_025 }, { messagesPerTask: 1_025 }, { worker: 'a b' }];
      const missing = [{ topic: 'none' }, { topic: '' }, { subscription: 'a b' }];
      const workers = [...opens, null, ...missing].map((open) => worker(1, open));
      workers[3]?.send({});
      await sleep(1_000);
      expect(workers.map(({ status }) => status)).toEqual([
        ...Array(4).fill('INVALID_REQUEST'),
        'UNKNOWN_TOPIC',
        'UNKNOWN_TOPIC',
        'UNKNOWN_SUBSCRIPTION',
      ]);
      expect(workers.filter(({ responses }) => responses > 0)).toEqual([]);
    }));

  it('ends the stream of a deleted subscription without waiting for results', () =>
    withWorkScene({}, async ({ worker, send, until, cluster, follower }) => {
      await send(['a1']);
      const one = worker(follower());
      await until(() => one.tasks.length === 1);
      await cluster.admin.subscriptions.delete(NAMES.topic, NAMES.subscription);
      await until(() => one.status !== null);
      expect(one.status).toBe('UNKNOWN_SUBSCRIPTION');
    }));

  it('announces a large response with the time for a slow link, up to the lease time', () =>
    withWorkScene({ lease: 10_000 }, async ({ worker, send, until }) => {
      await send([100_000, 300_000, 900_000].map((bytes) => 'a'.repeat(bytes)));
      const one = worker(1).finishAll();
      await until(() => one.tasks.length === 3);
      expect(one.waits.map((wait) => Math.floor(wait / 1_000))).toEqual([6, 10]);
    }));

  it('lists Work among the capabilities', () =>
    withWorkScene({}, async ({ node }) => {
      const { requestTypes } = await node(1).answer('GetCapabilities', {}, 0);
      expect(requestTypes).toContain(REQUEST_TYPES.WORK);
    }));
});
