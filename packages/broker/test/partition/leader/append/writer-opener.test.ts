import { describe, expect, it, vi } from 'vitest';
import type { WriterOpening } from '../../../../src/contracts/cluster.ts';
import { EntryPlanner } from '../../../../src/partition/leader/append/entry-planner.ts';
import { applyInstall, installationOf, sealedRecords } from '../../../../src/partition/state/group-move.ts';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import { GROUP_NAMED_WRITERS_MAX, GROUP_WRITERS_MAX } from '../../../../src/partition/state/writer-rows.ts';
import { batch } from '../../batches.ts';
import { peek, replay, type Setup, settle, setUp } from '../../setup.ts';
import { DEADLINE, leading, send, store } from './appending.ts';

const OLD = { id: 21, epoch: 1 };
const FENCED = { ...OLD, isAlwaysFenced: true };
const NEW = { id: 21, epoch: 2 };

const opening = (epoch: number, groups: readonly string[], routeEpoch = 1): WriterOpening => ({
  shard: 7 as WriterOpening['shard'],
  producerId: 21,
  epoch,
  groups: groups.map((name) => ({ name: Buffer.from(name), routeEpoch })),
});

/** Opens and commits the fence. */
async function open(setup: Setup, epoch: number, groups: readonly string[], routeEpoch = 1) {
  const answer = setup.partition.openWriter(opening(epoch, groups, routeEpoch), DEADLINE);
  setup.shard.commit();
  return answer;
}

const FIRST = [{ group: 'a', sequence: 1, values: ['1'] }];

/** Lets `count` new producers write to group `a`. */
async function crowd(setup: Setup, firstId: number, count: number): Promise<void> {
  for (let id = firstId; id < firstId + count; id++) await store(setup, FIRST, { id, epoch: 1 });
}

describe('a named producer in a partition', () => {
  it('is told what it stored and where the group stands, and goes on behind it', async () => {
    const setup = await leading();
    await store(setup, [{ group: 'a', sequence: 1, values: ['1', '2'] }], OLD);
    await store(setup, [{ group: 'a', values: ['other'] }], { id: 0, epoch: 0 });
    expect(await open(setup, 2, ['a', 'new'])).toEqual([
      { known: true, lastProducerSequence: 2, lastGroupSequence: 3 },
      { known: true, lastProducerSequence: 0, lastGroupSequence: 0 },
    ]);
    expect((await store(setup, [{ group: 'a', sequence: 3, values: ['3'] }], NEW)).firstSequence).toEqual([
      4,
    ]);
    expect((await store(setup, [{ group: 'new', sequence: 1, values: ['1'] }], NEW)).status).toEqual([0]);
  });

  it('is not told before the fence is committed, and then of everything that an older instance had sent before it', async () => {
    const setup = await leading();
    const sent = send(setup, [{ group: 'a', sequence: 1, values: ['1'] }], OLD);
    setup.clock.turn();
    const told = peek(setup.partition.openWriter(opening(2, ['a']), DEADLINE));
    await settle();
    expect(told.value).toBeUndefined();
    setup.shard.commit();
    await settle();
    expect(told.value).toEqual([{ known: true, lastProducerSequence: 1, lastGroupSequence: 1 }]);
    expect(await sent).toMatchObject({ type: 'receipt', status: [0] });
  });

  it('fences an older instance from the moment that the fence is proposed: what it sends never changes the answer', async () => {
    const setup = await leading();
    await store(setup, [{ group: 'a', sequence: 1, values: ['1'] }], OLD);
    const told = setup.partition.openWriter(opening(2, ['a']), DEADLINE);
    const late = peek(setup.partition.append(lateBatch(), DEADLINE));
    setup.clock.turn();
    await settle();
    // The refusal hangs on a fence that is not committed yet.
    expect(late.value).toBeUndefined();
    setup.shard.commit();
    setup.shard.confirmReads();
    await settle();
    expect(late.value).toMatchObject({ type: 'receipt', errors: [{ code: 'PRODUCER_FENCED' }] });
    expect(await told).toMatchObject([{ lastProducerSequence: 1 }]);
    const refused = await store(setup, [{ group: 'other', sequence: 1, values: ['x'] }], OLD);
    expect(refused.errors).toMatchObject([{ code: 'PRODUCER_FENCED' }]);
  });

  it.each([
    [1, [{ code: 'PRODUCER_FENCED' }]],
    [2, []],
  ])(
    "guards another producer's batch with epoch %i as soon as the fence is proposed",
    async (epoch, errors) => {
      const setup = await leading();
      const told = setup.partition.openWriter(opening(2, []), DEADLINE);
      const guarded = { ...batch(FIRST, { id: 5, epoch: 1 }), guard: { producerId: NEW.id, epoch } };
      const answer = setup.partition.append(guarded, DEADLINE);
      setup.clock.turn();
      setup.shard.commit();
      setup.shard.confirmReads();
      await told;
      expect(await answer).toMatchObject({ type: 'receipt', errors });
    },
  );

  it('forgets a fence that the next leader did not keep', async () => {
    const setup = await leading();
    const told = setup.partition.openWriter(opening(2, ['a']), DEADLINE).catch((error: unknown) => error);
    setup.shard.lose(setup.shard.committed);
    setup.shard.commit();
    expect(await told).toMatchObject({ code: 'NOT_LEADER', outcome: 'not-applied' });
    setup.shard.leadConfirmed();
    const stored = await store(setup, [{ group: 'a', sequence: 1, values: ['1'] }], OLD);
    expect(stored.status).toEqual([0]);
  });

  it('keeps fences in images and over a change of leaders', async () => {
    const setup = await leading();
    await open(setup, 5, []);
    const copy = new PartitionState({ seed: 3, tailBytesMax: 1_000 });
    copy.restore(setup.partition.state.image());
    expect(copy.fences.epoch(21)).toBe(5);
    expect(copy.hash()).toBe(setup.partition.state.hash());
    expect(replay(setup.shard).hash()).toBe(copy.hash());
    setup.shard.lose();
    setup.shard.leadConfirmed();
    const refused = await store(setup, [{ group: 'a', sequence: 1, values: ['1'] }], { id: 21, epoch: 4 });
    expect(refused.errors).toMatchObject([{ code: 'PRODUCER_FENCED' }]);
  });

  it('refuses an instance that was overtaken, and one that does not lead', async () => {
    const setup = await leading();
    await open(setup, 3, []);
    await expect(open(setup, 2, ['a'])).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
    setup.shard.lose();
    await expect(open(setup, 4, [])).rejects.toMatchObject({ code: 'NOT_LEADER', outcome: 'not-applied' });
  });

  it('says that it can not tell if later producers displaced it in a log without KEEP_NAMED', async () => {
    const setup = await setUp({}, {}, {}, { isAlwaysFenced: () => true });
    setup.shard.leadConfirmed();
    await open(setup, 1, ['a']);
    await store(setup, [{ group: 'a', sequence: 1, values: ['1'] }], OLD);
    // Earlier releases wrote no such fence.
    const fence = vi.spyOn(EntryPlanner.prototype, 'hasFence').mockReturnValue(true);
    for (let id = 100; id < 100 + GROUP_WRITERS_MAX; id++) {
      await store(setup, [{ group: 'a', sequence: 1, values: ['x'] }], { id, epoch: 1 });
    }
    fence.mockRestore();
    expect(await open(setup, 2, ['a'])).toMatchObject([{ known: false, lastGroupSequence: 65 }]);
    await crowd(setup, 200, 2);
    expect(await open(setup, 2, ['a'])).toMatchObject([{ known: false }]);
  });

  it('keeps its position among many producers without a name, whose late retries are refused', async () => {
    const setup = await leading();
    await open(setup, 1, ['a']);
    await store(setup, FIRST, OLD);
    await crowd(setup, 100, 100);
    expect(await open(setup, 2, ['a'])).toMatchObject([{ known: true, lastProducerSequence: 1 }]);
    expect((await store(setup, [{ ...FIRST[0], sequence: 2 }], NEW)).firstSequence).toEqual([102]);
    expect((await store(setup, FIRST, { id: 135, epoch: 1 })).errors).toMatchObject([
      { code: 'WRITER_UNKNOWN' },
    ]);
    expect((await store(setup, FIRST, { id: 136, epoch: 1 })).firstSequence).toEqual([38]);
    const copy = new PartitionState({ tailBytesMax: 0 });
    copy.restore(setup.partition.state.image());
    await crowd(setup, 200, 70);
    copy.apply(setup.shard.log.slice(copy.appliedIndex, setup.shard.committed));
    expect(copy.hash()).toBe(setup.partition.state.hash());
  });

  it('begins in a group that has displaced only producers without a name', async () => {
    const setup = await setUp({}, {}, {}, { isAlwaysFenced: (id) => id === OLD.id });
    setup.shard.leadConfirmed();
    await crowd(setup, 100, 100);
    expect(await open(setup, 1, ['a'])).toMatchObject([{ known: true, lastProducerSequence: 0 }]);
    expect((await store(setup, FIRST, FENCED)).firstSequence).toEqual([101]);
  });

  it('does not begin again if it was displaced before it had a fence', async () => {
    const setup = await leading();
    await store(setup, FIRST, OLD);
    await crowd(setup, 100, 100);
    const positions = await open(setup, 1, ['a']);
    expect((await store(setup, FIRST, OLD)).errors).toMatchObject([{ code: 'WRITER_UNKNOWN' }]);
    expect(positions).toMatchObject([{ known: false }]);
  });

  it('is kept by a leader that has not heard of its name', async () => {
    const setup = await leading();
    await store(setup, FIRST, FENCED);
    await crowd(setup, 100, 100);
    expect(await open(setup, 1, ['a'])).toMatchObject([{ known: true, lastProducerSequence: 1 }]);
    expect((await store(setup, FIRST, FENCED)).firstSequence).toEqual([1]);
  });

  it('is kept after its group has moved, also by a replica that starts from an image', async () => {
    const [from, to] = [await leading(), await leading()];
    await store(from, FIRST, FENCED);
    await crowd(from, 100, 100);
    const sealed = sealedRecords(from.partition.state, 1, [{ group: 'a', routeEpoch: 1 }], () => false);
    const { state } = to.partition;
    applyInstall(state, installationOf(state, 1, sealed, []));
    const copy = new PartitionState({ tailBytesMax: 0 });
    copy.restore(state.image());
    await crowd(to, 200, 70);
    expect((await store(to, FIRST, FENCED)).firstSequence).toEqual([1]);
    copy.apply(to.shard.log.slice(copy.appliedIndex, to.shard.committed));
    expect(copy.hash()).toBe(state.hash());
  });

  it('is kept by a partition that its opening has missed', async () => {
    const setup = await setUp({}, {}, {}, { isNamedProducer: (id) => id === OLD.id });
    setup.shard.leadConfirmed();
    await store(setup, FIRST, OLD);
    await crowd(setup, 100, 100);
    await open(setup, 1, []);
    expect((await store(setup, FIRST, OLD)).firstSequence).toEqual([1]);
  });

  it('is displaced by too many other names, and its retry is then refused', async () => {
    const setup = await setUp({}, {}, {}, { isNamedProducer: () => true, isAlwaysFenced: () => true });
    setup.shard.leadConfirmed();
    await store(setup, FIRST, OLD);
    await crowd(setup, 100, GROUP_NAMED_WRITERS_MAX - 1);
    expect(await open(setup, 1, ['a'])).toMatchObject([{ known: true }]);
    await crowd(setup, 1_000, 1);
    expect(await open(setup, 1, ['a'])).toMatchObject([{ known: false }]);
    expect((await store(setup, FIRST, FENCED)).errors).toMatchObject([{ code: 'WRITER_UNKNOWN' }]);
  });

  it('refuses to be told of an older epoch of a group, and knows nothing of a newer one', async () => {
    const setup = await leading();
    await store(setup, [{ group: 'a', routeEpoch: 4, sequence: 1, values: ['1'] }], OLD);
    await expect(open(setup, 2, ['a'], 3)).rejects.toMatchObject({ code: 'STALE_ROUTE' });
    expect(await open(setup, 2, ['a'], 5)).toMatchObject([{ lastProducerSequence: 0, lastGroupSequence: 0 }]);
  });

  it('never answers a run of the instance before as a duplicate: only its own repetitions are', async () => {
    const setup = await leading();
    await store(setup, [{ group: 'a', sequence: 1, values: ['1'] }], OLD);
    await open(setup, 2, []);
    const again = await store(setup, [{ group: 'a', sequence: 1, values: ['1'] }], NEW);
    expect(again.errors).toMatchObject([{ code: 'WRITER_UNKNOWN' }]);
    const gap = await store(setup, [{ group: 'a', sequence: 3, values: ['3'] }], NEW);
    expect(gap.errors).toMatchObject([{ code: 'SEQUENCE_GAP' }]);
  });

  it('gives up at the deadline, and when the partition closes, with outcome unknown', async () => {
    const setup = await leading();
    const late = setup.partition
      .openWriter(opening(2, []), setup.clock.now() + 50)
      .catch((error: unknown) => error);
    setup.clock.advance(51);
    expect(await late).toMatchObject({ code: 'NOT_COMMITTED', outcome: 'unknown' });
    const closed = setup.partition.openWriter(opening(2, []), DEADLINE).catch((error: unknown) => error);
    setup.partition.close();
    expect(await closed).toMatchObject({ code: 'NOT_COMMITTED', outcome: 'unknown' });
  });

  it('refuses more openings than its limit at a time', async () => {
    const setup = await leading({ openingsInFlightMax: 1 });
    const first = setup.partition.openWriter(opening(2, []), DEADLINE);
    const second = setup.partition.openWriter(opening(3, []), DEADLINE).catch((error: unknown) => error);
    expect(await second).toMatchObject({ code: 'OVERLOADED' });
    setup.shard.commit();
    expect(await first).toEqual([]);
  });
});

const lateBatch = () => batch([{ group: 'a', sequence: 2, values: ['late'] }], OLD);
