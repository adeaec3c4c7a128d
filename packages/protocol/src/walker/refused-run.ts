/**
 * Finds the run that an invalid message, timer change or id belongs to. The walker stops at the
 * first error, and the runs may come later in the request. So this reads the request again.
 */
import type { Buffer } from 'node:buffer';
import { DecodeError } from '@seriatim/bytes';
import { lengthTag, varintTag, WireReader } from '../wire.ts';

const RUN_LENGTHS_FIELD = 4;
const TIMERS_FIELD = 7;
const MESSAGES_FIELD = 15;
const TIMER_GROUP_FIELD = 1;
const MESSAGE_GROUP_FIELD = 3;

/** A place in an OrderedProduceRequest. An index of -1 does not apply. */
export interface RequestPlace {
  readonly bytes: Buffer;
  readonly messageIndex: number;
  readonly timerIndex: number;
  readonly runIndex: number;
}

/** Returns undefined if the place belongs to no run, or if the runs can't be read. */
export function runAt(place: RequestPlace, messagesMax: number): number | undefined {
  const { bytes, messageIndex, runIndex, timerIndex } = place;
  if (Math.max(messageIndex, runIndex, timerIndex) < 0) return undefined;
  try {
    const runOfMessage = runsOfMessages(bytes, messagesMax);
    if (runIndex >= 0) return runOfMessage.includes(runIndex) ? runIndex : undefined;
    return runOfMessage[timerIndex >= 0 ? messageOfTimer(bytes, timerIndex, messagesMax) : messageIndex];
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/** The run of each message. Empty if a run has no messages, or if the runs have too many. */
function runsOfMessages(bytes: Buffer, messagesMax: number): number[] {
  const runOfMessage: number[] = [];
  let run = 0;
  for (const length of runLengths(bytes)) {
    if (length === 0 || runOfMessage.length + length > messagesMax) return [];
    for (let count = 0; count < length; count++) runOfMessage.push(run);
    run++;
  }
  return runOfMessage;
}

function* runLengths(bytes: Buffer): Generator<number> {
  const reader = new WireReader(bytes);
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === varintTag(RUN_LENGTHS_FIELD)) yield reader.varint();
    else if (tag === lengthTag(RUN_LENGTHS_FIELD)) {
      const end = reader.delimitedEnd();
      while (reader.position < end) yield reader.varint();
    } else reader.skip(tag & 7);
  }
}

/** The index of the first message that has the group of a timer change, or -1. */
function messageOfTimer(bytes: Buffer, timerIndex: number, messagesMax: number): number {
  const timer = contents(bytes, TIMERS_FIELD, timerIndex + 1)[timerIndex];
  const [group] = timer === undefined ? [] : contents(timer, TIMER_GROUP_FIELD, 1);
  if (group === undefined) return -1;
  return contents(bytes, MESSAGES_FIELD, messagesMax).findIndex((message) => {
    const [own] = contents(message, MESSAGE_GROUP_FIELD, 1);
    return own?.equals(group) === true;
  });
}

/** The contents of the first length-delimited fields with this number. */
function contents(bytes: Buffer, field: number, countMax: number): Buffer[] {
  const reader = new WireReader(bytes);
  const found: Buffer[] = [];
  while (!reader.done && found.length < countMax) {
    const tag = reader.varint();
    if (tag === lengthTag(field)) found.push(reader.delimited());
    else reader.skip(tag & 7);
  }
  return found;
}
