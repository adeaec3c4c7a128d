import { expect, it } from 'vitest';
import type { GroupNumber } from '../../../../src/partition/state/group-key.ts';
import { replay, type Setup } from '../../setup.ts';
import { passRounds, reply, review, send, withCalls } from './replying.ts';

/** The offsets of the replies, in the order of the table. */
function offsets(setup: Setup): number[] {
  const { rows, count } = setup.partition.state.replies;
  return Array.from({ length: count }, (_, at) => rows.offset(rows.first + at));
}

const range = (first: number, end: number) => Array.from({ length: end - first }, (_, at) => first + at);

it.each([
  ['rows', { repliesMax: 32 }],
  ['bytes', { replyBytesMax: 33_000 }],
])('frees a sixteenth of the %s, although replies with live ids nearly fill them', async (_what, limit) => {
  const { setup, one } = await withCalls(limit);
  for (let at = 0; at < 33; at++) {
    await send(setup, `g${at}`, at < 31 ? at + 1 : 0);
    reply(one, 'x'.repeat(1_000));
    await review(setup);
  }
  expect(offsets(setup)).toEqual(range(3, 33));
  // No row was renewed.
  expect(setup.partition.state.replies.rows.end).toBe(33);
});

it('keeps a reply that is applied just before the first command of a sweep', async () => {
  const { setup, one } = await withCalls({ repliesMax: 4 });
  for (const [at, group] of [...'abcdef'].entries()) await send(setup, group, at + 1);
  for (const value of 'ABCD') reply(one, value);
  await review(setup);
  setup.shard.commit = () => {};
  reply(one, 'E');
  await review(setup);
  const aboveLimit = setup.shard.log.length;
  reply(one, 'F');
  await review(setup);
  Object.getPrototypeOf(setup.shard).commit.call(setup.shard, aboveLimit);
  await review(setup);
  expect(offsets(setup)).toEqual(range(0, 5));
  delete setup.shard.commit;
  await review(setup);
  expect(offsets(setup)).toEqual([3, 4, 5]);
  expect(replay(setup.shard).hash()).toBe(setup.partition.state.hash());
});

it('finds the replies without an id behind more rows than one slice has', async () => {
  const { setup } = await withCalls({ repliesMax: 16_000 });
  await send(setup, 'a', 1);
  await send(setup, 'b');
  const replies = range(0, 16_001).map((offset) => {
    const group = Number(offset >= 15_000) as GroupNumber;
    return { offset, start: 0, length: 1, group, name: Uint8Array.of(97 + group) };
  });
  setup.partition.state.replies.add(1, setup.shard.committed, replies as never);
  await passRounds(setup, 20_000);
  expect(offsets(setup)).toEqual(range(0, 15_000));
});

it('keeps a further reply for each id beyond idsMax, also when their group has left', async () => {
  const { setup, one } = await withCalls({ idsMax: 3, repliesMax: 4 });
  for (let id = 1; id <= 8; id++) {
    await send(setup, 'a', id);
    reply(one, 'x');
    await review(setup);
  }
  expect(offsets(setup)).toEqual(range(0, 8));
  void setup.partition.administration.seal([{ group: 'a', routeEpoch: 1 }], setup.clock.time + 20_000);
  await passRounds(setup, 20_000);
  expect([setup.partition.state.ids.movedSize, offsets(setup)]).toEqual([8, range(0, 8)]);
});
