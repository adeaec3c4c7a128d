/** The id of a message. `docs/reference/message-ids.md` has the rule, which never changes. */
import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import type { DecodedMessage } from './message-codec.ts';
import { timerHeadersOf } from './timer-headers.ts';

const ID_DIGITS = 32;

/** A delivery has this header if its own fields would not give the mark of the stored message. */
export const ID_MARK_HEADER = 'seriatim-id-mark';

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
  const { topic, group, sequence, timestamp } = message;
  // A restore or a recovery uses places again. The time tells their messages apart.
  if (group === '') return hashOf('p', topic, message.partition, message.offset, timestamp);
  const mark = idMarkOf(message);
  if (mark === '') return hashOf('g', topic, group, sequence, message.routeEpoch, timestamp);
  return hashOf('t', topic, group, sequence, mark);
}

/**
 * What identifies a timer in place of its time stamp, which a handler might not get. It is empty
 * for any other message.
 */
export function idMarkOf(
  message: Pick<IdentifiedMessage, 'headers' | 'routeEpoch' | 'sequence' | 'value'>,
): string {
  const { headers, routeEpoch, sequence, value } = message;
  const given = headers.findLast(({ name }) => name === ID_MARK_HEADER)?.value.toString() ?? '';
  const [, place, mark = ''] = /^(\d+:\d+):([0-9a-f]*)$/.exec(given) ?? [];
  // A forwarded copy has the header too, but another place.
  if (place === `${routeEpoch}:${sequence}`) return mark;
  const timer = timerHeadersOf(headers);
  return timer === undefined ? '' : hashOf(routeEpoch, timer.due, timer.name, value);
}

function hashOf(...parts: readonly (string | number | Uint8Array)[]): string {
  const hash = createHash('sha256');
  // Each update costs more than hashing its few bytes, so adjacent texts share one.
  let text = '';
  for (const part of parts) {
    if (typeof part === 'object') {
      hash.update(`${text}${part.length}:`).update(part);
      text = '';
    } else text += `${Buffer.byteLength(`${part}`)}:${part}`;
  }
  return hash.update(text).digest('hex').slice(0, ID_DIGITS);
}
