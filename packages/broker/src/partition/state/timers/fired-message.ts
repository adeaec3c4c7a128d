/** The message that a timer sends when it fires. */
import {
  encodeGroupField,
  encodeMessage,
  messageSize,
  TIMER_DUE_HEADER,
  TIMER_HEADER,
  WireWriter,
} from '@seriatim/protocol';
import type { Timer } from '../../../contracts/timers.ts';

/** The Message that a timer sends to its group, without tag and length. */
export function firedMessage(group: string, timer: Timer): Uint8Array {
  const writer = new WireWriter(timer.message.length + 512);
  const size = writeFired(writer, encodeGroupField(group), timer);
  return writer.view(writer.length - size);
}

/** Writes it with tag and length. Returns the size of the Message. */
export function writeFired(
  writer: WireWriter,
  groupField: Uint8Array,
  { name, due, message }: Timer,
): number {
  const headers = [
    { name: TIMER_HEADER, value: name },
    { name: TIMER_DUE_HEADER, value: `${due}` },
  ];
  const content = { value: '', headers };
  // The timer's own fields follow the group, so the two headers come last.
  const size = messageSize(content, groupField.length + message.length);
  encodeMessage(writer, content, Buffer.concat([groupField, message]), size);
  return size;
}
