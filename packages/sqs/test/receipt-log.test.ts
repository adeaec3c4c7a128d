import { type Cluster, SeriatimError, type SeriatimErrorCode } from '@seriatim/client';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ReceiptLog } from '../src/receipt-log.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A log whose records never come back. With `code`, the cluster refuses them. */
function logWith(code?: SeriatimErrorCode): ReceiptLog {
  const schedule = (milliseconds: number, task: () => void): (() => void) => {
    const timer = setTimeout(task, milliseconds);
    return () => clearTimeout(timer);
  };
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
