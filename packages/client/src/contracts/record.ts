import type { Buffer } from 'node:buffer';
import { type DecodedFetchResponse, decodeMessage, type Header } from '@seriatim/protocol';
import { idContentOf, withLazyId } from './lazy-id.ts';
import { type FiredTimer, firedTimerOf } from './timer.ts';

/** A message that was read from a partition. */
export interface StoredMessage {
  /**
   * 32 hex digits that identify the message, also among topics. Use them to recognise a repeat. The
   * id is the same at each delivery and for readers, and after a rewind or a restore. A new message
   * has another id, even if it gets the offset or the sequence of a lost one.
   *
   * It is computed when you read it, so a copy such as `{ ...message }` might not have it. Nor
   * need a message that you build yourself. The type {@link Identified} requires it.
   */
  readonly messageId?: string | undefined;
  /** Each message of a reader has it. Pass it as `after` to continue after this message. */
  readonly position?: string | undefined;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Its message group; empty for a message that plain Produce stored. */
  readonly group: string;
  /**
   * Position in the group, from 1. It restarts when an expired group is used again. 0 without
   * group.
   */
  readonly sequence: number;
  /**
   * Epoch of the group's route. It rises when the group moves, or is used again after it expired. 0
   * without group.
   */
  readonly routeEpoch: number;
  /** The broker's time stamp, milliseconds since 1970-01-01 UTC. */
  readonly timestamp: number;
  /** Empty when the producer gave none. */
  readonly key: Buffer;
  /**
   * Several messages share one block of memory, so you can't transfer it to a worker thread. Give
   * the thread a copy: `new Uint8Array(message.value)`.
   */
  readonly value: Buffer;
  /** The producer's own time stamp; 0: not given. */
  readonly producerTimestamp: number;
  readonly headers: readonly Header[];
  /**
   * The timer that sent it, if any. It comes from the headers `seriatim-timer` and
   * `seriatim-timer-due`, which a forwarded copy keeps. Any producer can set these headers.
   */
  readonly timer?: FiredTimer | undefined;
}

/** The message of a handler, whose type requires its `messageId`. */
export type Identified<Message> = Message & { readonly messageId: string };

/** The messages of one response, in their order. */
export function messagesOf(topic: string, response: DecodedFetchResponse): StoredMessage[] {
  const { partition, bytes, messageStarts, messageEnds, runOffsets } = response;
  const stored: StoredMessage[] = [];
  let row = 0;
  for (let run = 0; run < response.runLengths.length; run++) {
    const count = response.runLengths[run] as number;
    const first = runOffsets[run] ?? response.baseOffset + row;
    const sequence = response.runSequences[run] ?? 0;
    const routeEpoch = response.runRouteEpochs[run] ?? 0;
    let groupOfRun = '';
    for (let step = 0; step < count; step++, row++) {
      const start = messageStarts[row];
      const end = messageEnds[row];
      if (start === undefined || end === undefined)
        throw new RangeError(`run ${run} has fewer messages than ${count}`);
      // Naming the fields is faster than a spread.
      const { key, value, group, producerTimestamp, headers } = decodeMessage(bytes, start, end, groupOfRun);
      groupOfRun = group;
      const message = {
        topic,
        partition,
        offset: first + step,
        sequence: sequence === 0 ? 0 : sequence + step,
        routeEpoch,
        timestamp: response.runTimestampsMs[run] ?? 0,
        key,
        value,
        group,
        producerTimestamp,
        headers,
      };
      const timer = headers.length === 0 ? undefined : firedTimerOf(headers);
      const content = idContentOf(message);
      const source = {
        topic,
        partition,
        offset: message.offset,
        sequence: message.sequence,
        routeEpoch,
        timestamp: message.timestamp,
        group,
        headers: content.headers,
        value: content.value,
      };
      stored.push(withLazyId<StoredMessage>(timer === undefined ? message : { ...message, timer }, source));
    }
  }
  if (row !== messageStarts.length)
    throw new RangeError(`${messageStarts.length} messages, but the runs have ${row}`);
  return stored;
}
