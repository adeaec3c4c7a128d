import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { AppendBuilder } from '../../../src/partition/leader/append/append-builder.ts';
import { EntryCompressor } from '../../../src/partition/leader/append/entry-compressor.ts';
import { RunCursor } from '../../../src/partition/read/run-cursor.ts';
import {
  decodeBlocks,
  encodeCompressed,
  isCompressed,
  PLAIN_BYTES_MAX,
  packBlock,
  plainLength,
  unpackBlock,
} from '../../../src/partition/state/compressed-append.ts';
import { defaultPartitionConfig } from '../../../src/partition/state/config.ts';
import { PartitionState } from '../../../src/partition/state/partition-state.ts';
import { batch } from '../batches.ts';
import { setUp } from '../setup.ts';
import { COMMAND_SAMPLES, entryOf, hex } from './samples.ts';

const BODIES = [10, 70_000, 1, 9_000, 70_000, 70_000, 5].map((bytes, at) => Buffer.alloc(bytes, at));

const compress = (plain: Uint8Array) => new EntryCompressor(defaultPartitionConfig).compress(plain);

function appendOf(...bodies: Uint8Array[]): Uint8Array {
  const builder = new AppendBuilder();
  builder.begin(1_000, 0);
  for (const body of bodies) {
    builder.run(0, 0, 1, 1, 1, 1, 99, body.length);
    builder.body(body);
  }
  return builder.finish();
}

function bodiesOf(command: Uint8Array, from = 0): string[] {
  const bodies: string[] = [];
  const run = new RunCursor();
  for (run.open(entryOf(command)); run.next(); )
    if (run.offset >= from) bodies.push(hex(run.data.subarray(run.start, run.end)));
  return bodies;
}

it('gives the same runs on the leader and from stored bytes', () => {
  const plain = appendOf(...BODIES);
  const command = compress(plain);
  expect([decodeBlocks(command).length, plainLength(command)]).toEqual([3, plain.length]);
  for (const one of [command, Buffer.from(command)]) expect(bodiesOf(one)).toEqual(bodiesOf(plain));
  expect(COMMAND_SAMPLES.compressedAppend?.flatMap((one) => bodiesOf(one))).toEqual(['7a0141']);
});

it('unpacks only the blocks whose messages are needed', () => {
  const command = Buffer.from(compress(appendOf(...BODIES)));
  decodeBlocks(command)[0]?.stored.fill(0xff);
  expect(bodiesOf(command, 6)).toEqual(['0606060606']);
  expect(() => bodiesOf(command)).toThrow("can't be unpacked");
});

it('counts with its plain bytes in the limit of a turn', () => {
  const state = new PartitionState({ seed: 5, tailBytesMax: 1_000 });
  const plain = appendOf(...BODIES);
  expect(state.costOf(entryOf(compress(plain)))).toBe(plain.length);
});

it('refuses wrong lengths', () => {
  const plain = appendOf(Buffer.alloc(100));
  const blockOf = (from: number, to: number) => packBlock(plain, plain.length - from, plain.length - to);
  const whole = blockOf(100, 0);
  expect(() => unpackBlock({ ...whole, end: whole.end - 1 })).toThrow("can't be unpacked");
  expect(() => unpackBlock({ ...whole, end: whole.end + 1 })).toThrow('too short');
  expect(() => bodiesOf(encodeCompressed(plain, [whole, whole]))).toThrow('do not add up');
  expect(() => bodiesOf(encodeCompressed(plain, [blockOf(100, 50), blockOf(50, 0)]))).toThrow('two blocks');
  expect(() => bodiesOf(encodeCompressed(appendOf(Buffer.alloc(PLAIN_BYTES_MAX)), []))).toThrow('too many');
});

it.each([1_000, PLAIN_BYTES_MAX])('leaves an entry of %i bytes plain', (bytes) => {
  expect(isCompressed(compress(appendOf(Buffer.alloc(bytes))))).toBe(false);
});

it('tries less often after entries that do not shrink, but never gives up', () => {
  const compressor = new EntryCompressor(defaultPartitionConfig);
  const noise = appendOf(createHash('shake128', { outputLength: 20_000 }).digest());
  for (let count = 0; count < 300; count++) expect(compressor.compress(noise)).toBe(noise);
  const text = appendOf(Buffer.alloc(20_000));
  const forms = Array.from({ length: 66 }, () => (isCompressed(compressor.compress(text)) ? 'c' : 'p'));
  expect(forms.join('')).toMatch(/^p{2,}c{2,}$/);
});

it.each([
  [1, true],
  [0, false],
])('with compress %i, a leader compresses: %s', async (compress, does) => {
  const { clock, partition, shard } = await setUp({}, {}, { compress });
  shard.leadConfirmed();
  void partition.append(batch([{ group: 'a', values: ['x'.repeat(20_000)] }]), 1e6);
  clock.turn();
  expect(shard.log.some(({ data }) => isCompressed(data))).toBe(does);
  expect(partition.appendedBytes).toBeGreaterThan(20_000);
});
