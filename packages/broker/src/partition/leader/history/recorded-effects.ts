/** Takes the effects of one group out of a steps command, cut to what a record shows. */
import { ByteReader } from '@seriatim/bytes';
import { decodeMessage, decodeStoredState, type Excerpt, type RecordedTimer } from '@seriatim/protocol';
import {
  excerptOf,
  type FoundEmit,
  type FoundRecord,
  type StepPageQuestion,
} from '../../../contracts/step-list.ts';
import type { WantedChange } from '../../../contracts/timers.ts';
import { RUN_TIMERS } from '../../../peer/timer-codec.ts';
import { type GroupKey, groupOfKey } from '../../state/group-key.ts';
import { type DecodedSteps, readSend } from '../../state/steps/step-command.ts';

/** A record counts further emits and timer changes, but does not show them. */
const EMITS_SHOWN_MAX = 20;
const TIMERS_SHOWN_MAX = 100;

export type RecordedEffects = Pick<
  FoundRecord,
  'state' | 'emits' | 'emitCount' | 'timers' | 'timerCount' | 'replies'
>;

export const NO_EFFECTS: RecordedEffects = {
  state: null,
  emits: [],
  emitCount: 0,
  timers: [],
  timerCount: 0,
  replies: [],
};

/** It reads the command's sends, so call it only once for a command. */
export function recordedEffects(
  command: DecodedSteps,
  key: GroupKey,
  { first, last }: Pick<StepPageQuestion, 'first' | 'last'>,
): RecordedEffects {
  const group = groupOfKey(key);
  const isAsked = (sequence: number): boolean => sequence >= first && sequence <= last;
  const emits: FoundEmit[] = [];
  const changes: WantedChange[] = [];
  let emitCount = 0;
  for (let left = command.sends; left > 0; left--) {
    const send = readSend(command.rest);
    if (send.key !== key) continue;
    if (send.isTimers) changes.push(...(RUN_TIMERS.read(new ByteReader(send.bytes))?.changes ?? []));
    else if (emitCount++ < EMITS_SHOWN_MAX)
      emits.push({ topic: send.topic, group: send.group, value: valueIn(send.bytes) });
  }
  const timers = changes.filter(({ origin }) => !origin?.last || isAsked(origin.last));
  const stored = command.values.find((value) => value.group === group)?.stored;
  return {
    state: stored === undefined ? null : excerptOf(decodeStoredState(stored).state),
    emits,
    emitCount,
    timers: timers.slice(0, TIMERS_SHOWN_MAX).map(recordedTimer),
    timerCount: timers.length,
    replies: command.replies
      .filter((reply) => reply.group === group && isAsked(reply.sequence))
      .map(({ sequence, value, refused }) => ({
        sequence,
        value: excerptOf(value),
        ...(refused && { refused }),
      })),
  };
}

/** `message` is an encoded Message without tag and length. */
export function valueIn(message: Uint8Array): Excerpt {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.length);
  return excerptOf(decodeMessage(bytes, 0, bytes.length).value);
}

function recordedTimer(wanted: WantedChange): RecordedTimer {
  const { afterMs, atMs, message, name, origin } = wanted;
  const value = message === null ? null : valueIn(message);
  return { sequence: origin?.last ?? 0, name, change: changeOf(wanted), afterMs, atMs, value };
}

/** Only the removals that the broker adds to a step have `isOwnOnly`. */
function changeOf({ cancel, isOwnOnly, origin }: WantedChange): string {
  if (!cancel) return 'set';
  if (!isOwnOnly) return 'cancel';
  return origin?.first === 0 && origin.last > 0 ? 'ahead' : 'end';
}
