import { ByteReader } from '@seriatim/bytes';
import {
  DEFAULT_LIMITS,
  encodeGroupField,
  encodeMessage,
  ID_MARK_HEADER,
  type MessageContent,
  messageSize,
  TIMER_DUE_HEADER,
  TIMER_HEADER,
  WireWriter,
} from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { encodeStandIn } from '../../../../src/partition/leader/dispatch/stand-in.ts';

function versionOf(content: MessageContent) {
  const [writer, group] = [new WireWriter(64), encodeGroupField('g')];
  encodeMessage(writer, content, group, messageSize(content, group.length));
  return { message: new ByteReader(writer.take(), 1).delimited(), routeEpoch: 1 };
}

it.each([
  { count: 60, bytes: 1, isMarked: true },
  { count: 61, bytes: 1, isMarked: false },
  { count: 0, bytes: DEFAULT_LIMITS.messageBytesMax - 100, isMarked: true },
  { count: 0, bytes: DEFAULT_LIMITS.messageBytesMax - 10, isMarked: false },
])('marks a replacement only if a handler can still forward it: %j', ({ count, bytes, isMarked }) => {
  const ofTimer = [TIMER_HEADER, TIMER_DUE_HEADER].map((name) => ({ name, value: '5' }));
  const headers = Array.from({ length: count }, (_, at) => ({ name: `h${at}`, value: '' }));
  const shown = versionOf({ value: 'x'.repeat(bytes), headers });
  const data = encodeStandIn(shown, versionOf({ value: '', headers: ofTimer }), 3);
  expect(Buffer.from(data).includes(ID_MARK_HEADER)).toBe(isMarked);
});
