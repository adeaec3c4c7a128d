import { ByteReader, ByteWriter, crc32 } from '@seriatim/bytes';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Timer } from '../../../../src/contracts/timers.ts';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import {
  isPending,
  producerOrigin,
  timerBytes,
  withChanges,
  writeTimers,
} from '../../../../src/partition/state/timers/timer-list.ts';
import { PHASE_ARRIVED, PHASE_LEFT } from '../../../../src/partition/state/timers/timer-table.ts';

/** Once groups sleep, a group's number is not its row. */
const GROUPS = [700, 0, 31];

type Model = Map<number, { readonly phase: number; readonly timers: readonly Timer[] }>;

const empty = (seed = 1): PartitionState => new PartitionState({ seed, tailBytesMax: 0 });
const text = ({ name, due, message }: Timer): string => `${name} ${due} ${crc32(message)}`;

function encoded(timers: readonly Timer[]): ByteReader {
  const writer = new ByteWriter(64);
  writeTimers(writer, timers);
  return new ByteReader(writer.view());
}

function restored(image: Iterable<Uint8Array>): PartitionState {
  const state = empty(2);
  state.restore(image);
  return state;
}

function expectEqual({ timers: table }: PartitionState, model: Model): void {
  for (const [group, { phase, timers }] of model) {
    expect(table.of(group).map(text)).toEqual(timers.map(text));
    expect(table.phaseOf(group)).toBe(timers.length === 0 ? undefined : phase);
  }
  const here = [...model].filter(([, { phase }]) => phase !== PHASE_LEFT);
  const all = here.flatMap(([, { timers }]) => timers);
  const bytes = all.reduce((sum, { name, message }) => sum + Buffer.byteLength(name) + message.length, 0);
  expect([table.count, table.bytes, table.firstDue]).toEqual([
    all.length,
    bytes,
    Math.min(...all.map(({ due }) => due)),
  ]);
  const due = here.filter(([, { timers }]) => timers.some((timer) => timer.due <= 2));
  expect([...table.dueGroups(2)].sort()).toEqual(due.map(([group]) => group).sort());
}

describe('a TimerTable', () => {
  test('agrees with a model, and so do images that are read after later changes', () => {
    const step = fc.record({
      group: fc.constantFrom(...GROUPS),
      name: fc.constantFrom('a', '\ufeffa', 'ü'),
      due: fc.nat(3),
      bytes: fc.constantFrom(0, 5, 4_089, 4_090, 40_000),
      phase: fc.constantFrom(0, 0, PHASE_ARRIVED, PHASE_LEFT),
    });
    fc.assert(
      fc.property(fc.array(step, { minLength: 20, maxLength: 30 }), (steps) => {
        const state = empty();
        state.sleep.lastIndex = 1;
        for (const group of GROUPS) state.addGroup(group, Buffer.from(`${group}`), 0, 1);
        const model: Model = new Map();
        const moments = steps.map(({ group, name, due, bytes, phase }, at) => {
          const change = { name, due, message: Buffer.alloc(bytes, at) };
          const timers = (model.get(group)?.timers ?? []).filter((timer) => timer.name !== name);
          if (due > 0) timers.splice(timers.filter((timer) => timer.due <= due).length, 0, change);
          model.set(group, { phase, timers });
          if (phase === 0) state.timers.change(group, encoded([change]));
          else state.timers.set(group, timers, phase);
          expectEqual(state, model);
          const copy = state.timers.of(group);
          return { image: state.image(), hash: state.hash(), expected: new Map(model), copy, timers };
        });
        for (const { image, hash, expected, copy, timers } of moments) {
          const replica = restored(image);
          expectEqual(replica, expected);
          expect(replica.hash()).toBe(hash);
          expect(copy.map(text)).toEqual(timers.map(text));
        }
      }),
      { numRuns: 15 },
    );
  });

  test('applies encoded changes like decoded ones, whoever owns the timers', () => {
    const ofHandler = (subscription: number) => ({ ...producerOrigin(200), subscription, inOrder: true });
    const change = fc
      .record({
        name: fc.constantFrom('a', 'b', 'ab'),
        due: fc.constantFrom(0, 1, 2e12),
        message: fc.constantFrom(Buffer.alloc(0), Buffer.alloc(130, 1)),
        origin: fc.constantFrom(undefined, producerOrigin(300), ofHandler(1), ofHandler(2)),
        fires: fc.boolean(),
      })
      .map(({ fires, ...timer }): Timer => {
        const fired = fires && timer.origin?.inOrder ? { sequence: 500, offset: 2 ** 40 } : undefined;
        return { ...timer, fired };
      });
    fc.assert(
      fc.property(fc.array(fc.array(change, { maxLength: 2 }), { maxLength: 6 }), (lists) => {
        const state = empty();
        state.addGroup(0, Buffer.from('a'), 0, 1);
        const table = state.timers;
        let timers: Timer[] = [];
        for (const changes of lists) {
          table.change(0, encoded(changes));
          timers = withChanges(timers, changes);
          const pending = timers.filter(isPending);
          expect(table.of(0)).toEqual(timers);
          expect(table).toMatchObject({ count: pending.length, bytes: timerBytes(pending) });
          expect(table.firstDue).toBe(pending[0]?.due ?? Number.POSITIVE_INFINITY);
          expect(table.withFired.has(0)).toBe(pending.length < timers.length);
        }
      }),
      { numRuns: 500 },
    );
  });

  test('gives a copy of timers that later changes leave alone', () => {
    const state = empty();
    state.addGroup(0, Buffer.from('a'), 0, 1);
    const copies = ['old', 'new'].flatMap((value) => {
      state.timers.change(0, encoded([{ name: 't', due: 1, message: Buffer.from(value) }]));
      return state.timers.of(0);
    });
    expect(copies.map(({ message }) => Buffer.from(message).toString())).toEqual(['old', 'new']);
  });

  test('raises the version of an image only while it has timers', () => {
    const state = empty();
    state.addGroup(0, Buffer.from('a'), 0, 1);
    const image = (): Buffer => Buffer.concat([...state.image()]);
    const before = image();
    state.timers.change(0, encoded([{ name: 't', due: 1, message: Buffer.of(1) }]));
    expect([before[0], image()[0]]).toEqual([5, 8]);
    const replica = restored(state.image());
    expect([replica.hash(), replica.sleep.hasBegun]).toEqual([state.hash(), false]);
    state.timers.take(0);
    expect(image()).toEqual(before);
    replica.restore([before]);
    expect(replica.timers.count).toBe(0);
  });
});
