import { EventEmitter, on } from 'node:events';
import { type Cluster, SeriatimError, type SeriatimErrorCode } from '@seriatim/client';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ReceiptLog } from '../src/receipt-log.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function schedule(milliseconds: number, task: () => void): () => void {
  const timer = setTimeout(task, milliseconds);
  return () => clearTimeout(timer);
}

const sleep = (milliseconds: number): Promise<void> =>
  new Promise((resolve) => void schedule(milliseconds, resolve));

/** A log whose records never come back. With `code`, the cluster refuses them. */
function logWith(code?: SeriatimErrorCode): ReceiptLog {
  const send = async (): Promise<void> => {
    if (code !== undefined) throw new SeriatimError(code, 'refused');
  };
  const cluster = {
    clock: { schedule },
    admin: { topics: { get: async () => ({}) } },
    retrying: async () => ({ offset: 0 }),
    reader: () => ({ read: () => [] }),
    producer: () => ({ send, abort() {} }),
  };
  return new ReceiptLog(cluster as unknown as Cluster, 1, 100);
}

it('becomes local only if a right is missing', async () => {
  const [denied, unknown] = [logWith('PERMISSION_DENIED'), logWith('UNKNOWN_TOPIC')];
  await denied.open();
  await expect(unknown.open()).rejects.toMatchObject({ type: 'ServiceUnavailable' });
  await vi.advanceTimersByTimeAsync(60_000);
  expect([denied.phase, unknown.phase]).toEqual(['local', 'closed']);
});

it('closes if a record does not come back within 30 s', async () => {
  const log = logWith();
  const opened = log.open().catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(30_000);
  expect([await opened, log.phase]).toMatchObject([{ type: 'ServiceUnavailable' }, 'closed']);
});

/** Two open logs on one topic, whose records come back after `tripMilliseconds`. */
async function twoLogs(tripMilliseconds: number): Promise<[ReceiptLog, ReceiptLog]> {
  const topic = new EventEmitter();
  let offset = 0;
  let draws = 0;
  async function* follow(): AsyncGenerator<unknown> {
    for await (const [record] of on(topic, 'record')) yield record;
  }
  const send = async (_: string, { value }: { value: string }): Promise<void> => {
    await sleep(tripMilliseconds);
    topic.emit('record', { value, offset: offset++, timestamp: Date.now() });
  };
  const cluster = {
    clock: {
      schedule,
      soon: (task: () => void) => schedule(0, task),
      now: () => Date.now(),
      random: () => (++draws * Math.SQRT2) % 1,
    },
    sleep,
    admin: { topics: { get: async () => ({}) } },
    retrying: async () => ({ offset: 0 }),
    reader: () => ({ read: ({ untilEnd }: { untilEnd: boolean }) => (untilEnd ? [] : follow()) }),
    producer: () => ({ send, abort() {} }),
  } as unknown as Cluster;
  const logs: [ReceiptLog, ReceiptLog] = [new ReceiptLog(cluster, 1, 100), new ReceiptLog(cluster, 1, 100)];
  const opened = Promise.all(logs.map((log) => log.open()));
  await vi.advanceTimersByTimeAsync(2 * tripMilliseconds);
  await opened;
  return logs;
}

it.each([10, 300, 1_000])('two endpoints change one group in a few round trips of %i ms', async (trip) => {
  const [one, other] = await twoLogs(trip);
  const trips: number[] = [];
  const change = async (log: ReceiptLog): Promise<void> => {
    const start = Date.now();
    await log.change('group', () => {});
    trips.push((Date.now() - start) / trip);
  };
  for (let round = 0; round < 20; round++) {
    void change(one).then(() => change(one));
    void sleep(trip / 2).then(() => change(other));
    await vi.advanceTimersByTimeAsync(500 * trip);
  }
  expect(trips).toHaveLength(60);
  expect(Math.max(...trips)).toBeLessThan(12);
});

it('pauses a group for at most 5 s, however long a round trip took', async () => {
  const trip = 10_000;
  const [one, other] = await twoLogs(trip);
  const pauses: number[] = [];
  const change = (log: ReceiptLog): void => {
    let backAt = Date.now();
    void log.change('group', () => {
      pauses.push(Date.now() - backAt);
      backAt = Date.now() + trip;
    });
  };
  void one.change('group', () => {}).then(() => change(one));
  await vi.advanceTimersByTimeAsync(trip / 2);
  change(other);
  await vi.advanceTimersByTimeAsync(10 * trip);
  expect(Math.max(...pauses)).toBeGreaterThan(1_000);
  expect(Math.max(...pauses)).toBeLessThan(5_100);
});
