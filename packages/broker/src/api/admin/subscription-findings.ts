/** Says why a subscription's messages are not handled. Each trouble has its own finding. */
import type { Finding, SubscriptionSummary } from '@seriatim/protocol';
import { about, count } from '@seriatim/protocol/words';
import type { CauseFigures, RepeatedDeaths, SubscriptionFigures } from '../../contracts/repair.ts';
import type { FrozenConsumer } from '../consume/frozen-consumers.ts';
import { finding } from './findings.ts';

/** As in cluster/prometheus/alerts.yml. */
const OLD_MESSAGE_MILLISECONDS: number = 10 * 60_000;
const LONG_RETRY_MILLISECONDS: number = 5 * 60_000;
/** Single failures are normal. Retries get a note from this many failures on, or from this age. */
const NOTED_FAILURES = 3;
const NOTED_MILLISECONDS = 60_000;

/** A subscription in all partitions. */
export interface ReportedSubscription
  extends SubscriptionFigures,
    Pick<SubscriptionSummary, 'topic' | 'name' | 'paused'> {
  /** True if the figures leave out partitions. */
  readonly isPartial: boolean;
  /** The longest silence comes first. */
  readonly frozen?: readonly FrozenConsumer[];
}

export function* subscriptionFindings(one: ReportedSubscription): Generator<Finding> {
  const { topic, name, groupsParked, groupsRetrying, parkedMessages, lost, stuck, deadLetterCause } = one;
  yield* frozenFindings(one);
  if (one.deaths !== undefined) {
    yield finding(
      36,
      `Consumers of subscription ${name} of ${topic} keep dying or hanging, at least ${one.deaths.count} times recently. ${heldText(one.deaths)}`,
      `Find out from their logs why they end. If a message is the cause, pause its group: npx seriatim subscription pause ${topic} ${name} --group GROUP`,
    );
  }
  if (groupsParked > 0) {
    yield finding(
      7,
      `${has(one, groupsParked, 'parked group')} with ${count(parkedMessages, 'message')}.${causeText(one.causes)}`,
      `Fix the cause, and then retry the groups. To list the causes: npx seriatim group causes ${topic} ${name}`,
    );
  }
  if (groupsRetrying > 0 && retriesLong(one)) yield retryingFinding(one);
  if (lost > 0) {
    yield finding(
      28,
      `Subscription ${name} of ${topic} has lost ${some(one, lost, 'message')} to retention.`,
      'Its messages expire. Add consumers, lengthen its --expire-after, or set --retain-unread. This count stays until a reset.',
    );
  }
  if (stuck !== undefined) {
    yield finding(
      6,
      `${has(one, stuck.groups, 'stuck group')}. Consumer ${stuck.consumer} has held ${JSON.stringify(stuck.group)} for ${about(stuck.milliseconds)} without an acknowledgement.`,
      'If handlers need that long, set the lease time of the subscription to half of their longest run. Otherwise the handler hangs, so restart that consumer, and set handlerTimeout.',
    );
  }
  if (deadLetterCause !== undefined) {
    yield finding(
      30,
      `Subscription ${name} of ${topic} has recently sent messages to its dead-letter topic. One cause is ${JSON.stringify(deadLetterCause)}.`,
      'Fix the cause. If all messages fail, pause the subscription meanwhile.',
    );
  }
  yield* backlogFindings(one);
  if (!one.paused) yield* waitingGroupFindings(one);
}

/** Young retries have no alert: a short outage of a partner is no fault. */
export function* subscriptionNotes(one: ReportedSubscription): Generator<Finding> {
  const { failuresMax, groupsRetrying } = one;
  const age = one.oldest?.retrying ?? 0;
  if (groupsRetrying === 0 || retriesLong(one)) return;
  if (failuresMax >= NOTED_FAILURES || age >= NOTED_MILLISECONDS) yield retryingFinding(one);
}

const retriesLong = ({ oldest }: ReportedSubscription): boolean =>
  (oldest?.retrying ?? 0) > LONG_RETRY_MILLISECONDS;

function retryingFinding(one: ReportedSubscription): Finding {
  const { topic, name, groupsRetrying, oldest, retryingCauses } = one;
  const age = oldest?.retrying;
  const waited = age === undefined ? '' : ` The oldest message has waited ${about(age)}.`;
  return finding(
    27,
    `${has(one, groupsRetrying, 'retrying group')}.${waited}${causeText(retryingCauses)}`,
    `Fix the cause. The groups then continue with their next attempt. To list the causes: npx seriatim group causes ${topic} ${name}`,
  );
}

function heldText({ group, groups, held }: RepeatedDeaths): string {
  if (held < 2) return 'No group stands out.';
  const first = group === '' ? 'messages without a group' : `group ${JSON.stringify(group)}`;
  if (groups === 1) return `At ${held} of these deaths they held ${first}, more often than any other group.`;
  return `They held ${first} and ${count(groups - 1, 'other group')} at ${held} deaths each, so the cause can be any of these, or none.`;
}

function* frozenFindings(one: ReportedSubscription): Generator<Finding> {
  const { frozen = [] } = one;
  if (frozen[0] === undefined) return;
  const { name, address, milliseconds } = frozen[0];
  const waiting = one.unsettled - one.parkedMessages;
  const backlog = waiting > 0 ? ` and ${some(one, waiting, 'waiting message')}` : '';
  const who = `${name === '' ? 'A consumer' : `Consumer ${name}`}${address === '' ? '' : ` at ${address}`}`;
  yield finding(
    6,
    `${has(one, frozen.length, 'frozen consumer')}${backlog}. ${who} is connected, but has not answered for ${about(milliseconds)}.`,
    'Its process is stopped or blocked, or its network has failed. Restart that consumer.',
  );
}

function* backlogFindings(one: ReportedSubscription): Generator<Finding> {
  const waiting = one.unsettled - one.parkedMessages;
  if (waiting <= 0) return;
  const backlog = has(one, waiting, 'waiting message');
  const { ready = 0, running = 0 } = one.oldest ?? {};
  const age = Math.max(ready, running);
  if (one.paused) {
    const advice = `To go on: npx seriatim subscription resume ${one.topic} ${one.name}`;
    yield finding(6, `${backlog} and is paused.`, advice);
  } else if (one.consumers === 0) {
    // A frozen worker has lost its stream, and is the cause to report.
    if (one.frozen?.length) return;
    yield finding(6, `${backlog} and no consumer.`, 'Start a consumer, or delete the subscription.');
  } else if (isOld(age)) {
    const advice = isOld(ready)
      ? 'Look at its slowest groups, or add consumers.'
      : 'Its group is running. Unless handlers need that long, look at its slowest groups.';
    yield finding(6, `${backlog}. The oldest has waited ${about(age)}.`, advice);
  }
}

function* waitingGroupFindings({ topic, name, oldest }: ReportedSubscription): Generator<Finding> {
  const advice = {
    paused: 'Resume the groups when you can. To list them: npx seriatim group waiting',
    postponed: 'Check why the handler postpones. To list the reasons: npx seriatim group waiting',
    blocked:
      'It waits for an emit, a dead letter, or its messages in another partition. To find it: npx seriatim subscription lag',
  };
  for (const state of ['paused', 'postponed', 'blocked'] as const) {
    const age = oldest?.[state] ?? 0;
    if (!isOld(age)) continue;
    const problem = `Subscription ${name} of ${topic} has a ${state} group whose message has waited ${about(age)}.`;
    yield finding(29, problem, `${advice[state]} ${topic} ${name}`);
  }
}

export const isOld = (milliseconds = 0): boolean => milliseconds > OLD_MESSAGE_MILLISECONDS;

const some = ({ isPartial }: ReportedSubscription, number: number, noun: string): string =>
  `${isPartial ? 'at least ' : ''}${count(number, noun)}`;

const has = (one: ReportedSubscription, number: number, noun: string): string =>
  `Subscription ${one.name} of ${one.topic} has ${some(one, number, noun)}`;

/** The largest cause comes first in `causes`. */
function causeText([largest, second]: readonly CauseFigures[]): string {
  if (largest === undefined) return '';
  return ` The ${second === undefined ? '' : 'most frequent '}cause is ${JSON.stringify(largest.text)}.`;
}
