import { expect, it } from 'vitest';
import { replay } from '../../setup.ts';
import { ACTOR, ask, reply, review, send, withCalls } from './replying.ts';

/** Each reply takes a few bytes more in the log than its value. */
const VALUE_BYTES = 1_000;

/** A partition with this limit, and a function that makes one answered call to each group. */
async function withLimit(replyBytesMax: number) {
  const { setup, one, call } = await withCalls({ replyBytesMax });
  const receipts: Awaited<ReturnType<typeof send>>[] = [];
  const answer = async (groups: string, idOf = (_at: number) => 0, bytes = VALUE_BYTES) => {
    for (const group of groups) {
      receipts.push(await send(setup, group, idOf(receipts.length)));
      reply(one, group.repeat(bytes));
      await review(setup);
      expect(setup.partition.state.replies.bytes).toBeLessThanOrEqual(replyBytesMax);
    }
  };
  /** The groups of the calls whose replies a caller still gets. */
  const kept = async (): Promise<string> => {
    let groups = '';
    for (const receipt of receipts)
      if ((await ask(setup, receipt)).text.startsWith(receipt.group)) groups += receipt.group;
    return groups;
  };
  return { setup, call, answer, kept };
}

it.each([
  ['without an id', (at: number) => Number(at === 0), 'adef'],
  ['with ids, if there are no others', (at: number) => at + 1, 'cdef'],
])('at the limit of bytes, the oldest replies %s leave', async (_what, idOf, staying) => {
  const { setup, answer, kept } = await withLimit(4_500);
  await answer('abcdef', idOf);
  expect(await kept()).toBe(staying);
  expect(replay(setup.shard).hash()).toBe(setup.partition.state.hash());
});

it('frees a sixteenth of the bytes, and only above the limit', async () => {
  const { answer, kept } = await withLimit(20_500);
  await answer('abcdefghijklmnopqrst');
  expect(await kept()).toBe('abcdefghijklmnopqrst');
  await answer('u');
  expect(await kept()).toBe('cdefghijklmnopqrstu');
});

it('takes no deleted reply for freed bytes', async () => {
  const { call, answer, kept } = await withLimit(4_500);
  await answer('abcd');
  await call('deleteStay', { ...ACTOR, group: 'a', routeEpoch: 1, isPresent: true, refused: [] });
  await answer('e', undefined, 3 * VALUE_BYTES);
  expect(await kept()).toBe('de');
});

it('passes the replies that stay in one command, however few bytes must leave', async () => {
  const { setup, answer, kept } = await withLimit(8_800);
  await answer('abcdef', (at) => at + 1);
  await answer('g');
  const beforeH = setup.shard.proposed;
  await answer('h');
  const beforeI = setup.shard.proposed;
  await answer('i');
  expect([setup.shard.proposed - beforeI, await kept()]).toEqual([beforeI - beforeH + 1, 'abcdefhi']);
});
