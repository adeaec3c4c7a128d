import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { TopicId } from '../../../src/contracts/cluster.ts';
import type { IndexKey } from '../../../src/partition/sleep/index-table.ts';
import { type NameFilter, NameFilters } from '../../../src/partition/sleep/name-filter.ts';
import { keysOf } from '../../../src/partition/sleep/record-search.ts';

const TOPIC = 1 as TopicId;

const keys = (prefix: string, length: number): readonly IndexKey[] =>
  keysOf(Array.from({ length }, (_, at) => Buffer.from(`${prefix}-${at}`)));

function addAll(filter: NameFilter, all: readonly IndexKey[]): void {
  for (const { bucket, key } of all) filter.add(bucket, key);
}

describe('a filter of names', () => {
  it('lets each name pass for its own replica, also with more replicas than one filter has', () => {
    const filters = new NameFilters();
    const replicas = Array.from({ length: 300 }, (_, at) => ({
      filter: filters.open(TOPIC, 'asleep'),
      own: keys(`p${at}`, 200),
    }));
    for (const { filter, own } of replicas) addAll(filter, own);
    const all = replicas.flatMap(({ own }) => own);
    const absent = keys('new', 10_000);
    let passed = 0;
    for (const [at, { filter }] of replicas.entries()) {
      expect(filter.candidates(all)).toEqual(Array.from({ length: 200 }, (_, one) => 200 * at + one));
      passed += filter.candidates(absent).length;
    }
    expect(passed).toBeLessThan(3);
  });

  it('makes each bucket once for the names that its replicas expect', () => {
    const filters = new NameFilters();
    const open = (): NameFilter => filters.open(TOPIC, 'asleep');
    const [one, two, closed] = [open(), open(), open()];
    for (const filter of [one, two, closed]) filter.expect(1_024_000);
    closed.close();
    const lengths: number[] = [];
    class Counted extends Int32Array {
      constructor(length: number) {
        super(length);
        lengths.push(length);
      }
      static get [Symbol.species]() {
        return Object.getPrototypeOf(Counted);
      }
    }
    vi.stubGlobal('Int32Array', Counted);
    onTestFinished(() => void vi.unstubAllGlobals());
    const names = Array.from({ length: 1_000 }, (_, at) => ({ bucket: 5, key: Math.imul(at, 0x9e3779b1) }));
    addAll(one, names);
    two.addAll(
      5,
      names.map(({ key }) => key),
    );
    expect(lengths).toEqual([Math.ceil(2_004 / 0.78)]);
    expect([one.candidates(names).length, two.candidates(names).length]).toEqual([1_000, 1_000]);
  });

  it('finds a name that is added between two questions about the same list', () => {
    const filter = new NameFilters().open(TOPIC, 'awake');
    const list = keys('a', 2);
    expect(filter.candidates(list)).toEqual([]);
    addAll(filter, list.slice(1));
    addAll(filter, list.slice(1));
    expect([filter.candidates(list), filter.size]).toEqual([[1], 1]);
  });

  it.each([
    ['drops the names that a renewal leaves out', true, 0],
    ['keeps all names if a renewal fails', false, 1_000],
  ])('%s', async (_, succeeds, left) => {
    const filters = new NameFilters();
    const [filter, other] = [filters.open(TOPIC, 'asleep'), filters.open(TOPIC, 'asleep')];
    const [kept, gone] = [keys('kept', 1_000), keys('gone', 1_000)];
    addAll(filter, [...kept, ...gone]);
    addAll(other, gone);
    await filter.renew(async () => {
      addAll(other, keys('during', 20_000));
      expect(filter.candidates(kept)).toHaveLength(1_000);
      addAll(filter, kept);
      return succeeds;
    });
    addAll(other, keys('later', 60_000));
    expect(filter.candidates(kept)).toHaveLength(1_000);
    expect(filter.candidates(gone)).toHaveLength(left);
    expect(other.candidates(gone)).toHaveLength(1_000);
  });

  it.each(['awake', 'asleep'] as const)('does not grow while names come and go: %s', async (kind) => {
    const filter = new NameFilters().open(TOPIC, kind);
    const all: IndexKey[] = [];
    for (let round = 0; round < 500; round++) {
      const present = Array.from({ length: 2_000 }, (_, at) => {
        const bits = Math.imul(round * 2_000 + at, 0x9e3779b1);
        const key = Math.imul(bits ^ (bits >>> 15), 0x85ebca6b);
        return { bucket: Math.imul(key ^ (key >>> 13), 0xc2b2ae35) >>> 22, key };
      });
      all.push(...present);
      addAll(filter, present);
      await filter.renew(async () => {
        addAll(filter, present);
        return true;
      });
    }
    expect(filter.candidates(all.slice(-2_000))).toHaveLength(2_000);
    expect(filter.candidates(all).length).toBeLessThan(50_000);
  });

  it('keeps the names of a replica that takes the place of a closed one', async () => {
    const filters = new NameFilters();
    const [other, closed] = [filters.open(TOPIC, 'asleep'), filters.open(TOPIC, 'asleep')];
    const names = keys('a', 1_000);
    addAll(closed, names);
    closed.close();
    const next = filters.open(TOPIC, 'asleep');
    addAll(next, names);
    closed.close();
    await closed.renew(async () => true);
    addAll(other, keys('later', 30_000));
    expect(next.candidates(names)).toHaveLength(1_000);
  });
});
