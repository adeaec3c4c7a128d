/**
 * Checks a subscription's settings. The node that takes the request and the meta state machine
 * share these checks, so that both give the same answer.
 */
import {
  EMIT_TOPICS_MAX,
  POISON_POLICY_PARK,
  POISON_POLICY_SKIP,
  RefusalError,
  SUBSCRIPTION_SETTINGS,
  SUBSCRIPTION_START_OFFSET,
  SUBSCRIPTION_START_TIME,
  TOPIC_NAME,
} from '@seriatim/protocol';
import { type Actor, RETRY_FOREVER, type StartPosition, type SubscriptionSettings } from './subscription.ts';

/** Most bytes of each field of an {@link Actor}. */
export const ACTOR_BYTES_MAX = 256;

/**
 * Says what is wrong with a name and settings; null if nothing is. Does not check whether topics
 * exist.
 */
export function subscriptionFault(name: string, settings: SubscriptionSettings): string | null {
  if (!TOPIC_NAME.test(name)) {
    return `name ${JSON.stringify(name.slice(0, 300))}; allowed are 1 to 128 of the characters A-Z a-z 0-9 . _ -`;
  }
  const { maxDeliveries, leaseMilliseconds, backoffMilliseconds, backoffMaxMilliseconds } = settings;
  const { maxDeliveries: deliveries, leaseMs, backoffMs, backoffMaxMs } = SUBSCRIPTION_SETTINGS;
  const longest = { min: backoffMilliseconds, max: backoffMaxMs.max };
  return (
    startFault(settings.start) ??
    settingFault('maximum of deliveries', maxDeliveries, deliveries) ??
    settingFault('lease in milliseconds', leaseMilliseconds, leaseMs) ??
    settingFault('back-off in milliseconds', backoffMilliseconds, backoffMs) ??
    settingFault('longest back-off in milliseconds', backoffMaxMilliseconds, longest) ??
    rangeFault('time of retries in milliseconds', settings.retryForMilliseconds ?? 0, 0, RETRY_FOREVER) ??
    rangeFault('number of topics to emit to', settings.emitsTo?.length ?? 0, 0, EMIT_TOPICS_MAX) ??
    expiryFault(settings) ??
    policyFault(settings)
  );
}

/** Says what is wrong with a start position; null if nothing is. */
export function startFault({ kind, offset, time }: StartPosition): string | null {
  return (
    rangeFault('kind of start', kind, 0, SUBSCRIPTION_START_TIME) ??
    rangeFault('start offset', offset, 0, kind === SUBSCRIPTION_START_OFFSET ? Number.MAX_SAFE_INTEGER : 0) ??
    rangeFault('start time', time, 0, kind === SUBSCRIPTION_START_TIME ? Number.MAX_SAFE_INTEGER : 0)
  );
}

/** Reads who asks for an action and why. Throws INVALID_REQUEST if one of them is too long. */
export function actorOf({ who, why }: Actor): Actor {
  const bytes = Math.max(Buffer.byteLength(who), Buffer.byteLength(why));
  if (bytes <= ACTOR_BYTES_MAX) return { who, why };
  throw new RefusalError('INVALID_REQUEST', `who or why has ${bytes} bytes; allowed are ${ACTOR_BYTES_MAX}`);
}

/** Says what is wrong with the age at which a subscription gives up messages; null if nothing is. */
export function expiryFault({
  expireAfterMilliseconds: age,
  retainUnread,
  steps,
}: Pick<SubscriptionSettings, 'expireAfterMilliseconds' | 'retainUnread' | 'steps'>): string | null {
  if (!age) return null;
  if (steps)
    return "a subscription with steps needs all messages for its states, so it can't have expire_after";
  if (retainUnread) return 'expire_after contradicts retain_unread, which waits for ever; give one of them';
  return settingFault('expiry in milliseconds', age, SUBSCRIPTION_SETTINGS.expireAfterMs);
}

function policyFault({ poisonPolicy, deadLetterTopic }: SubscriptionSettings): string | null {
  const fault = rangeFault('poison policy', poisonPolicy, POISON_POLICY_PARK, POISON_POLICY_SKIP);
  if (fault !== null) return fault;
  if (deadLetterTopic !== null && !Number.isSafeInteger(deadLetterTopic))
    return 'the dead-letter topic is not an id';
  if (poisonPolicy === POISON_POLICY_SKIP && deadLetterTopic === null) {
    return 'the policy to skip needs a dead-letter topic';
  }
  if (poisonPolicy === POISON_POLICY_PARK && deadLetterTopic !== null) {
    return 'only the policy to skip takes a dead-letter topic';
  }
  return null;
}

const settingFault = (
  what: string,
  value: number,
  { min, max }: { readonly min: number; readonly max: number },
) => rangeFault(what, value, min, max);

function rangeFault(what: string, value: number, min: number, max: number): string | null {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return null;
  return `${what} is ${value}; allowed are whole numbers from ${min} to ${max}`;
}
