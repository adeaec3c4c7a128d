import type { Buffer } from 'node:buffer';
import {
  type DecodedFetchResponse,
  type DecodedMessage,
  decodeMessage,
  type Header,
  messageIdOf,
} from '@seriatim/protocol';
import type { LegacyRouteEpoch } from './legacy.ts';
import { type FiredTimer, firedTimerOf } from './timer.ts';

/** A message that was read from a partition. */
export interface StoredMessage extends LegacyRouteEpoch {
  /**
   * 32 hex digits that identify the message, also among topics. Use them to recognise a repeat. The
   * id is the same at each delivery and for readers, and after a rewind or a restore. A new message
   * has another id, even if it gets the offset or the sequence of a lost one.
   *
   * It is computed when you read it, so a copy such as `{ ...message }` might not have it.
   */
  readonly messageId: string;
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
    for (let step = 0; step < count; step++, row++) {
      const start = messageStarts[row];
      const end = messageEnds[row];
      if (start === undefined || end === undefined)
        throw new RangeError(`run ${run} has fewer messages than ${count}`);
      const place = {
        topic,
        partition,
        offset: first + step,
        sequence: sequence === 0 ? 0 : sequence + step,
        routeEpoch,
        timestamp: response.runTimestampsMs[run] ?? 0,
      };
      stored.push(new FetchedMessage(place, decodeMessage(bytes, start, end)));
    }
  }
  if (row !== messageStarts.length)
    throw new RangeError(`${messageStarts.length} messages, but the runs have ${row}`);
  return stored;
}

type Place = Pick<StoredMessage, 'topic' | 'partition' | 'offset' | 'sequence' | 'routeEpoch' | 'timestamp'>;

/** Its data are own fields, so that programs can copy it. An inherited getter costs nothing. */
class FetchedMessage implements StoredMessage {
  declare readonly topic: string;
  declare readonly partition: number;
  declare readonly offset: number;
  declare readonly sequence: number;
  declare readonly routeEpoch: number;
  declare readonly life: number;
  declare readonly timestamp: number;
  declare readonly key: Buffer;
  declare readonly value: Buffer;
  declare readonly group: string;
  declare readonly producerTimestamp: number;
  declare readonly headers: readonly Header[];
  declare readonly timer?: FiredTimer;

  constructor(place: Place, content: DecodedMessage) {
    this.topic = place.topic;
    this.partition = place.partition;
    this.offset = place.offset;
    this.sequence = place.sequence;
    this.routeEpoch = place.routeEpoch;
    this.life = place.routeEpoch;
    this.timestamp = place.timestamp;
    this.key = content.key;
    this.value = content.value;
    this.group = content.group;
    this.producerTimestamp = content.producerTimestamp;
    this.headers = content.headers;
    const timer = content.headers.length === 0 ? undefined : firedTimerOf(content.headers);
    if (timer !== undefined) this.timer = timer;
  }

  get messageId(): string {
    return messageIdOf(this);
  }
}
