import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ByteReader, ByteWriter, crc32 } from '@seriatim/bytes';
import type { ScratchPlace } from '@seriatim/storage';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import type { TimerSpill } from '../../../../src/partition/state/timers/spilled-records.ts';
import { writeTimers } from '../../../../src/partition/state/timers/timer-list.ts';

const ALLOWANCE_BYTES = 20_000;

/** Notices a place that is used after it was freed. */
class StrictFile {
  readonly values = new Map<ScratchPlace, Uint8Array>();
  isFull = false;

  write(value: Uint8Array): ScratchPlace | null {
    if (this.isFull) return null;
    const place = { ranges: [], length: value.length, checksum: 0 };
    this.values.set(place, Buffer.from(value));
    return place;
  }
  read(place: ScratchPlace): Uint8Array {
    return Buffer.from(this.values.get(place) ?? expect.unreachable('read after free'));
  }
  free(place: ScratchPlace): void {
    if (!this.values.delete(place)) expect.unreachable('freed twice');
  }
}

const newSpill = () => ({ file: new StrictFile(), allowanceBytes: ALLOWANCE_BYTES });

function filled(groups: number, bytes: number, timerSpill?: TimerSpill): PartitionState {
  const state = new PartitionState({ tailBytesMax: 0, timerSpill });
  for (let group = 0; group < groups; group++) {
    const name = Buffer.from(`${group}`);
    state.addGroup(group, name, 0, name.length);
    state.timers.set(group, [{ name: 'a', due: 1, message: Buffer.alloc(bytes, group) }], 0);
  }
  return state;
}

function factsOf({ timers }: PartitionState, group: number): unknown[] {
  const list = timers.of(group).map(({ name, due, message }) => [name, due, crc32(message)]);
  const sums = [timers.count, timers.bytes, timers.firstDue];
  return [list, sums, timers.phaseOf(group), timers.bytesOf(group), timers.weightOf(group)];
}

describe('timers in a scratch file', () => {
  test('give the same answers and images as timers in memory, and all space comes back', () => {
    const step = fc.record({
      group: fc.nat(2),
      name: fc.constantFrom('a', 'b'),
      due: fc.nat(2),
      bytes: fc.constantFrom(5, 600, 16_000),
      phase: fc.nat(2),
      event: fc.constantFrom('none', 'full disk', 'move', 'restore', 'image'),
    });
    fc.assert(
      fc.property(fc.array(step, { minLength: 25 }), (steps) => {
        const spill = newSpill();
        const [state, plain] = [filled(3, 16_000, spill), filled(3, 16_000)];
        const images: [Iterable<Uint8Array>, number][] = [];
        for (const [at, { group, name, due, bytes, phase, event }] of steps.entries()) {
          spill.file.isFull = event === 'full disk';
          const change = new ByteWriter(64);
          writeTimers(change, [{ name, due, message: Buffer.alloc(bytes, at) }]);
          for (const { timers } of [state, plain]) {
            timers.change(group, new ByteReader(change.view()));
            if (event === 'move') timers.set(group, timers.of(group), phase);
          }
          if (event === 'restore') state.restore(state.image());
          if (event === 'image') images.push([state.image(), plain.hash()]);
          expect(factsOf(state, group)).toEqual(factsOf(plain, group));
        }
        state.timers.clear();
        for (const [image, hash] of images) expect(crc32(Buffer.concat([...image]))).toBe(hash);
        expect([spill.file.values.size, spill.allowanceBytes]).toEqual([0, ALLOWANCE_BYTES]);
      }),
      { numRuns: 25 },
    );
  });

  test.each([2_000, 16_000])('take little memory with %i bytes each, also after a restore', (bytes) => {
    const state = filled(500, bytes, newSpill());
    expect(state.timers.memoryBytes).toBeLessThan(250_000);
    state.restore(state.image());
    expect(state.timers.memoryBytes).toBeLessThan(250_000);
  });

  test('leave it when the restore that brought them fails', () => {
    const spill = newSpill();
    const chunks = [...filled(20, 16_000).image()];
    expect(() => filled(0, 0, spill).restore(chunks.slice(0, -1))).toThrow('end early');
    expect([spill.file.values.size, spill.allowanceBytes]).toEqual([0, ALLOWANCE_BYTES]);
  });

  test('leave it when an image that has them is dropped unread', async () => {
    setFlagsFromString('--expose-gc');
    const collect = runInNewContext('gc');
    const spill = newSpill();
    const state = filled(3, 16_000, spill);
    const images = new Set([state.image()]);
    state.timers.clear();
    expect(spill.file.values.size).toBe(2);
    images.clear();
    await expect.poll(() => collect() ?? spill.file.values.size).toBe(0);
  });
});

test.each([300, 5_000])('a table gives the memory of timers with %i bytes back', (bytes) => {
  const { timers } = filled(5_000, bytes);
  expect(timers.memoryBytes).toBeGreaterThan(5_000 * bytes);
  for (let group = 1; group < 5_000; group++) timers.take(group);
  expect(timers.memoryBytes).toBeLessThan(500_000);
  timers.take(0);
  expect(timers.memoryBytes).toBeLessThan(100);
});
