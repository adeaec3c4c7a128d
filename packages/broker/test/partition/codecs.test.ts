import { DecodeError } from '@seriatim/bytes';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { AppendAnswer } from '../../src/contracts/cluster.ts';
import { AppendBuilder } from '../../src/partition/leader/append/append-builder.ts';
import { AppendHeader } from '../../src/partition/state/append-header.ts';
import { ShardFault } from '../../src/partition/state/shard-fault.ts';
import {
  decodeAppendAnswer,
  decodeAppendBatch,
  encodeAppendAnswer,
  encodeAppendBatch,
} from '../../src/partition-calls/append-codec.ts';
import { batch } from './batches.ts';

const isFault = (error: unknown): boolean => error instanceof ShardFault || error instanceof DecodeError;

describe('an append command', () => {
  it('that is cut or changed in its header is refused or read as another, never read past its end', () => {
    const builder = new AppendBuilder();
    builder.begin(5, 10);
    const name = Buffer.from('group');
    builder.newGroup(0, name, 0, 5);
    builder.run(0, builder.producer(9, 1), 2, 3, 1, 1, 0xffffffff, 6);
    builder.body(Uint8Array.of(0x7a, 1, 65, 0x7a, 1, 66));
    const data = builder.finish();
    const header = new AppendHeader();
    header.read(data);
    expect([header.timestamp, header.baseOffset, header.records, header.checksum[0]]).toEqual([
      5, 10, 2, 0xffffffff,
    ]);
    for (let length = 0; length < data.length; length++) {
      expect(() => header.read(data.subarray(0, length))).toThrow(expect.toSatisfy(isFault));
    }
    fc.assert(
      fc.property(fc.nat(data.length - 1), fc.nat(255), (at, byte) => {
        const changed = Uint8Array.from(data);
        changed[at] = byte;
        try {
          header.read(changed);
          expect(header.bodyEnd[header.runs - 1] ?? header.bodyStart).toBe(data.length);
        } catch (error) {
          expect(isFault(error)).toBe(true);
        }
      }),
    );
  });
});

describe('appends between nodes', () => {
  const sent = batch(
    [
      { group: 'a', routeEpoch: 2 ** 40, sequence: 2 ** 50, values: ['1', '2'] },
      { values: ['plain'] },
      { group: 'grüße', sequence: 1, values: ['x'.repeat(200)] },
    ],
    { id: 2 ** 45, epoch: 3 },
  );

  it('arrive as they were sent', () => {
    const received = decodeAppendBatch(Buffer.concat(encodeAppendBatch(sent)));
    expect({ ...received, body: Buffer.from(received.body) }).toEqual({
      ...sent,
      body: Buffer.from(sent.body),
    });
  });

  it('are refused when they are broken', () => {
    const bytes = Buffer.concat(encodeAppendBatch(sent));
    for (let length = 0; length < bytes.length; length++) {
      expect(() => decodeAppendBatch(bytes.subarray(0, length))).toThrow(DecodeError);
    }
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (garbage) => {
        try {
          decodeAppendBatch(Buffer.concat([Uint8Array.of(1), garbage]));
        } catch (error) {
          expect(error).toBeInstanceOf(DecodeError);
        }
      }),
    );
  });

  it('are answered alike on both sides', () => {
    const answers: AppendAnswer[] = [
      { type: 'refusal', code: 'NOT_LEADER', message: 'elsewhere', notApplied: true },
      { type: 'refusal', code: 'NOT_COMMITTED', message: 'who knows', notApplied: false },
      {
        type: 'receipt',
        timestamp: 1_700_000_000_000,
        status: [0, 1, 2, 3],
        firstOffset: [2 ** 40, 5, 0, 0],
        firstSequence: [1, 2, 0, 0],
        errors: [
          { run: 2, code: 'SEQUENCE_GAP', message: 'ä' },
          { run: 3, code: 'NOT_COMMITTED', message: '' },
        ],
      },
      {
        type: 'receipt',
        timestamp: 1_700_000_000_000,
        status: [2, 0],
        firstOffset: [0, 0],
        firstSequence: [0, 0],
        errors: [{ run: 0, code: 'SEQUENCE_GAP', message: '' }],
        cancels: [{ run: 1, cancelled: [true, false] }],
      },
    ];
    for (const answer of answers) expect(decodeAppendAnswer(encodeAppendAnswer(answer))).toEqual(answer);
    expect(() => decodeAppendAnswer(Uint8Array.of(1, 7))).toThrow(/type 7/);
    expect(() => decodeAppendAnswer(Uint8Array.of(6))).toThrow(/version 6/);
  });
});
