import { describe, expect, test } from 'vitest';
import { DEFAULT_LIMITS, MessageWalker, TIMER_MILLISECONDS_MAX, WalkError } from '../src/index.ts';
import { bytesOf, encodeRequest, field } from './request-bytes.ts';

const walker = new MessageWalker({ ...DEFAULT_LIMITS, requestMessagesMax: 2 });
const MESSAGE = field(0x7a, field(0x1a, 'a'));
const NAME = field(0x12, 't');

const change = (fields: object): Buffer =>
  encodeRequest('OrderedProduce', { timers: [{ group: 'a', name: 't', ...fields }] });
const raw = (...parts: Parameters<typeof bytesOf>): Buffer => field(0x3a, bytesOf(...parts));
const walk = (...parts: Buffer[]) => walker.orderedProduce(bytesOf(...parts));
const headers = (length: number) => Array.from({ length }, () => ({ name: 'h' }));
const refusal = (code: string, words: string) =>
  expect.objectContaining({ code, message: expect.stringContaining(words) });

describe('the timer changes of a request', () => {
  test('keep their order, and their messages are not messages of the request', () => {
    const walked = walk(
      change({ afterMs: 5, message: { value: bytesOf('v') } }),
      MESSAGE,
      change({ cancel: true }),
    );
    const plain = {
      group: 'a',
      name: 't',
      afterMs: 0,
      atMs: 0,
      cancel: false,
      timersOnly: false,
      message: null,
    };
    expect(walked.timers).toEqual([
      { ...plain, afterMs: 5, message: field(0x12, 'v') },
      { ...plain, cancel: true },
    ]);
    expect(walked.count).toBe(1);
    expect(walk(MESSAGE).timers).toBeUndefined();
  });

  test.each([
    { name: 'ü'.repeat(64) },
    { name: '\ufeff', group: '\ufeff期限' },
    { afterMs: TIMER_MILLISECONDS_MAX },
    { atMs: 1e12, timersOnly: true },
  ])('may have %j', (fields) => {
    expect(walk(change(fields), MESSAGE).timers).toMatchObject([fields]);
  });

  test('may have a message of 16 KiB, or with 62 headers', () => {
    const sized = (bytes: number): Buffer => change({ message: { value: Buffer.alloc(bytes - 3) } });
    expect(walk(sized(16_384), change({ message: { headers: headers(62) } }), MESSAGE).timers).toHaveLength(
      2,
    );
    expect(() => walk(sized(16_385), MESSAGE)).toThrow(refusal('MESSAGE_TOO_LARGE', '16385 (limit 16384)'));
  });

  test.each([
    ['the name is empty', change({ name: '' })],
    ['the name has too many bytes: 129', change({ name: `${'ü'.repeat(64)}x` })],
    ['field name is not UTF-8', raw(0x12, 1, 0xff)],
    ['field group is not UTF-8', raw(NAME, 0x0a, 1, 0xff)],
    ['after_ms is too large', change({ afterMs: TIMER_MILLISECONDS_MAX + 1 })],
    ['at_ms is too large', change({ atMs: 2 ** 53 })],
    ['at_ms is before 2001', change({ atMs: 1e12 - 1 })],
    ['give after_ms or at_ms', change({ afterMs: 1, atMs: 1e12 })],
    ['a cancel takes no', change({ cancel: true, afterMs: 1 })],
    ['a cancel takes no', change({ cancel: true, atMs: 1e12 })],
    ['a cancel takes no', change({ cancel: true, message: { value: bytesOf('v') } })],
    ['cancel is too large', raw(NAME, 0x28, 2)],
    ['timers_only is too large', raw(NAME, 0x30, 2)],
    ['the message must have no message_group', raw(NAME, MESSAGE)],
    ['the message must have no message_group', raw(NAME, 0x7a, 2, 0x1a, 0)],
    ['too many headers: 63', change({ message: { headers: headers(63) } })],
    ['a header name is empty', change({ message: { headers: [{}] } })],
    ['field 2 is given twice', raw(NAME, NAME)],
    ['field 15 is given twice', raw(NAME, 0x7a, 0, 0x7a, 0)],
    ['unknown field: 7', raw(NAME, 0x38, 1)],
    ['wire type 0 is wrong', raw(0x10, 1)],
    ['a field runs over the end of its timer', raw(0x12, 2, 't')],
    ['a field runs over the end of its timer', raw(NAME, 0x18)],
    ['stops in the middle', raw(NAME, 0x7a, 2)],
  ])('are refused: %s (%#)', (words, bytes) => {
    expect(() => walk(change({}), bytes, MESSAGE)).toThrow(refusal('INVALID_TIMER', `timer 1: ${words}`));
    expect(walk(MESSAGE).count).toBe(1);
  });

  test('are refused if there are too many, without a message, or in Produce', () => {
    const one = change({});
    expect(() => walk(one, one, one, MESSAGE)).toThrow(refusal('BATCH_TOO_LARGE', 'timer changes'));
    expect(() => walk(one)).toThrow(refusal('INVALID_REQUEST', 'no messages'));
    expect(() => walker.produce(one)).toThrow(refusal('INVALID_REQUEST', 'unknown field: 7'));
  });

  test('are refused if they are cut anywhere', () => {
    const bytes = change({ atMs: 2e12, message: { value: Buffer.alloc(130), headers: headers(1) } });
    for (let end = 1; end < bytes.length; end++)
      expect(() => walk(MESSAGE, bytes.subarray(0, end))).toThrow(WalkError);
  });
});
