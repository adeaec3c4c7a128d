/**
 * An *owner mark* says for which subscription an inbox records a topic's messages. It is a row of
 * the inbox that never expires, so it needs no other table. Its `message_id` has four parts:
 *
 * | Hex digits | Part |
 * |---|---|
 * | 12 | a hash of the topic |
 * | 6 | the round, which each `forget` raises |
 * | 8 | the subscription's id; 0: whichever comes next |
 * | 6 | random, so that two transactions never wait for each other's mark |
 *
 * A topic's greatest mark counts. This format must never change.
 */
import { createHash, randomBytes } from 'node:crypto';

export interface OwnerMark {
  readonly round: number;
  readonly subscriptionId: number;
}

/** An inbox without a mark has this one. */
export const NO_MARK: OwnerMark = { round: 0, subscriptionId: 0 };

const hex = (number: number, digits: number): string => number.toString(16).padStart(digits, '0');

export const topicDigitsOf = (topic: string): string =>
  createHash('sha256').update(`${topic}`).digest('hex').slice(0, 12);

/** The two middle parts. */
export const digitsOf = ({ round, subscriptionId }: OwnerMark): string =>
  hex(round, 6) + hex(subscriptionId, 8);

export const markOf = (digits: string): OwnerMark => ({
  round: Number.parseInt(digits.slice(0, 6), 16),
  subscriptionId: Number.parseInt(digits.slice(6), 16),
});

export const newRowIdOf = (topicDigits: string, mark: OwnerMark): string =>
  topicDigits + digitsOf(mark) + randomBytes(3).toString('hex');

/**
 * A message has another key in each round, and its own in round 0. Deleting the rows would not do:
 * they don't name their topic, and other topics can have a subscription of the same name.
 */
export const keyInRound = (key: string, round: number): string =>
  hex(Number.parseInt(key.slice(0, 6), 16) ^ round, 6) + key.slice(6);

/** A condition for all marks of the subscription name `$1`, and the topic with the digits `$2`. */
export const IS_MARK = `subscription = $1::text and expires_at = 'infinity'
  and message_id between rpad($2::text, 32, '0')::uuid and rpad($2::text, 32, 'f')::uuid`;

/** An expression for {@link digitsOf} the mark that counts. It has the parameters of {@link IS_MARK}. */
export const currentDigitsIn = (table: string): string =>
  `coalesce((select substr(replace(message_id::text, '-', ''), 13, 14) from ${table}
     where ${IS_MARK} order by message_id desc limit 1), '${digitsOf(NO_MARK)}')`;
