import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { RELAY, RelayLink } from '../../src/peer/relay-link.ts';
import type { RelayFrame } from '../../src/peer/relay-stream.ts';

const PEER = 2 as NodeId;
const MIB = 1024 * 1024;
const NOTHING = Buffer.alloc(0);

/** A link whose calls wait until the test answers them. */
function linked() {
  const clock = new ManualClock();
  const waiting: { frames: readonly RelayFrame[]; answer: (error?: RefusalError) => void }[] = [];
  const call = (_to: NodeId, _kind: number, parts: readonly Uint8Array[]) =>
    new Promise<Uint8Array>((resolve, reject) => {
      const answer = (error?: RefusalError) =>
        error === undefined ? resolve(Buffer.of(1, 0)) : reject(error);
      waiting.push({ frames: RELAY.request.decode(Buffer.concat(parts), PEER), answer });
    });
  const link = new RelayLink({ clock, calls: { call, handle: () => {} } }, PEER);
  const pass = async (milliseconds = 0): Promise<void> => {
    await new Promise(setImmediate);
    clock.advance(milliseconds);
    await new Promise(setImmediate);
  };
  /** Answers the only call that waits, and returns its frames. */
  const answer = async (error?: RefusalError): Promise<readonly RelayFrame[]> => {
    await pass();
    expect(waiting).toHaveLength(1);
    const [one] = waiting.splice(0);
    one?.answer(error);
    return one?.frames ?? [];
  };
  return { link, pass, answer };
}

test('many streams share one small call at a time, and take turns', async () => {
  const { link, answer } = linked();
  const streams = Array.from({ length: 8 }, (_, at) => link.open(`${at}`, NOTHING));
  await answer();
  for (const stream of streams) for (let count = 0; count < 3; count++) stream.write(Buffer.alloc(MIB / 4));
  const calls = [await answer(), await answer(), await answer()];
  expect(calls.map((frames) => frames.map(({ stream }) => stream).join(''))).toEqual([
    '0123',
    '4567',
    '0123',
  ]);
});

test('all writers wait while the link is full, until a later confirmation', async () => {
  const { link, answer } = linked();
  const [large, small] = [link.open('large', NOTHING), link.open('small', NOTHING)];
  const states: boolean[] = [];
  small.listener = { message: () => true, writable: (is) => states.push(is), ended: () => {} };
  expect(small.write(NOTHING)).toBe(true);
  for (let count = 0; count < 8; count++) large.write(Buffer.alloc(4 * MIB));
  expect(small.write(NOTHING)).toBe(false);
  await answer();
  link.receive([{ stream: 'small', type: 'ready', taken: 0, body: NOTHING }], () => {});
  expect(states).toEqual([false, true]);
});

test('a call that is refused as OVERLOADED is repeated, and another failure ends the streams', async () => {
  const { link, pass, answer } = linked();
  const ends: unknown[] = [];
  const stream = link.open('a', NOTHING);
  stream.listener = { message: () => true, writable: () => {}, ended: (refusal) => ends.push(refusal?.code) };
  const refused = await answer(new RefusalError('OVERLOADED', 'later'));
  await pass(20);
  stream.write(Buffer.alloc(32 * MIB));
  expect([await answer(new RefusalError('DEADLINE', 'late')), ends]).toEqual([refused, []]);
  await pass();
  expect([ends, link.streams.size, link.isFull]).toEqual([['PEER_UNREACHABLE'], 0, false]);
});

test('a link refuses more streams than its limit', () => {
  const { link } = linked();
  for (let at = 0; at < 10_000; at++) link.open(`${at}`, NOTHING);
  expect(() => link.open('more', NOTHING)).toThrow(expect.objectContaining({ code: 'OVERLOADED' }));
});
