import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import type { AppendAnswer } from '../../../../src/contracts/cluster.ts';
import { COMMAND_END, encodeRemoveBefore } from '../../../../src/partition/state/command.ts';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import { batch } from '../../batches.ts';
import { receipt, replay, type Setup, settle, setUp } from '../../setup.ts';

const TTL = 5_000;
const INTERVAL = 1_000;

/** Stores one message and commits it. */
async function send(setup: Setup, group: string, routeEpoch = 1, sequence = 0): Promise<AppendAnswer> {
  const producer = sequence === 0 ? undefined : { id: 9, epoch: 1 };
  const answer = setup.partition.append(
    batch([{ group, routeEpoch, sequence, values: ['x'] }], producer),
    setup.clock.time + 1_000,
  );
  setup.clock.turn();
  setup.shard.commit();
  setup.shard.confirmReads();
  return answer;
}

/** A leading partition whose groups `a` and `b` have one message each, removed by retention. */
async function withOldGroups(surroundings?: Parameters<typeof setUp>[3]): Promise<Setup> {
  const setup = await setUp({}, {}, { groupTtlMs: TTL, cleanupIntervalMs: INTERVAL }, surroundings);
  setup.shard.leadConfirmed();
  await send(setup, 'a');
  await send(setup, 'b');
  removeAll(setup);
  return setup;
}

function removeAll({ clock, partition, shard }: Setup): void {
  const { nextOffset: lowWatermark, appliedIndex } = partition.state;
  const firstIndex = appliedIndex + 1;
  shard.push('command', encodeRemoveBefore({ timestamp: clock.wall, lowWatermark, firstIndex }));
  shard.commit();
}

/** Lets time pass, with all that is proposed in it committed. */
async function pass(setup: Setup, milliseconds: number): Promise<void> {
  for (let passed = 0; passed < milliseconds; passed += 100) {
    setup.clock.wall += 100;
    setup.clock.advance(100);
    await settle();
    setup.clock.turn();
    await settle();
    setup.shard.commit();
    await settle();
  }
}

const names = ({ removedRoutes }: Setup): string[] =>
  removedRoutes.map(({ name, epoch }) => `${Buffer.from(name)}@${epoch}`).sort();

describe('a group that nobody uses', () => {
  it('ends after its time, on all replicas, and then its route is removed', async () => {
    const setup = await withOldGroups();
    await pass(setup, TTL - 1_000);
    expect(setup.partition.groupCount()).toBe(2);
    await pass(setup, 3_000);
    expect([setup.partition.groupCount(), setup.partition.sleepingCount()]).toEqual([0, 0]);
    expect(names(setup)).toEqual(['a@1', 'b@1']);
    expect(replay(setup.shard).hash()).toBe(setup.partition.state.hash());
  });

  it('gives its number to another group, also on a replica that restarts from an image', async () => {
    const setup = await withOldGroups();
    await pass(setup, TTL + 3_000);
    const { state } = setup.partition;
    const copy = new PartitionState({ seed: 3, tailBytesMax: 10 });
    copy.restore([...state.image()]);
    const from = setup.shard.committed;
    for (const group of ['c', 'd', 'e']) await send(setup, group, 7);
    expect(state.records.end).toBe(3);
    copy.apply(setup.shard.log.slice(from));
    expect(copy.hash()).toBe(state.hash());
    expect(setup.partition.group('d')).toMatchObject({ routeEpoch: 7, lastSequence: 1 });
  });

  it('takes no message by its old route, and has that removed again', async () => {
    const setup = await withOldGroups();
    await pass(setup, TTL + 3_000);
    setup.removedRoutes.length = 0;
    expect(receipt(await send(setup, 'a', 1)).errors).toMatchObject([{ code: 'STALE_ROUTE' }]);
    await pass(setup, 100);
    expect(names(setup)).toEqual(['a@1']);
    const again = receipt(await send(setup, 'a', 2, 1));
    expect(again).toMatchObject({ errors: [], firstSequence: [1] });
  });

  it('is not new to a named producer that comes by its old route', async () => {
    const setup = await withOldGroups();
    await pass(setup, TTL + 3_000);
    setup.removedRoutes.length = 0;
    const groups = ['a', 'b'].map((name) => ({ name: Buffer.from(name), routeEpoch: 1 }));
    const opening = { shard: setup.shard.id, producerId: 21, epoch: 1, groups };
    const opened = setup.partition.openWriter(opening, setup.clock.time + 1_000);
    setup.shard.commit();
    // The groups may have begun again in other partitions, with messages of this producer.
    await expect(opened).rejects.toMatchObject({ code: 'STALE_ROUTE' });
    await pass(setup, 100);
    expect(names(setup)).toEqual(['a@1', 'b@1']);
  });

  it('is removed from the routes by a leader that has stepped down meanwhile', async () => {
    const setup = await withOldGroups();
    setup.routesFail = new RefusalError('NO_META_LEADER', 'no leader');
    await pass(setup, TTL + 3_000);
    setup.shard.lose();
    setup.routesFail = null;
    await pass(setup, 1_000);
    expect(names(setup)).toEqual(['a@1', 'b@1']);
  });

  it('is removed from the routes later when meta does not answer', async () => {
    const setup = await withOldGroups();
    setup.routesFail = new RefusalError('NO_META_LEADER', 'no leader');
    await pass(setup, TTL + 3_000);
    expect(names(setup)).toEqual([]);
    setup.routesFail = null;
    await pass(setup, 1_000);
    expect(names(setup)).toEqual(['a@1', 'b@1']);
  });
});

describe('a topic that is nearly full', () => {
  const MINUTE = 60_000;
  const DAY = 24 * 60 * MINUTE;
  const count = 20;

  /** Groups that were used one minute after the other, while their topic has `groupsMax`. */
  async function full(groupsMax: number, groupTtlMs = DAY): Promise<Setup> {
    const settings = { groupTtlMs, cleanupIntervalMs: 60 * MINUTE, groupsMax };
    const setup = await setUp({}, {}, settings, { partition: 0, routeCount: () => count });
    setup.shard.leadConfirmed();
    for (let at = 0; at < count; at++) {
      await send(setup, `group-${at}`);
      setup.clock.wall += MINUTE;
    }
    removeAll(setup);
    return setup;
  }

  it.for([1, 365_000])('ends the longest unused groups first, with a TTL of %i days', async (days) => {
    const setup = await full(count, days * DAY);
    setup.clock.wall += 23 * 60 * MINUTE;
    await pass(setup, 11_000);
    const ended = names(setup);
    expect(ended).toContain('group-0@1');
    expect(ended.length).toBeGreaterThanOrEqual(2);
    expect(ended).not.toContain('group-19@1');
  });

  it('keeps them for 10 minutes, and for their whole time below the limit', async () => {
    const setup = await full(count);
    await pass(setup, 11_000);
    expect(names(setup)).not.toContain('group-12@1');
    const other = await full(2 * count);
    other.clock.wall += 23 * 60 * MINUTE;
    await pass(other, 11_000);
    expect(names(other)).toEqual([]);
  });
});

describe('a group with a stamp from the future', () => {
  it('ends when this replica has seen it unused for long enough', async () => {
    const setup = await withOldGroups();
    setup.clock.wall -= 1e10;
    await pass(setup, TTL);
    expect(setup.partition.groupCount()).toBe(2);
    await pass(setup, 3_000);
    expect([setup.partition.groupCount(), setup.partition.sleepingCount()]).toEqual([0, 0]);
  });
});

describe('a group stays', () => {
  it('asleep while one of its messages is stored', async () => {
    const setup = await withOldGroups();
    await send(setup, 'kept');
    await pass(setup, TTL + 3_000);
    expect([setup.partition.groupCount(), setup.partition.sleepingCount()]).toEqual([0, 1]);
  });

  it('while the clock is not trusted, and where the replica does not lead', async () => {
    const setup = await withOldGroups();
    setup.clockTrusted = false;
    await pass(setup, TTL + 3_000);
    setup.clockTrusted = true;
    setup.shard.lose();
    await pass(setup, TTL + 3_000);
    expect(setup.shard.log.filter(({ data }) => data[1] === COMMAND_END)).toEqual([]);
  });

  it('when a message comes just before its end', async () => {
    const setup = await withOldGroups();
    await pass(setup, TTL - 100);
    const answer = setup.partition.append(batch([{ group: 'a', routeEpoch: 1, values: ['late'] }]), 99_999);
    setup.clock.turn();
    // Proposed, and not committed before the end of both groups is proposed as well.
    for (let step = 0; step < 20 && setup.shard.log.at(-1)?.data[1] !== COMMAND_END; step++) {
      setup.clock.wall += 100;
      setup.clock.advance(100);
      await settle();
      setup.clock.turn();
      await settle();
    }
    expect(setup.shard.log.at(-1)?.data[1]).toBe(COMMAND_END);
    const refused = setup.partition.append(batch([{ group: 'b', routeEpoch: 1, values: ['x'] }]), 99_999);
    setup.clock.turn();
    setup.shard.commit();
    setup.shard.confirmReads();
    expect(receipt(await answer)).toMatchObject({ errors: [], firstSequence: [2] });
    expect(receipt(await refused).errors).toMatchObject([{ code: 'STALE_ROUTE' }]);
    expect(setup.partition.group('a')).toMatchObject({ lastSequence: 2 });
    expect(setup.partition.group('b')).toBeNull();
    await pass(setup, 100);
    expect(names(setup)).toEqual(['b@1']);
  });
});
