/**
 * Recognizes the timers that handlers set at feature level 8. Such a timer has no origin. Its
 * message names the step, and the group's StoredState lists it. It can be due ten years later.
 */
import { decodeMessage, decodeStoredState, STEP_HEADER, WireReader } from '@seriatim/protocol';
import type { Fired } from '../../../../read/timer-events.ts';

/**
 * The last sequence of the step that has set the timer. Null: no step of this subscription did.
 * The step's header comes just before the two that the broker adds.
 */
export function settingSequence({ message }: Fired, subscription: string): number | null {
  const reader = new WireReader(message);
  reader.varint();
  const start = message.length - reader.varint();
  const header = decodeMessage(message, start, message.length).headers.at(-3);
  if (header?.name !== STEP_HEADER) return null;
  const [, name, sequence] = /^(.+):(\d+)$/.exec(header.value.toString()) ?? [];
  return name === subscription ? Number(sequence) : null;
}

/** True if the list in the group's StoredState has this timer. */
export function isListed(stored: Uint8Array, name: string, setBy: number): boolean {
  return decodeStoredState(stored).timers.some((one) => one.name === name && one.sequence <= setBy);
}
