import { describe, expect, it } from 'vitest';
import { type Setup, settle } from '../../setup.ts';
import { consumer, produce, turn } from '../dispatch/subscribed.ts';
import { CHECK_MILLISECONDS, checked, drain, ID, leave, outlast, totals, waiting } from './retained.ts';

/** The leader works, and nothing is committed. */
async function withoutCommits({ clock, shard }: Setup): Promise<void> {
  for (let round = 0; round < 12; round++) {
    clock.turn();
    shard.confirmReads(true);
    await settle();
  }
}

/** Three settled messages, whose removal is proposed. */
async function removing(): Promise<Setup> {
  const setup = await waiting();
  const worker = await consumer(setup, 'one');
  await produce(setup, 'a1 a2 b1');
  await drain(setup, worker);
  await leave(setup, worker);
  await outlast(setup);
  setup.clock.wall += CHECK_MILLISECONDS;
  setup.clock.advance(CHECK_MILLISECONDS);
  await withoutCommits(setup);
  expect([setup.shard.log.length - setup.shard.committed, setup.partition.lowWatermark]).toEqual([1, 0]);
  return setup;
}

describe('while a removal is on its way', () => {
  it('a reset begins after it, and learns what is gone', async () => {
    const setup = await removing();
    setup.definitions.change(ID, { generation: 2 });
    const start = { kind: 0, offset: 0, time: 0 };
    const change = { type: 'pin', operation: 2, subscription: ID, generation: 2, start } as const;
    const pinned = setup.partition.administration.changePosition(change, setup.clock.time + 1_000);
    await withoutCommits(setup);
    await turn(setup);
    expect(await pinned).toMatchObject({ floor: 3 });
    expect(setup.partition.state.subscriptions.get(ID)?.removedBeforeStart).toBe(3);
    expect(await totals(setup)).toEqual({ lost: 0, unsettled: 0 });
  });

  it('a rewind to its messages is refused', async () => {
    const setup = await removing();
    const rewind = { type: 'rewind', sequence: 1, who: '', why: '' } as const;
    const acted = setup.partition.administration.act(ID, 'a', rewind, setup.clock.time + 1_000);
    const refused = expect(acted).rejects.toMatchObject({ code: 'SEQUENCE_OUT_OF_RANGE' });
    await withoutCommits(setup);
    await checked(setup, 1);
    await refused;
    expect(await totals(setup)).toEqual({ lost: 0, unsettled: 0 });
  });
});
