import type { RefusalError } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { type Outlet, UnsentBytes } from '../../src/server/unsent-bytes.ts';

const KIBIBYTE = 1024;

/** Whether the promise has resolved by now. */
async function isDone(promise: Promise<void>): Promise<boolean> {
  let done = false;
  void promise.then(() => {
    done = true;
  });
  await new Promise((resolve) => setImmediate(resolve));
  return done;
}

/** A stream whose client has read enough to be given large responses. */
const open = (unsent: UnsentBytes, ended: string[] = [], name = '', patience?: number): Outlet => {
  const outlet = unsent.open((refusal: RefusalError) => {
    ended.push(`${name} ${refusal.code}`);
    outlet.close();
  }, patience);
  for (let taken = 0; taken < 5; taken++) outlet.add(1)();
  return outlet;
};

test('a new stream gets small responses, which double each time the client takes one', () => {
  const unsent = new UnsentBytes(new ManualClock(), 1024 * KIBIBYTE);
  const outlet = unsent.open(() => {});
  const sizes = Array.from({ length: 7 }, () => {
    const { responseBytesMax } = outlet;
    const taken = outlet.add(responseBytesMax);
    expect(outlet.full).toBe(true);
    taken();
    return responseBytesMax / KIBIBYTE;
  });
  expect(sizes).toEqual([16, 32, 64, 128, 256, 512, 512]);
});

test('a stream whose client does not read is given no more, by bytes and not by responses', async () => {
  const unsent = new UnsentBytes(new ManualClock(), 1024 * KIBIBYTE);
  const outlet = open(unsent);
  for (let small = 0; small < 100; small++) outlet.add(10);
  expect(outlet.full).toBe(false);
  const sent = outlet.add(600 * KIBIBYTE);
  const writable = outlet.writable();
  expect(await isDone(writable)).toBe(false);
  sent();
  expect(await isDone(writable)).toBe(true);
  expect(unsent.bytes).toBe(1_000);
});

test('the more streams there are, the smaller are their responses', () => {
  const unsent = new UnsentBytes(new ManualClock(), 1024 * KIBIBYTE);
  const outlets = Array.from({ length: 16 }, () => open(unsent));
  expect(outlets[0]?.responseBytesMax).toBe(64 * KIBIBYTE);
  for (const outlet of outlets.slice(1)) outlet.close();
  expect(outlets[0]?.responseBytesMax).toBe(512 * KIBIBYTE);
});

test('streams that take nothing are ended when others need the memory, and only then', async () => {
  const clock = new ManualClock();
  const unsent = new UnsentBytes(clock, 1024 * KIBIBYTE);
  const ended: string[] = [];
  const [idle, slow, good] = ['idle', 'slow', 'good'].map((name) => open(unsent, ended, name)) as [
    Outlet,
    Outlet,
    Outlet,
  ];
  idle.add(500 * KIBIBYTE);
  const first = slow.add(100 * KIBIBYTE);
  clock.advance(60_000);
  expect(ended).toEqual([]);
  slow.add(500 * KIBIBYTE);
  first();
  slow.add(100 * KIBIBYTE);
  good.add(20 * KIBIBYTE);
  const writable = good.writable();
  expect(await isDone(writable)).toBe(false);
  clock.advance(2_000);
  expect(ended).toEqual(['idle OVERLOADED']);
  expect(await isDone(writable)).toBe(true);
});

test('a stream that takes nothing stays when the memory was needed for a moment only', async () => {
  const clock = new ManualClock();
  const unsent = new UnsentBytes(clock, 1024 * KIBIBYTE);
  const ended: string[] = [];
  const idle = open(unsent, ended, 'idle');
  idle.add(500 * KIBIBYTE);
  clock.advance(60_000);
  const sent = open(unsent, ended, 'good').add(600 * KIBIBYTE);
  const writable = open(unsent, ended, 'late').writable();
  sent();
  expect(await isDone(writable)).toBe(true);
  clock.advance(2_000);
  expect(ended).toEqual([]);
});

test('a stream that has little unsent goes on while others hold all the memory', async () => {
  const unsent = new UnsentBytes(new ManualClock(), 1024 * KIBIBYTE);
  const unread = Array.from({ length: 4 }, () => open(unsent));
  for (const outlet of unread) outlet.add(300 * KIBIBYTE);
  const good = open(unsent);
  good.add(1_000);
  expect([good, ...unread].map(({ full }) => full)).toEqual([false, true, true, true, true]);
  expect(await isDone(good.writable())).toBe(true);
});

test('twice the memory stops all streams, and then a second is enough to end those that stand still', async () => {
  const clock = new ManualClock();
  const unsent = new UnsentBytes(clock, 1024 * KIBIBYTE);
  const ended: string[] = [];
  for (const name of ['a', 'b']) open(unsent, ended, name).add(1024 * KIBIBYTE);
  const writable = open(unsent, ended, 'good').writable();
  expect(await isDone(writable)).toBe(false);
  clock.advance(1_000);
  expect(ended).toContain('a OVERLOADED');
  expect(await isDone(writable)).toBe(true);
});

test('a client that takes a tiny response now and then does not keep the memory', () => {
  const clock = new ManualClock();
  const unsent = new UnsentBytes(clock, 1024 * KIBIBYTE);
  const ended: string[] = [];
  const slow = open(unsent, ended, 'slow');
  const tiny = [slow.add(10), slow.add(10)];
  slow.add(1024 * KIBIBYTE);
  for (const sent of tiny) {
    clock.advance(27_000);
    sent();
  }
  expect(ended).toEqual(['slow OVERLOADED']);
});

test('a response has the time that it needs at 256 kbit/s, also while the memory is used up', () => {
  const clock = new ManualClock();
  const unsent = new UnsentBytes(clock, 1024 * KIBIBYTE);
  const ended: string[] = [];
  open(unsent, ended, 'slow').add(1024 * KIBIBYTE);
  clock.advance(40_000);
  expect(ended).toEqual([]);
  clock.advance(13_000);
  expect(ended).toEqual(['slow OVERLOADED']);
});

test('a patient stream ends early only when ending the others leaves all streams waiting', () => {
  const clock = new ManualClock();
  const unsent = new UnsentBytes(clock, 1024 * KIBIBYTE);
  const ended: string[] = [];
  open(unsent, ended, 'first', 600_000).add(1024 * KIBIBYTE);
  open(unsent, ended, 'reader').add(1024 * KIBIBYTE);
  clock.advance(300_000);
  expect(ended).toEqual(['reader OVERLOADED']);
  open(unsent, ended, 'second', 600_000).add(1024 * KIBIBYTE);
  clock.advance(2_000);
  expect(ended).toEqual(['reader OVERLOADED', 'first OVERLOADED']);
});

test('what is written to a stream that is over does not count', () => {
  const unsent = new UnsentBytes(new ManualClock(), 1024 * KIBIBYTE);
  const outlet = open(unsent);
  outlet.close();
  outlet.add(1_000);
  expect(unsent.bytes).toBe(0);
});

test('what was unsent goes with its stream', () => {
  const unsent = new UnsentBytes(new ManualClock(), 1024 * KIBIBYTE);
  const outlet = open(unsent);
  const sent = outlet.add(1_000);
  outlet.close();
  sent();
  expect(unsent.bytes).toBe(0);
});
