import { ByteReader, ByteWriter } from '@seriatim/bytes';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { encodeRemoveBefore } from '../../../src/partition/state/command.ts';
import { DeletedRecords } from '../../../src/partition/state/deleted-records.ts';
import { keyOfGroup, UNGROUPED_KEY } from '../../../src/partition/state/group-key.ts';
import { apply, COMMAND_SAMPLES, stateAfter } from './samples.ts';

const GROUPS = [0, 1, 2, 1_023, 1_024, 5_000, 999_999_999];

function throughImage(deleted: DeletedRecords): DeletedRecords {
  const writer = new ByteWriter(64);
  for (const _ of deleted.write(writer));
  const reading = DeletedRecords.read(new ByteReader(writer.copy()));
  for (;;) {
    const step = reading.next();
    if (step.done) return step.value;
  }
}

it('agrees with a map, through images and retention, and leaves its copies alone', () => {
  const step = fc.tuple(
    fc.constantFrom('add', 'add', 'remove', 'image'),
    fc.constantFrom(...GROUPS),
    fc.nat(9),
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      let deleted = new DeletedRecords();
      const model = new Map<number, number>();
      const endsIn = (table: DeletedRecords) => GROUPS.map((group) => table.endOf(keyOfGroup(group)));
      for (const [at, [type, group, back]] of steps.entries()) {
        const [copy, before] = [deleted.copy(), endsIn(deleted)];
        if (type === 'image') deleted = throughImage(deleted);
        if (type === 'add') deleted.add(group, model.set(group, at + 1).get(group));
        if (type === 'remove') {
          deleted.removeBefore(at - back);
          for (const [number, end] of model) if (end <= at - back) model.delete(number);
        }
        expect(endsIn(deleted)).toEqual(GROUPS.map((number) => model.get(number) ?? 0));
        expect([deleted.isEmpty, deleted.endOf(UNGROUPED_KEY)]).toEqual([model.size === 0, 0]);
        expect(endsIn(copy)).toEqual(before);
      }
    }),
  );
});

it('is in an image until retention has removed the deleted records', () => {
  const state = stateAfter();
  state.restore([...stateAfter(...COMMAND_SAMPLES.deleteGroup).image()]);
  expect([0, 1].map((offset) => state.deleted.covers({ key: 1, offset }))).toEqual([true, false]);
  apply(state, encodeRemoveBefore({ timestamp: 5, lowWatermark: 1, firstIndex: 2 }));
  expect(state.deleted.isEmpty).toBe(true);
});

it('keeps the number of deleted records below the low watermark in an image', () => {
  const state = stateAfter(...COMMAND_SAMPLES.deleteGroup);
  apply(state, encodeRemoveBefore({ timestamp: 5, lowWatermark: 1, firstIndex: 2, deletedAtEnd: 1 }));
  const restored = stateAfter();
  restored.restore([...state.image()]);
  expect([restored.deleted.lastRemoved, restored.hash()]).toEqual([1, state.hash()]);
});
