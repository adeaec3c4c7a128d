import { Buffer } from 'node:buffer';
import type { OpenStep } from '@seriatim/client/internal';
import {
  type DecodedMessage,
  decodeMessage,
  type Effects,
  MESSAGE_TIMESTAMP_TAG,
  STEP_HEADER,
  splitMessage,
} from '@seriatim/protocol';

/**
 * Passes a worker's effects to the step of its task. Returns why they are invalid, or null. With a
 * reason, the step might have some of the effects, so the task must fail.
 */
export function applyEffects(effects: Effects, step: OpenStep | null): string | null {
  const { state, clearsState, emits, timers, replies = [] } = effects;
  if (!clearsState && state.length + emits.length + timers.length + replies.length === 0) return null;
  if (step === null) return 'the subscription has no steps';
  if (clearsState && state.length > 0) return 'state and clears_state are both set';
  try {
    if (clearsState) step.clear();
    if (state.length > 0) step.set(state);
    for (const { topic, message } of emits) {
      if (message === null) return 'an emit has no message';
      if (message.includes(STEP_HEADER)) {
        // `emit` removes that header.
        const [content, timestamp] = decodeExactly(message);
        step.emit(topic, content, {}, timestamp);
      } else step.emitEncoded(topic, message);
    }
    for (const { name, cancel, afterMs, atMs, shared, message } of timers) {
      if (cancel && (message !== null || afterMs + atMs > 0)) return 'a cancel has a time or a message';
      if (cancel) step.cancelTimer(name);
      else if (message === null) return 'a timer has no message';
      else {
        const [{ group, ...content }, timestamp] = decodeExactly(message);
        if (group !== '') return "a timer's message has a message_group";
        const time = atMs === 0 ? { after: afterMs } : { at: atMs, after: afterMs || undefined };
        step.setTimer(name, { ...content, ...time, shared }, {}, timestamp);
      }
    }
    // A view would keep the whole request in memory, and the step counts only the value.
    for (const { sequence, value, refused } of replies) step.replyTo(sequence, Buffer.from(value), refused);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/** The time stamp stays an encoded field, because a number can't hold every 64-bit value. */
function decodeExactly(message: Buffer): [DecodedMessage, Buffer] {
  const { field, rest } = splitMessage(message, MESSAGE_TIMESTAMP_TAG);
  return [decodeMessage(rest, 0, rest.length), field];
}
