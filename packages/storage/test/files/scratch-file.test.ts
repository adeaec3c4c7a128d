import fs from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { ScratchFile, type ScratchPlace } from '../../src/files/scratch-file.ts';
import { temporaryDirectory } from '../support/fixture.ts';

afterEach(() => void vi.restoreAllMocks());

function open() {
  const directory = temporaryDirectory();
  const calls = { claimSpace: vi.fn(() => true), onUnwritten: vi.fn(), onFault: vi.fn() };
  const file = new ScratchFile({ path: join(directory, 'scratch'), ...calls });
  onTestFinished(() => file.close());
  const opened = vi.spyOn(fs, 'openSync');
  const descriptor = (): number => opened.mock.results[0]?.value;
  const put = (bytes: number): ScratchPlace => file.write(Buffer.alloc(bytes, 1)) as ScratchPlace;
  return { ...calls, directory, file, descriptor, put, size: () => fs.fstatSync(descriptor()).size };
}

test('a scratch file returns its values, and never exceeds the most that was in use', () => {
  const { file, directory, size } = open();
  const step = fc.tuple(fc.nat(7), fc.constantFrom(1, 512, 513, 3_000, 9_000));
  fc.assert(
    fc.property(fc.array(step, { minLength: 30 }), (steps) => {
      const held = new Map<number, { place: ScratchPlace; value: Buffer }>();
      let peak = 0;
      for (const [at, [key, bytes]] of steps.entries()) {
        const before = held.get(key);
        if (before !== undefined) file.free(before.place);
        const value = Buffer.alloc(bytes, `value ${at};;`);
        held.set(key, { place: file.write(value) as ScratchPlace, value });
        const all = [...held.values()];
        const blocks = all.reduce((sum, one) => sum + Math.ceil(one.value.length / 512), 0);
        peak = Math.max(peak, 512 * blocks);
        expect(size()).toBeLessThanOrEqual(peak);
        expect(all.every((one) => one.value.equals(file.read(one.place)))).toBe(true);
      }
      for (const { place } of held.values()) file.free(place);
      expect(size()).toBe(0);
    }),
    { numRuns: 20 },
  );
  expect(fs.readdirSync(directory)).toEqual([]);
});

test('a scratch file gives its free end back', () => {
  const { file, put, size } = open();
  put(1_024);
  file.free(put(5_000_000));
  expect(size()).toBe(1_024);
});

test('on a nearly full disk, a scratch file only reuses its space', () => {
  const { file, put, claimSpace, onUnwritten } = open();
  const first = put(1_000);
  put(1_000);
  claimSpace.mockReturnValue(false);
  expect(put(1_000)).toBeNull();
  file.free(first);
  expect(put(1_000)).toEqual(first);
  expect(onUnwritten).toHaveBeenCalledOnce();
});

test('a failed write is no fault, and keeps no space', () => {
  const { put, size, onFault } = open();
  put(512);
  vi.spyOn(fs, 'writeSync').mockImplementationOnce(() => {
    throw new Error('ENOSPC');
  });
  expect(put(2_000)).toBeNull();
  put(512);
  expect([size(), onFault.mock.calls]).toEqual([1_024, []]);
});

test.each([
  ['damaged', (descriptor: number) => fs.writeSync(descriptor, 'x', 700)],
  ['ends early', (descriptor: number) => fs.ftruncateSync(descriptor, 700)],
])('a value that can not be read is a fault: %s', (reason, spoil) => {
  const { file, put, descriptor, onFault } = open();
  const place = put(1_000);
  spoil(descriptor());
  expect(() => file.read(place)).toThrow(reason);
  expect(onFault).toHaveBeenCalledOnce();
});
