import { ByteReader, ByteWriter, DecodeError } from '@seriatim/bytes';
import { describe, expect, it } from 'vitest';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { fuzz } from './fuzz.ts';
import { Mutator } from './mutator.ts';
import { roundTrip, type Target } from './target.ts';
import { TARGETS } from './targets.ts';

const SEED = 1;
const INPUTS = 3_000;

describe('the decoders of network bytes', () => {
  it.each(TARGETS)('$name withstands mutated inputs', async (target) => {
    await fuzz(target, INPUTS, TEST_SEED);
  });
});

describe('the fuzzer', () => {
  const read = (bytes: Buffer): number => new ByteReader(bytes).varint();
  const sound = roundTrip(
    'number',
    DecodeError,
    read,
    (value) => new ByteWriter(16).varint(value).view(),
    [5, 200],
  );
  const trusting =
    (use: (length: number) => unknown): Target['decode'] =>
    (bytes) => {
      use(read(bytes));
      return read(bytes);
    };
  const spin = (): void => {
    const start = process.cpuUsage();
    while (process.cpuUsage(start).user < 30_000);
  };

  it.each<[string, Target['decode']]>([
    ['threw RangeError', (bytes) => bytes.readUInt8(0)],
    ['accepted wrongly', (bytes) => read(bytes) | 0],
    ['gave too large a result', (bytes) => (read(bytes) > 10_000 ? new Array(10_000) : read(bytes))],
    ['used too much memory', trusting((length) => Buffer.alloc(Math.min(length, 2 ** 21)))],
    ['used too much CPU time', trusting((length) => length === 2 ** 32 && spin())],
    ['is one-sided', () => 1],
  ])('reports a decoder that %s', async (finding, decode) => {
    await expect(fuzz({ ...sound, decode }, INPUTS, SEED)).rejects.toThrow(finding);
  });

  it('passes a sound decoder, also if it is slow once', async () => {
    let calls = 0;
    await fuzz({ ...sound, decode: trusting(() => ++calls === 100 && spin()) }, INPUTS, SEED);
  });

  it('makes the same inputs from the same seed', () => {
    const inputs = (seed: number): Buffer[] => {
      const mutator = new Mutator(sound.samples, seed);
      return Array.from({ length: 50 }, () => mutator.next());
    };
    expect(inputs(1)).toEqual(inputs(1));
    expect(inputs(1)).not.toEqual(inputs(2));
  });
});
