import { describe, expect, it } from 'vitest';
import { filterOf, hashOfGroup, passesFilter } from '../../../src/contracts/changes.ts';
import { CHANGES_KEEP_MILLISECONDS, CHANGES_MAX } from '../../../src/partition/read/change-log.ts';
import { leading, store } from '../leader/append/appending.ts';
import { peek, settle } from '../setup.ts';

const ANONYMOUS = { id: 0, epoch: 0 };
const hash = (group: string): number => hashOfGroup(Buffer.from(group));

/** A partition that has been asked once for the changes of the group `a`. */
async function asked() {
  const setup = await leading();
  const ask = (after: number, waitMilliseconds = 0) =>
    setup.partition.changes({ asker: 1, after, filter: filterOf([hash('a')]), waitMilliseconds });
  const send = (...groups: string[]) =>
    store(
      setup,
      groups.map((group) => ({ group, values: ['x'] })),
      ANONYMOUS,
    );
  await send('a');
  const first = await ask(0);
  expect(first.hashes).toBeNull();
  return { setup, ask, send, index: first.index };
}

describe('the changes of a partition', () => {
  it('end a wait only for a group of the filter', async () => {
    const { ask, send, index } = await asked();
    const answer = peek(ask(index, 10_000));
    await send('b');
    await settle();
    expect(answer.value).toBeUndefined();
    await send('a');
    await settle();
    expect(answer.value).toMatchObject({ hashes: [hash('a')], firstOffset: 2, highWatermark: 3 });
  });

  it('end the wait of a node that asks again, and of all nodes when the partition closes', async () => {
    const { setup, ask, index } = await asked();
    const [first, second] = [ask(index, 10_000), ask(index, 10_000)];
    expect((await first).hashes).toEqual([]);
    setup.partition.close();
    await second;
    await expect(ask(index)).rejects.toMatchObject({ code: 'NOT_LEADER' });
  });

  it('are "all" for an index whose changes were dropped', async () => {
    const { ask, send, index } = await asked();
    await send('a');
    const others = Array.from({ length: 1_024 }, (_, at) => `other-${at}`);
    const answer = ask(index + 1, 10_000);
    for (let changes = 0; changes < CHANGES_MAX; changes += others.length) await send(...others);
    // The open question outlasts the burst.
    await send('a');
    expect((await answer).hashes).toEqual([hash('a')]);
    expect((await ask(index)).hashes).toBeNull();
  });

  it('are dropped after a few seconds, while an open question stays exact', async () => {
    const { setup, ask, send, index } = await asked();
    const answer = ask(index, 10_000);
    await send('b');
    setup.clock.advance(2 * CHANGES_KEEP_MILLISECONDS);
    await send('a');
    expect(await answer).toMatchObject({ hashes: [hash('a')], firstOffset: 2 });
    expect((await ask(index)).hashes).toBeNull();
  });

  it('are not noted when nobody asks any more', async () => {
    const { setup, ask, send, index } = await asked();
    await send('b');
    setup.clock.advance(2 * CHANGES_KEEP_MILLISECONDS);
    await send('a');
    expect((await ask(index + 1)).hashes).toBeNull();
  });

  it('are dropped when the replica stops leading', async () => {
    const { setup, ask, send, index } = await asked();
    await send('a');
    const answer = ask(index + 1, 10_000);
    setup.shard.lose();
    expect((await answer).hashes).toEqual([]);
    expect((await ask(index)).hashes).toBeNull();
  });
});

it('a filter passes all its groups, and few others', () => {
  const hashes = Array.from({ length: 20_000 }, (_, at) => hash(`group-${at}`));
  const filter = filterOf(hashes.slice(0, 10_000));
  expect(hashes.slice(0, 10_000).every((one) => passesFilter(filter, one))).toBe(true);
  expect(hashes.slice(10_000).filter((one) => passesFilter(filter, one)).length).toBeLessThan(100);
});

it('keeps the hashes and filters that nodes exchange', () => {
  expect([hash('order-17'), Buffer.from(filterOf([hash('order-17')])).toString('base64')]).toEqual([
    268737742,
    'QAAgAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA==',
  ]);
});
