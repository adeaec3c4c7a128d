import { ByteReader, ByteWriter } from '@seriatim/bytes';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { FormerGroups } from '../../../src/partition/state/former-groups.ts';
import { applySeal } from '../../../src/partition/state/group-move.ts';
import type { GroupRecords } from '../../../src/partition/state/group-records.ts';
import { PartitionState } from '../../../src/partition/state/partition-state.ts';
import type { SubscriptionRows } from '../../../src/partition/state/subscription-rows.ts';
import { KEEP_NAMED, WriterFences } from '../../../src/partition/state/writer-fences.ts';

const GROUPS = 3_000;

function newState(): PartitionState {
  return new PartitionState({ seed: 1, tailBytesMax: 1 });
}

function addGroup(state: PartitionState): void {
  const group = state.names.firstFreeRow();
  const name = Buffer.from(`group-${group}`);
  state.addGroup(group, name, 0, name.length);
  state.records.beginEpoch(group, 1);
}

/** Gives a group the record of a stay in another partition. */
function arrive(records: GroupRecords, group: number, partition: number): void {
  const writer = new ByteWriter(64);
  records.write(group, partition, writer);
  records.read(group, records.routeEpoch(group) + 1, new ByteReader(writer.view()));
}

/** Changes one group in the ways that commands do. */
function changeGroup(state: PartitionState, choice: number): void {
  const { records } = state;
  const group = choice % records.end;
  const at = choice + 1;
  if (choice % 11 === 0) addGroup(state);
  else if (choice % 11 === 1) records.beginEpoch(group, records.routeEpoch(group) + 1);
  else if (choice % 11 === 2) {
    arrive(records, group, choice % 5);
  } else records.remember(group, 1 + (choice % 7), 1, at, 1, choice, at, at, at, at, new WriterFences());
  records.advance(group, at, at, at);
}

function changeRow(rows: SubscriptionRows, choice: number): void {
  const key = 1 + (choice % GROUPS);
  const found = rows.find(key);
  const row = found < 0 ? rows.add(key) : found;
  rows.setPosition(row, 1, choice, choice);
  rows.setFlags(row, choice % 4);
  if (choice % 5 === 0) rows.details.set(key, { reason: `reason ${choice}`, time: choice });
  if (choice % 5 === 1) rows.details.delete(key);
  if (choice % 50 === 0) rows.replacements.set(key, Buffer.from(`${choice}`));
  if (choice % 501 === 0) rows.sweep(choice);
}

describe("the image of a partition's state", () => {
  it.each([
    { fenced: 1, version: 5 },
    { fenced: KEEP_NAMED, version: 15 },
  ])('needs a newer program only if named writers are kept apart: %o', ({ fenced, version }) => {
    const state = newState();
    addGroup(state);
    state.fences.raise(fenced, 1);
    for (let id = 1; id <= 100; id++)
      state.records.remember(0, id, 1, 1, 1, id, id, id, id, id, state.fences);
    const chunks = [...state.image()];
    expect(chunks[0]?.[0]).toBe(version);
    const copy = newState();
    copy.restore(chunks);
    expect(copy.hash()).toBe(state.hash());
  });

  it('is that of the moment it was asked for, whatever changes while it is taken', () => {
    const choices = fc.array(fc.nat({ max: 1_000_000 }), { minLength: 100, maxLength: 1_000 });
    fc.assert(
      fc.property(fc.array(choices, { minLength: 5, maxLength: 20 }), (turns) => {
        const state = newState();
        for (let group = 0; group < GROUPS; group++) addGroup(state);
        const pin = {
          type: 'pin',
          time: 1,
          subscription: 1,
          generation: 1,
          operation: 1,
          floor: 0,
          done: 0,
        } as const;
        state.subscriptions.applyPosition(pin);
        const subscription = state.subscriptions.get(1);
        if (subscription === undefined) throw new Error('it was pinned');
        for (let choice = 0; choice < GROUPS; choice++) {
          changeGroup(state, choice * 13);
          changeRow(subscription.rows, choice * 13);
        }
        const expected = Buffer.concat([...state.image()]);
        const image = state.image()[Symbol.iterator]();
        const taken: Uint8Array[] = [];
        for (const turn of turns) {
          const chunk = image.next();
          if (chunk.done !== true) taken.push(chunk.value);
          for (const choice of turn) {
            changeGroup(state, choice);
            changeRow(subscription.rows, choice);
          }
        }
        for (let chunk = image.next(); chunk.done !== true; chunk = image.next()) taken.push(chunk.value);
        expect(Buffer.concat(taken).equals(expected)).toBe(true);
        // It is read back however it is cut, in many steps that leave the state as it was until the
        // last.
        const restored = newState();
        const cuts = Array.from({ length: Math.ceil(expected.length / 5_003) }, (_, at) =>
          expected.subarray(at * 5_003, (at + 1) * 5_003),
        );
        let steps = 0;
        for (const _ of restored.restoreInSteps(cuts)) {
          expect(restored.records.end).toBe(0);
          steps++;
        }
        expect(steps).toBeGreaterThan(10);
        expect(Buffer.concat([...restored.image()]).equals(expected)).toBe(true);
      }),
      { numRuns: 10 },
    );
  });

  it('is loaded in small steps, also with many groups that moved away', () => {
    const state = newState();
    for (let group = 0; group < GROUPS; group++) addGroup(state);
    const routes = Array.from({ length: GROUPS }, (_, group) => ({ group: `group-${group}`, routeEpoch: 1 }));
    applySeal(state, { routes, idsMax: 1 });
    const added = vi.spyOn(FormerGroups.prototype, 'add');
    const restored = newState();
    let before = 0;
    let most = 0;
    for (const _ of restored.restoreInSteps(state.image())) {
      most = Math.max(most, added.mock.calls.length - before);
      before = added.mock.calls.length;
    }
    added.mockRestore();
    expect(restored.former.numbers()).toHaveLength(GROUPS);
    expect(most).toBeLessThan(GROUPS / 2);
  });
});
