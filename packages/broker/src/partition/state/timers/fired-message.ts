/** The message that a timer sends when it fires. */
import { ByteWriter } from '@seriatim/bytes';
import { TIMER_DUE_HEADER, TIMER_HEADER, varintSize } from '@seriatim/protocol';
import type { Timer } from '../../../contracts/timers.ts';

const TAG_MESSAGES = 0x7a;
const TAG_GROUP = 0x1a;
const TAG_HEADER = 0x2a;
const TAG_HEADER_NAME = 0x0a;
const TAG_HEADER_VALUE = 0x12;

const nameField = (name: string): Uint8Array => new ByteWriter(32).u8(TAG_HEADER_NAME).string(name).copy();
const NAME_HEADER = nameField(TIMER_HEADER);
const DUE_HEADER = nameField(TIMER_DUE_HEADER);

const fieldSize = (bytes: number): number => 1 + varintSize(bytes) + bytes;

/** The Message that a timer sends to its group, without tag and length. */
export function firedMessage(group: string, timer: Timer): Uint8Array {
  const writer = new ByteWriter(timer.message.length + 512);
  const name = Buffer.from(group);
  const nameEnd = writeFired(writer, name, timer);
  return writer.view(nameEnd - fieldSize(name.length));
}

/** Writes it with tag and length. Returns where the group's name ends in the writer. */
export function writeFired(writer: ByteWriter, group: Uint8Array, { name, due, message }: Timer): number {
  const dueText = `${due}`;
  const nameSize = NAME_HEADER.length + fieldSize(Buffer.byteLength(name));
  const dueSize = DUE_HEADER.length + fieldSize(dueText.length);
  const size = fieldSize(group.length) + message.length + fieldSize(nameSize) + fieldSize(dueSize);
  const nameEnd = writer.u8(TAG_MESSAGES).varint(size).u8(TAG_GROUP).delimited(group).length;
  // The timer's own fields follow the group, so the two headers come last.
  writer.raw(message);
  writer.u8(TAG_HEADER).varint(nameSize).raw(NAME_HEADER).u8(TAG_HEADER_VALUE).string(name);
  writer.u8(TAG_HEADER).varint(dueSize).raw(DUE_HEADER).u8(TAG_HEADER_VALUE).string(dueText);
  return nameEnd;
}
