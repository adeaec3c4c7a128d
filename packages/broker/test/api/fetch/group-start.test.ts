import { FETCH_FROM_AFTER_SEQUENCE } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import type { ApiContext } from '../../../src/api/context.ts';
import type { FetchStream } from '../../../src/api/fetch/fetch-stream.ts';
import { Followers } from '../../../src/api/fetch/followers.ts';
import { findStart } from '../../../src/api/fetch/group-start.ts';

/** The offsets of the messages 1 to 18. The last one is the newest entry of the partition. */
const OFFSETS = [...Array(17).keys(), 999];
const END = 1_000;

/** After the first probe, a new leader takes over that has not applied the newest entry. */
function failingOver(confirmsByItself: boolean) {
  const partition = {
    highWatermark: END,
    lowWatermark: 0,
    shard: { leadsForSure: () => !confirmsByItself || partition.highWatermark === END },
    async confirmedHighWatermark() {
      partition.highWatermark = END;
      return END;
    },
    findGroups: async () => ({ groups: [{ routeEpoch: 1, lastSequence: OFFSETS.length }] }),
    stay: async () => ({ earlier: [] }),
    async read(from: number) {
      const end = partition.highWatermark;
      if (from === 0) partition.highWatermark = END - 1;
      const runOffsets = OFFSETS.filter((offset) => offset >= from && offset < end).slice(0, 1);
      const runSequences = runOffsets.map((offset) => OFFSETS.indexOf(offset) + 1);
      return { runOffsets, runSequences, runTimestampsMs: [], nextOffset: (runOffsets[0] ?? end - 1) + 1 };
    },
  };
  return partition;
}

it.each([
  ['this release', true],
  ['an earlier release', false],
])('a fail-over to a leader of %s during the search skips no message', async (_, confirmsByItself) => {
  const partition = failingOver(confirmsByItself);
  const context = {
    node: 1,
    clock: new ManualClock(),
    state: { topic: () => ({ id: 1, partitions: [{ partition: 0, shard: 7 }] }) },
    leaders: { leader: () => ({ node: 1 }) },
    partitions: { get: () => partition },
  } as unknown as ApiContext;
  const request = {
    topic: 't',
    group: 'g',
    from: FETCH_FROM_AFTER_SEQUENCE,
    afterSequence: 17,
    routeEpoch: 0,
  };
  const stream = {
    context,
    followers: new Followers(context),
    request,
    signal: new AbortController().signal,
  };
  const start = await findStart(stream as FetchStream, { partition: 0, routeEpoch: 1 });
  expect(start).toMatchObject({ place: { offset: 17 }, previous: 17, removed: 0 });
});
