import type { ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { describe, expect, test } from 'vitest';
import {
  decodeAnswer,
  decodeQuestion,
  encodeAnswer,
  encodeQuestion,
} from '../../src/segments/record-exchange.ts';
import type { RecordQuestion } from '../../src/segments/record-lookup.ts';
import { describeEntry, entries, SHARD } from '../support/fixture.ts';

const questions: readonly RecordQuestion[] = [
  { type: 'index', from: 7 as Index, bytesMax: 100 },
  { type: 'offset', offset: 2 ** 40, bytesMax: 100 },
  { type: 'group', group: 2 ** 32 - 1, offset: 5, bytesMax: 1 },
  { type: 'time', timestamp: 1_797_500_000_000 },
];
const records = entries(4, 6).map((entry) => ({ entry, description: describeEntry(entry) }));
const answer = { type: 'records', records, previousTerm: 3 as Term, nextOffset: 12 } as const;

function* eachByteChanged(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at++) {
    const changed = Uint8Array.from(bytes);
    changed[at] = (changed[at] ?? 0) ^ 1;
    yield changed;
  }
}

describe('questions and answers between replicas', () => {
  test.each(questions)('a question by $type arrives as it was asked', (question) => {
    expect(decodeQuestion(encodeQuestion(SHARD, question))).toEqual({ shard: SHARD, question });
  });

  test('an answer never has more than 1 MiB, whatever is asked', () => {
    const greedy = { type: 'offset', offset: 0, bytesMax: 2 ** 32 - 1 } as const;
    expect(decodeQuestion(encodeQuestion(SHARD, greedy)).question).toMatchObject({ bytesMax: 1024 * 1024 });
  });

  test('an answer arrives as it was given', () => {
    expect(decodeAnswer(encodeAnswer(SHARD, answer), SHARD)).toEqual(answer);
    for (const type of ['below', 'damaged', 'unknown'] as const) {
      expect(decodeAnswer(encodeAnswer(SHARD, { type }), SHARD)).toEqual({ type });
    }
  });

  test('both are refused when a byte changed on the way, or they are of another shard', () => {
    for (const changed of eachByteChanged(encodeQuestion(SHARD, questions[0] as RecordQuestion))) {
      expect(() => decodeQuestion(changed)).toThrow(/damaged on/);
    }
    const sent = encodeAnswer(SHARD, answer);
    for (const changed of eachByteChanged(sent)) {
      expect(() => decodeAnswer(changed, SHARD)).toThrow(/damaged on/);
    }
    expect(() => decodeAnswer(sent, 9 as ShardId)).toThrow(/damaged on/);
    expect(() => decodeAnswer(sent.subarray(0, sent.length - 1), SHARD)).toThrow(/damaged on/);
  });
});
