/** The id of a message. `docs/reference/message-ids.md` has the rule, which never changes. */
import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import type { DecodedMessage } from './message-codec.ts';
import { timerHeadersOf } from './timer-headers.ts';

const ID_DIGITS = 32;

interface IdentifiedMessage extends Pick<DecodedMessage, 'group' | 'headers' | 'value'> {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly sequence: number;
  readonly routeEpoch: number;
  readonly timestamp: number;
}

/** Gives the same id for a message, whether a consumer or a reader has got it. */
export function messageIdOf(message: IdentifiedMessage): string {
  const hash = createHash('sha256');
  for (const part of partsOf(message)) {
    if (typeof part === 'object') hash.update(`${part.length}:`).update(part);
    else hash.update(`${Buffer.byteLength(`${part}`)}:${part}`);
  }
  return hash.digest('hex').slice(0, ID_DIGITS);
}

/** A restore or a recovery uses places again. The time tells their messages apart. */
function partsOf(message: IdentifiedMessage): (string | number | Uint8Array)[] {
  const { topic, group, sequence, timestamp } = message;
  if (group === '') return ['p', topic, message.partition, message.offset, timestamp];
  const timer = timerHeadersOf(message.headers);
  if (timer === undefined) return ['g', topic, group, sequence, message.routeEpoch, timestamp];
  // A timer that comes ahead of its place has neither its stored time stamp nor its route epoch.
  return ['t', topic, group, sequence, timer.due, timer.name, message.value];
}
