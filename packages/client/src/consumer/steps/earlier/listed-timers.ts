/**
 * Earlier releases listed a handler's timers beside the state, and marked their messages with a
 * header. Such a timer can still fire. `StoredState` in the proto file has the rules.
 */
import { STEP_HEADER, type StoredTimer, TIMER_HEADER } from '@seriatim/protocol';
import type { DeliveredMessage } from '../../delivery.ts';

/**
 * The sequence of the step that set this message's timer; null if no step of its subscription did.
 * The step's header is followed by the broker's two. In any other place, the header is a copy.
 */
export function settingStep(message: DeliveredMessage): number | null {
  const { headers, subscription } = message;
  const stepHeader = headers.at(-3);
  if (stepHeader?.name !== STEP_HEADER) return null;
  if (headers.at(-2)?.name !== TIMER_HEADER || !message.timer) return null;
  const [, name, sequence] = /^(.+):(\d+)$/.exec(stepHeader.value.toString()) ?? [];
  return name === subscription ? Number(sequence) : null;
}

/** The listed timer that this message stands for, if there is one. */
export function listedTimerOf(
  message: DeliveredMessage,
  list: readonly StoredTimer[],
): StoredTimer | undefined {
  const setBy = list.length === 0 ? null : settingStep(message);
  if (setBy === null) return undefined;
  // A replay can form other tasks, but both steps contain the message that has set the timer.
  return list.find(({ name, sequence }) => name === message.timer?.name && sequence <= setBy);
}
