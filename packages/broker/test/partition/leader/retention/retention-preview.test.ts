import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import type { Setup } from '../../setup.ts';
import { nextLeader, produce, subscribed, turn } from '../dispatch/subscribed.ts';
import { act, checked, ID, outlast, parked, RETENTION, waiting } from './retained.ts';

/** Five unsettled messages in one segment. Its index knows that two are too old. */
async function unsearchable(
  code: 'NOT_READY' | 'RECORDS_DAMAGED',
  settings: Parameters<typeof subscribed>[0] = {},
): Promise<Setup> {
  const setup = await subscribed(settings);
  await produce(setup, 'a1 b1 c1 d1 e1');
  const lastTimestamp = setup.clock.wall;
  setup.source.list = [
    { lastIndex: 1e9, nextOffset: 5, lastTimestamp, bytes: 100, closed: false, endOfOlder: () => 2 },
  ];
  setup.source.offsetAtTime = () => Promise.reject(new RefusalError(code, 'The test refuses.'));
  return setup;
}

it('retention goes by the index if it can not search the records', async () => {
  const setup = await unsearchable('RECORDS_DAMAGED');
  setup.settings = { ...setup.settings, retentionMs: RETENTION };
  expect(await checked(setup)).toBe(2);
});

describe('a preview of other limits', () => {
  const preview = async (setup: Setup, change: object) => {
    const none = { retentionMs: 0, retentionBytes: 0, subscription: 0, deleted: false };
    const answer = setup.partition.previewRetention({ ...none, ...change });
    await turn(setup);
    const { messages, unsettled } = await answer;
    return [messages, ...unsettled.map((one) => one.messages)];
  };

  it('counts what would go and what of it is not settled, and removes nothing', async () => {
    const setup = await parked();
    await produce(setup, 'c2 c3');
    await outlast(setup);
    expect(await preview(setup, { retentionMs: 2 * RETENTION })).toEqual([0, 0]);
    expect(await preview(setup, { retentionMs: 7 })).toEqual([2, 0]);
    expect(await preview(setup, { retentionBytes: 1 })).toEqual([2, 0]);
    expect(await preview(setup, { retentionMs: 7, subscription: 1, deleted: true })).toEqual([7]);
    expect(setup.partition.lowWatermark).toBe(0);
  });

  it('names the subscriptions for which a size limit would refuse producers', async () => {
    const setup = await parked();
    await outlast(setup);
    const fullBacklogs = async (change: object) => {
      const none = { retentionMs: 0, retentionBytes: 0, subscription: 0, deleted: false };
      const answer = setup.partition.previewRetention({ ...none, ...change });
      await turn(setup);
      return (await answer).fullBacklogs ?? [];
    };
    expect(await fullBacklogs({ retentionBytes: 1 })).toEqual([ID]);
    expect(await fullBacklogs({ retentionBytes: 1e9 })).toEqual([]);
    expect(await fullBacklogs({ retentionMs: 7 })).toEqual([]);
    expect(await fullBacklogs({ retentionBytes: 1, subscription: ID, expireAfterMs: RETENTION })).toEqual([]);
  });

  it('counts what a subscription would give up with an expiry', async () => {
    const setup = await parked();
    await outlast(setup);
    await produce(setup, 'c2 c3');
    const change = { retentionBytes: 1, subscription: ID };
    expect(await preview(setup, change)).toEqual([2, 0]);
    expect(await preview(setup, { ...change, expireAfterMs: 2 * RETENTION })).toEqual([2, 0]);
    expect(await preview(setup, { ...change, expireAfterMs: RETENTION })).toEqual([5, 2]);
    expect(await preview(setup, { ...change, retentionMs: RETENTION })).toEqual([5, 2]);
  });

  it('counts what a shorter retention takes from a subscription that follows it', async () => {
    const setup = await parked({ retainUnread: false });
    await outlast(setup);
    expect(await preview(setup, { retentionMs: 7 })).toEqual([5, 2]);
  });

  it('is refused if it can not find the first unsettled message', async () => {
    const setup = await waiting();
    await produce(setup, 'a1 b1');
    await act(setup, 'a', 'pause');
    await produce(setup, 'b2');
    await outlast(setup);
    setup.source.empty = true;
    await expect(preview(setup, { retentionMs: 7 })).rejects.toMatchObject({ code: 'NOT_READY' });
  });

  it('goes by the index, as retention does, if the records are damaged', async () => {
    const setup = await unsearchable('RECORDS_DAMAGED');
    expect(await preview(setup, { retentionMs: RETENTION })).toEqual([2, 2]);
  });

  it('counts what retention had found before it met damaged records', async () => {
    const setup = await unsearchable('RECORDS_DAMAGED', { retainUnread: true });
    const damaged = setup.source.offsetAtTime;
    setup.source.offsetAtTime = async () => 4;
    setup.settings = { ...setup.settings, retentionMs: RETENTION };
    expect(await checked(setup)).toBe(0);
    setup.source.offsetAtTime = damaged;
    expect(await preview(setup, { retentionMs: RETENTION, subscription: 1 })).toEqual([4, 4]);
  });

  it('counts the whole segment if its records can not be searched for now', async () => {
    const setup = await unsearchable('NOT_READY');
    expect(await preview(setup, { retentionMs: RETENTION })).toEqual([5, 5]);
    // Retention must not use that estimate.
    setup.settings = { ...setup.settings, retentionMs: RETENTION };
    expect(await checked(setup)).toBe(2);
  });

  it('goes by the index if the search fails and the preview changes nothing', async () => {
    const setup = await unsearchable('NOT_READY');
    setup.settings = { ...setup.settings, retentionMs: RETENTION };
    expect(await preview(setup, { retentionMs: RETENTION })).toEqual([2, 2]);
    expect(await preview(setup, { retentionMs: RETENTION, subscription: 1 })).toEqual([5, 5]);
  });

  it.each([
    ['definition', (setup: Setup) => setup.definitions.change(ID, {}), [2, 2]],
    ['deletion', (setup: Setup) => setup.definitions.remove(ID), [2]],
  ])("is refused until a new leader has heard of a subscription's %s", async (_, hear, counts) => {
    const setup = await waiting({ retainUnread: false });
    await produce(setup, 'a1 b1');
    setup.definitions.lag(ID);
    await nextLeader(setup);
    await outlast(setup);
    const change = { retentionMs: RETENTION };
    await expect(preview(setup, change)).rejects.toMatchObject({ code: 'NOT_READY' });
    // The preview of a deletion still gets an answer, for this subscription and for another.
    expect(await preview(setup, { ...change, subscription: ID, deleted: true })).toEqual([2]);
    expect(await preview(setup, { ...change, subscription: ID + 1, deleted: true })).toEqual([2, 2]);
    hear(setup);
    expect(await preview(setup, change)).toEqual(counts);
  });
});
