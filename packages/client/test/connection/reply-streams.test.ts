import type { AwaitRepliesRequest } from '@seriatim/protocol';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { REPLY_STREAM_IDLE_MILLISECONDS, ReplyStreams } from '../../src/connection/reply-streams.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const RECEIPT = { group: 'g', partition: 0, offset: 0, sequence: 1, routeEpoch: 1 };
const requestOf = (name: string, receipts = 1): AwaitRepliesRequest => ({
  topic: 't',
  name,
  receipts: Array.from({ length: receipts }, () => RECEIPT),
  timeoutMs: 0,
});

/** Each response answers one receipt. `events` has what happened on each stream. */
function streams() {
  const events: string[][] = [];
  const ends: (() => void)[] = [];
  const pool = new ReplyStreams((first, onEnd) => {
    const own = [first.name];
    events.push(own);
    ends.push(onEnd);
    return {
      responses: { next: async () => ({ places: [0], answers: [] }), cancel: () => own.push('cancel') },
      write: ({ name }) => own.push(name),
      end: () => own.push('end'),
    };
  });
  return { pool, events, ends };
}

test('a stream serves the next request only after the last answer to the one before', async () => {
  const { pool, events } = streams();
  const first = pool.ask(requestOf('a', 2));
  await first.next();
  pool.ask(requestOf('b'));
  await first.next();
  pool.ask(requestOf('c'));
  expect(await first.next()).toBeNull();
  first.cancel();
  expect(events).toEqual([['a', 'c'], ['b']]);
});

test('an idle stream ends after a second, and one in use does not', async () => {
  const { pool, events } = streams();
  await Promise.all([pool.ask(requestOf('a')).next(), pool.ask(requestOf('b')).next()]);
  pool.ask(requestOf('c'));
  vi.advanceTimersByTime(REPLY_STREAM_IDLE_MILLISECONDS);
  pool.ask(requestOf('d'));
  expect(events).toEqual([['a', 'end'], ['b', 'c'], ['d']]);
});

test('a stream that the node has ended, or that was cancelled, gets no further request', async () => {
  const { pool, events, ends } = streams();
  await pool.ask(requestOf('a')).next();
  ends[0]?.();
  pool.ask(requestOf('b')).cancel();
  pool.ask(requestOf('c'));
  vi.advanceTimersByTime(REPLY_STREAM_IDLE_MILLISECONDS);
  expect(events).toEqual([['a'], ['b', 'cancel'], ['c']]);
});

test('the streams of a connection that was left end when they have their answers', async () => {
  const { pool, events } = streams();
  const waiting = pool.ask(requestOf('a'));
  await pool.ask(requestOf('b')).next();
  pool.retire();
  expect(events).toEqual([['a'], ['b', 'end']]);
  await waiting.next();
  pool.ask(requestOf('c'));
  expect(events).toEqual([['a', 'end'], ['b', 'end'], ['c']]);
});
