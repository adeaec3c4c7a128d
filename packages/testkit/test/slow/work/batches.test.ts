/** Batches on three nodes. Each test runs in a consumer, and in a worker behind a Work stream. */
import { Postpone, RejectMessage } from '@seriatim/client';
import * as protocol from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { NAMES, type WorkScene, withWorkScene } from './simulated-worker.ts';

const { topic, subscription } = NAMES;
const groupOf = (value: string): string => value.split(':')[0] as string;

/** `GROUP:NUMBER` for each of `depth` messages in each group. */
const valuesOf = (groups: number, depth = 1): string[] =>
  Array.from({ length: groups * depth }, (_, at) => `g${at % groups}:${Math.floor(at / groups) + 1}`);

type Handler = (values: readonly string[], isLost: () => boolean) => unknown;
type Options = { batch: number; concurrency?: number; timeout?: number };
type Start = (scene: WorkScene, handler: Handler, options: Options) => { close(): unknown; crash(): void };

const startConsumer: Start = ({ cluster }, handler, { timeout, ...options }) => {
  const consumer = cluster.consumer(NAMES);
  for (const name of ['connected', 'failed', 'parked'] as const) consumer.events.on(name, () => {});
  void consumer.run(
    (messages) =>
      handler(
        messages.map(({ value }) => `${value}`),
        () => messages.every(({ signal }) => signal.aborted),
      ),
    { ...options, handlerTimeout: timeout },
  );
  return { close: () => consumer.close(), crash: () => consumer.abort() };
};

const startWorker: Start = (scene, handler, { timeout = 0, ...options }) => {
  const worker = scene.worker(scene.follower(), { ...options, taskTimeoutMs: timeout });
  worker.onTask = async (task) => {
    try {
      await handler(task.values, () => worker.lost.includes(task.id));
      worker.answer(task);
    } catch (error) {
      const reason = (error as Error).message;
      if (error instanceof Postpone)
        worker.answer(task, {
          outcome: protocol.TASK_OUTCOME_POSTPONED,
          postponeMs: error.delayMilliseconds,
        });
      else if (error instanceof RejectMessage)
        worker.answer(task, { outcome: protocol.TASK_OUTCOME_REJECTED, reason });
      else worker.answer(task, { outcome: protocol.TASK_OUTCOME_FAILED, reason });
    }
  };
  return { close: () => worker.send({ stop: true }), crash: () => worker.stream.gone() };
};

/** A table that takes all of a call or nothing, and notes what comes out of order. */
class Table {
  readonly rows = new Set<string>();
  readonly early: string[] = [];
  readonly sizes: number[] = [];

  write(values: readonly string[], check: (value: string) => void = () => {}): void {
    this.sizes.push(values.length);
    values.forEach(check);
    for (const value of values) {
      const [group, number] = value.split(':');
      if (number !== '1' && !this.rows.has(`${group}:${Number(number) - 1}`)) this.early.push(value);
      this.rows.add(value);
    }
  }
}

const explain = ({ cluster }: WorkScene, group: string) =>
  cluster.admin.groups.get(topic, subscription, group);

async function parked({ cluster }: WorkScene): Promise<string[]> {
  const groups: string[] = [];
  for await (const { group } of cluster.admin.groups.listParked(topic, subscription)) groups.push(group);
  return groups.sort();
}

describe.each([
  ['a consumer', startConsumer],
  ['a worker', startWorker],
])('the batches of %s', (_name, start) => {
  it('have 64,295 messages of 6,810 groups in at most 200 calls, in order', () =>
    withWorkScene({ partitions: 3 }, async (scene) => {
      const counts = new Uint16Array(6_810);
      const messages = Array.from({ length: 64_295 }, (_, at) => {
        const group = at < 6_810 ? at : Math.floor(6_810 * ((at * 0.618_034) % 1) ** 2);
        counts[group] = (counts[group] as number) + 1;
        return { group: `g${group}`, value: `g${group}:${counts[group]}` };
      });
      await scene.cluster.producer().send(topic, messages);
      const table = new Table();
      const member = start(scene, (values) => table.write(values), { batch: 1_000 });
      await scene.until(() => table.rows.size === messages.length);
      expect(table.early).toEqual([]);
      expect(table.sizes.length).toBeLessThanOrEqual(200);
      expect(Math.max(...table.sizes)).toBe(1_000);
      await member.close();
    }));

  it.each([
    ['fails', new Error('it is bad')],
    ['is rejected', new RejectMessage('it is bad')],
  ])('find the one message in 1,000 that %s, and only its group waits', (_what, error) =>
    withWorkScene({ maxDeliveries: 3, backoff: '1s' }, async (scene) => {
      await scene.send(valuesOf(250, 4), groupOf);
      const table = new Table();
      const check = (value: string): void => {
        if (value === 'g77:2') throw error;
      };
      const member = start(scene, (values) => table.write(values, check), { batch: 1_000 });
      await scene.until(() => table.rows.size === 997);
      expect(table.sizes[0]).toBe(1_000);
      expect(table.sizes.length).toBeLessThanOrEqual(21);
      const first = table.sizes.length;
      await scene.sleep(20_000);
      expect(table.sizes.slice(first)).toEqual(error instanceof RejectMessage ? [] : [1, 1]);
      expect([await parked(scene), table.early]).toEqual([['g77'], []]);
      expect(await explain(scene, 'g77')).toMatchObject({
        settledSequence: 1,
        why: expect.stringContaining('it is bad'),
      });
      await member.close();
    }),
  );

  it('let only those groups wait that postpone, also if both halves have one', () =>
    withWorkScene({}, async (scene) => {
      await scene.send(valuesOf(100, 2), groupOf);
      const table = new Table();
      let isBusy = true;
      const check = (value: string): void => {
        if (isBusy && ['g3:1', 'g90:2'].includes(value)) throw new Postpone('30s');
      };
      const member = start(scene, (values) => table.write(values, check), { batch: 200 });
      await scene.sleep(3_000);
      expect(table.rows.size).toBe(197);
      expect(await explain(scene, 'g90')).toMatchObject({ settledSequence: 1, failures: 0 });
      isBusy = false;
      await scene.until(() => table.rows.size === 200);
      expect(table.early).toEqual([]);
      await member.close();
    }));

  it('acknowledge nothing after a lost lease, although the handler returns', () =>
    withWorkScene({ maxDeliveries: 1 }, async (scene) => {
      await scene.send(valuesOf(10), groupOf);
      const table = new Table();
      let calls = 0;
      const handle: Handler = async (values, isLost) => {
        if (++calls > 1) return table.write(values);
        await scene.cluster.admin.groups.delete(topic, 'g4');
        await scene.until(isLost);
      };
      const member = start(scene, handle, { batch: 100 });
      await scene.until(() => table.rows.size === 9);
      expect([table.sizes, table.rows.has('g4:1'), await parked(scene)]).toEqual([[9], false, []]);
      await member.close();
    }));

  it('find a message that hangs until the time limit, although the handler then returns', () =>
    withWorkScene({ maxDeliveries: 2 }, async (scene) => {
      await scene.send(valuesOf(20, 2), groupOf);
      const table = new Table();
      const handle: Handler = (values, isLost) =>
        values.includes('g5:2') ? scene.until(isLost) : table.write(values);
      const member = start(scene, handle, { batch: 100, timeout: 2_000 });
      await scene.sleep(40_000);
      expect([table.rows.size, table.early, await parked(scene)]).toEqual([39, [], ['g5']]);
      await member.close();
    }));

  it('wait for a call that ignores its time limit, and then get smaller', () =>
    withWorkScene({ maxDeliveries: 1 }, async (scene) => {
      await scene.send(valuesOf(8, 2), groupOf);
      const table = new Table();
      let [running, most] = [0, 0];
      const handle: Handler = async (values) => {
        most = Math.max(most, ++running);
        await scene.sleep(values.length * 300);
        table.write(values);
        running--;
      };
      const member = start(scene, handle, { batch: 100, timeout: 1_000 });
      await scene.sleep(30_000);
      expect([most, table.sizes.at(-1), table.early, await parked(scene)]).toEqual([1, 2, [], []]);
      expect(await explain(scene, 'g7')).toMatchObject({ settledSequence: 2 });
      await member.close();
    }));

  it('find a message that hangs for ever, in spite of the time limit', () =>
    withWorkScene({ lease: '2s', maxDeliveries: 3 }, async (scene) => {
      await scene.send(valuesOf(8, 2), groupOf);
      const table = new Table();
      const handle: Handler = (values) =>
        values.includes('g5:2') ? new Promise(() => {}) : table.write(values);
      for (let round = 0; round < 8; round++) {
        const member = start(scene, handle, { batch: 100, timeout: 500 });
        await scene.sleep(20_000);
        member.crash();
      }
      expect([table.rows.size, table.early, await parked(scene)]).toEqual([15, [], ['g5']]);
    }));

  it('find a message that kills the process, deep in its group', () =>
    withWorkScene({}, async (scene) => {
      await scene.send(valuesOf(20, 50), groupOf);
      const table = new Table();
      let deaths = 0;
      for (let round = 0; round < 12; round++) {
        const handle: Handler = async (values) => {
          if (!values.includes('g7:40')) return table.write(values);
          deaths++;
          member.crash();
          await new Promise(() => {});
        };
        const member = start(scene, handle, { batch: 1_000 });
        await scene.sleep(6_000);
        await member.close();
      }
      expect([table.rows.size, table.early, await parked(scene)]).toEqual([989, [], ['g7']]);
      expect(deaths).toBeLessThanOrEqual(7);
    }));

  it('never share a group, and go on beside one that hangs', () =>
    withWorkScene({}, async (scene) => {
      await scene.send(valuesOf(3, 200), groupOf);
      const table = new Table();
      const busy = new Set<string>();
      const shared: string[] = [];
      let calls = 0;
      const handle: Handler = async (values) => {
        const groups = new Set(values.map(groupOf));
        for (const group of groups) busy.has(group) ? shared.push(group) : busy.add(group);
        await scene.sleep(++calls === 1 ? 30_000 : 5);
        table.write(values);
        for (const group of groups) busy.delete(group);
      };
      const member = start(scene, handle, { batch: 20, concurrency: 2 });
      await scene.sleep(5_000);
      await scene.send(['late:1'], groupOf);
      await scene.sleep(2_000);
      expect(table.rows.has('late:1')).toBe(true);
      await scene.until(() => table.rows.size === 601);
      expect([shared, table.early]).toEqual([[], []]);
      await member.close();
    }));

  it('stay full if each call is slow, and a hanging one leaves its stock to others', () =>
    withWorkScene({ partitions: 3 }, async (scene) => {
      await scene.send(valuesOf(1_500), groupOf);
      const table = new Table();
      let hanging = 0;
      const handle: Handler = async (values) => {
        if (table.sizes.length === 6) hanging = values.length;
        await scene.sleep(hanging > 0 ? 50_000 : 1_000);
        table.write(values);
      };
      const member = start(scene, handle, { batch: 90 });
      await scene.until(() => hanging > 0);
      expect(Math.min(...table.sizes.slice(2), hanging)).toBeGreaterThanOrEqual(60);
      const other = start(scene, (values) => table.write(values), { batch: 90 });
      await scene.sleep(10_000);
      expect(table.rows.size).toBe(1_500 - hanging);
      member.crash();
      await other.close();
    }));

  it.each(['close', 'pause'])('end their search at a %s, and count no failure', (how) =>
    withWorkScene({ maxDeliveries: 1 }, async (scene) => {
      const { subscriptions } = scene.cluster.admin;
      await scene.send(valuesOf(50), groupOf);
      let calls = 0;
      const handle: Handler = async () => {
        calls++;
        if (how === 'close') void member.close();
        else await subscriptions.pause(topic, subscription);
        await scene.sleep(100);
        throw new Error('it failed');
      };
      const member = start(scene, handle, { batch: 100 });
      await scene.sleep(2_000);
      await member.close();
      expect(calls).toBe(1);
      await subscriptions.resume(topic, subscription);
      const table = new Table();
      const next = start(scene, (values) => table.write(values), { batch: 100 });
      await scene.sleep(1_000);
      expect(table.sizes).toEqual([50]);
      await next.close();
    }),
  );

  it('stay below 4 MiB', () =>
    withWorkScene({}, async (scene) => {
      const values = valuesOf(40).map((value) => `${value}:${'x'.repeat(250_000)}`);
      await scene.send(values, groupOf);
      const sizes: number[] = [];
      const handle: Handler = (given) => scene.sleep(200).then(() => sizes.push(given.length));
      const member = start(scene, handle, { batch: 100 });
      await scene.until(() => sizes.reduce((sum, size) => sum + size, 0) === 40);
      expect(Math.max(...sizes)).toBeLessThanOrEqual(16);
      await member.close();
    }));
});

describe('a Work stream with batches', () => {
  it('names the group, partition, sequences and token of each part', () =>
    withWorkScene({ partitions: 2 }, async ({ send, worker, until }) => {
      await send(['a1', 'b1', 'a2']);
      const one = worker(1, { batch: 10 }).finishAll();
      await until(() => one.seen.length === 3);
      const parts = one.tasks.flatMap(({ parts = [] }) => parts);
      const named = parts.map(({ group, sequences, attempt }) => [group, sequences, attempt]);
      expect(named.sort()).toEqual([
        ['a', [1, 2], 1],
        ['b', [1], 1],
      ]);
      expect(new Set(parts.map(({ partition }) => partition)).size).toBe(2);
      expect(parts.every(({ token }) => (token?.counter ?? 0) > 0)).toBe(true);
    }));

  it('gives a batch back that is not started, and ends if one has no result long after its limit', () =>
    withWorkScene({ lease: '5s' }, async ({ send, worker, until }) => {
      await send(['a1', 'b1']);
      const one = worker(1, { batch: 10, taskTimeoutMs: 1_000 });
      await until(() => one.tasks.length === 1);
      one.answer(one.tasks[0], { outcome: protocol.TASK_OUTCOME_NOT_STARTED });
      await until(() => one.tasks.length === 2);
      expect(one.tasks[1]?.parts?.map(({ attempt }) => attempt)).toEqual([1, 1]);
      const next = worker(2, { concurrency: 2 }).finishAll();
      await until(() => next.seen.length === 2);
      expect([next.seen.sort(), one.lost, one.status]).toEqual([['a1#2', 'b1#2'], [2], 'DEADLINE']);
    }));

  it.each([
    [{ batch: 10_001 }, {}, 'open.batch is 10001'],
    [{ batch: 10, messagesPerTask: 2 }, {}, 'both batch and messages_per_task'],
    [{ batch: 10 }, { steps: true }, 'a step is for one group'],
  ])('refuses %j with %j', (open, settings, text) =>
    withWorkScene(settings, async ({ worker, until }) => {
      const one = worker(1, open);
      await until(() => one.status !== null);
      expect([one.status, one.message]).toEqual(['INVALID_REQUEST', expect.stringContaining(text)]);
    }),
  );

  it('refuses done_messages', () =>
    withWorkScene({}, async ({ send, worker, until }) => {
      await send(['a1', 'b1']);
      const one = worker(1, { batch: 10 });
      one.onTask = (task) => one.answer(task, { outcome: protocol.TASK_OUTCOME_FAILED, doneMessages: 1 });
      await until(() => one.status !== null);
      expect([one.status, one.message]).toEqual(['INVALID_REQUEST', expect.stringContaining('is a batch')]);
    }));
});
