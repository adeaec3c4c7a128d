import type { ShardId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { replicaLinks } from '../../src/node/replica-links.ts';

/**
 * After each pause, asks for records while the only other node is down. Counts the silent nodes.
 */
async function silentAfter(
  memberState: string,
  pauses: readonly number[],
  isAlive = false,
): Promise<number[]> {
  const clock = new ManualClock();
  const links = replicaLinks({
    node: 1,
    clock,
    alive: () => isAlive,
    calls: { call: () => Promise.reject(new Error('down')) },
    leaders: { leader: () => undefined },
    knownNodes: () => [1, 2],
    state: { shardOwner: () => undefined, membership: { members: [{ id: 2, state: memberState }] } },
  } as never);
  const counts: number[] = [];
  for (const pause of pauses) {
    clock.advance(pause);
    let silent = 0;
    for await (const answer of links.ask(5 as ShardId, new Uint8Array(1))) if (answer === null) silent++;
    counts.push(silent);
  }
  return counts;
}

test('a repair waits a minute for a node that is being removed', async () => {
  expect(await silentAfter('leaving', [0, 59_000, 1_000])).toEqual([1, 1, 0]);
});

test('a failure of long ago does not shorten that wait', async () => {
  expect(await silentAfter('leaving', [0, 3_600_000])).toEqual([1, 1]);
});

test.each(['active', 'draining'])('a repair keeps waiting for a node that is %s', async (state) => {
  expect(await silentAfter(state, [0, 60_000, 60_000])).toEqual([1, 1, 1]);
});

test('a repair keeps waiting for a slow node that is being removed', async () => {
  expect(await silentAfter('leaving', [0, 60_000], true)).toEqual([1, 1]);
});
