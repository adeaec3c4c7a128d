/**
 * Types of subscriptions for users of the client. They have words where the protocol has numbers.
 */

import {
  type AlterSubscriptionRequest,
  type CreateSubscriptionRequest,
  type ExplainGroupResponse,
  type GroupLag,
  optionName,
  POISON_POLICIES,
  type PoisonPolicy,
  protoName,
  SUBSCRIPTION_SETTINGS,
  type SubscriptionInfo,
} from '@seriatim/protocol';
import {
  accepting,
  type Check,
  type Checks,
  choice,
  type Duration,
  duration,
  fields,
  flag,
  type InMilliseconds,
  list,
  nested,
  optional,
  withUnit,
} from '../contracts/arguments.ts';
import { nameText, rounded, uint32, uint64, word } from '../contracts/request-checks.ts';

/**
 * Where a subscription begins in every partition: at the first stored message, after the last one,
 * at an offset, or at the first message from a time on.
 */
export type SubscriptionStart =
  | 'earliest'
  | 'latest'
  | { readonly offset: number }
  | { readonly time: Date | number };

/** The state of a group in a subscription; see GroupState in the proto file. */
export type GroupState = (typeof GROUP_STATES)[number];

/** In the order of their numbers in the API. */
const GROUP_STATES = [
  'drained',
  'ready',
  'held',
  'delayed',
  'parked',
  'paused',
  'dead-lettering',
  'waiting-for-holder',
  'moving',
] as const;

/** A subscription to create. */
export interface NewSubscription {
  readonly topic: string;
  /** 1 to 128 of letters, digits, dot, underscore, hyphen. */
  readonly name: string;
  /**
   * Where the subscription begins. It reads a partition that you add later from its beginning.
   * @defaultValue earliest
   */
  readonly start?: SubscriptionStart | undefined;
  /**
   * Failures of a message after which the policy applies, 1 to 1,000. Without `retryFor` in the same
   * call, it turns that off.
   * @defaultValue 5
   */
  readonly maxDeliveries?: number | undefined;
  /**
   * The policy applies when a message has failed for this long, such as `'3d'`, and never with
   * `'forever'`. It replaces `maxDeliveries`, and spreads the back-off at random. 0 turns it off.
   * @defaultValue 1h, or off if you give `maxDeliveries`
   */
  readonly retryFor?: Duration | undefined;
  /**
   * `park` stops the group; `skip` writes a dead letter, and continues.
   * @defaultValue park
   */
  readonly poisonPolicy?: PoisonPolicy | undefined;
  /**
   * An existing topic other than `topic`. It is required with `skip`, and not allowed with `park`.
   * @defaultValue none
   */
  readonly deadLetterTopic?: string | undefined;
  /**
   * A lease ends after this time if the consumer neither extends nor settles it. 1s to 1h.
   * @defaultValue 30s
   */
  readonly lease?: Duration | undefined;
  /**
   * Retention keeps what this subscription has not settled. False is short for an `expireAfter`
   * that equals the topic's retention.
   * @defaultValue true
   */
  readonly retainUnread?: boolean | undefined;
  /**
   * Retention does not wait for unsettled messages that are older than this, even if their group is
   * parked. Those that it removes count as `lost`. It needs a unit, as in `'7d'`, and is at least
   * `'1s'`. With 0, retention waits for ever. Not with `steps` or `retainUnread: true`.
   * @defaultValue 0
   */
  readonly expireAfter?: string | 0 | undefined;
  /**
   * Back-off after the first failure. It doubles with each further one. 1ms to 1d.
   * @defaultValue 1s
   */
  readonly backoff?: Duration | undefined;
  /**
   * The longest back-off, 1ms to 1d. A longer first back-off raises the default.
   * @defaultValue 30s
   */
  readonly backoffMax?: Duration | undefined;
  /**
   * Handlers keep state, emit messages and set timers in one commit with the acknowledgement. It
   * implies `retainUnread`, and can't be changed.
   * @defaultValue false
   */
  readonly steps?: boolean | undefined;
  /**
   * With `steps`: up to 64 existing topics that handlers can emit to. Creating an existing
   * subscription adds them to its list, and removes none.
   * @defaultValue none
   */
  readonly emitsTo?: readonly string[] | undefined;
  /**
   * With `steps`: a handler gets its timer before each message that was stored at or after the due
   * time, also in a backlog. The timer's sequence can then be ahead of the next message's.
   * @defaultValue true with `steps`
   */
  readonly timersInOrder?: boolean | undefined;
}

/** Settings of a subscription to change. Only a reset changes its start. */
export type SubscriptionChanges = Omit<NewSubscription, 'topic' | 'name' | 'start' | 'steps'>;

/** An existing subscription. */
export interface Subscription {
  readonly topic: string;
  readonly name: string;
  readonly id: number;
  /** From 1; rises with each reset. */
  readonly generation: number;
  readonly start: SubscriptionStart;
  readonly maxDeliveries: number;
  readonly poisonPolicy: PoisonPolicy;
  /** Empty: none. */
  readonly deadLetterTopic: string;
  readonly leaseMilliseconds: number;
  readonly retainUnread: boolean;
  readonly backoffMilliseconds: number;
  readonly backoffMaxMilliseconds: number;
  /** True if the whole subscription is paused. */
  readonly paused: boolean;
  /** False while the subscription is being created, reset or deleted. */
  readonly ready: boolean;
  /** Only a subscription with steps has this field and `emitsTo`. */
  readonly steps?: boolean;
  readonly emitsTo?: readonly string[];
  /** Missing: false. */
  readonly timersInOrder?: boolean;
  /** Missing: off. `Number.MAX_SAFE_INTEGER`: for ever. */
  readonly retryForMilliseconds?: number;
  /** Only without `retainUnread`. Missing then stands for the topic's retention. */
  readonly expireAfterMilliseconds?: number;
}

/** A group that lags. */
export interface LaggingGroup extends Omit<GroupLag, 'state'> {
  readonly state: GroupState;
}

/** The state of a group, and what happens next. Times are in milliseconds since 1970, or 0. */
export interface GroupExplanation extends Omit<ExplainGroupResponse, 'state'> {
  readonly state: GroupState;
}

const PLACE = accepting<'earliest' | 'latest' | { readonly offset?: unknown; readonly time?: unknown }>(
  'earliest, latest, { offset } or { time }',
  (value) =>
    value === 'earliest' ||
    value === 'latest' ||
    (typeof value === 'object' && value !== null && ('offset' in value || 'time' in value)),
);
const position = uint64('INVALID_ARGUMENT');
const AT_OFFSET = nested<{ readonly offset: number }>({ offset: position });
const AT_TIME = nested<{ readonly time: number }>({
  time: (time, field) =>
    position(typeof time === 'object' && typeof time?.valueOf === 'function' ? time.valueOf() : time, field),
});

/** Checks and copies a start. A time may be a Date, or the like from a library. */
export const START: Check<SubscriptionStart> = (value, field) => {
  const start = PLACE(value, field);
  if (typeof start === 'string') return start;
  return 'offset' in start ? AT_OFFSET(start, field) : AT_TIME(start, field);
};

type Time = 'lease' | 'backoff' | 'backoffMax' | 'retryFor';
type Checked<Settings extends SubscriptionChanges> = Omit<InMilliseconds<Settings, Time>, 'expireAfter'> & {
  readonly expireAfter?: number | undefined;
};
/** A subscription to create, after its checks. */
export type CheckedSubscription = Checked<NewSubscription>;

const time = optional(duration(rounded(uint32('INVALID_SUBSCRIPTION'))));
const longTime = optional(duration(rounded(uint64('INVALID_SUBSCRIPTION'))));
const FOREVER = Number.MAX_SAFE_INTEGER;
const SETTINGS: Checks<Checked<SubscriptionChanges>> = {
  maxDeliveries: optional(uint32('INVALID_SUBSCRIPTION')),
  poisonPolicy: optional(word(choice(...POISON_POLICIES))),
  deadLetterTopic: optional(nameText),
  lease: time,
  retainUnread: optional(flag),
  expireAfter: optional(withUnit(rounded(uint64('INVALID_SUBSCRIPTION')))),
  backoff: time,
  backoffMax: time,
  emitsTo: optional(list(nameText)),
  timersInOrder: optional(flag),
  retryFor: (value, field) =>
    value === 'forever' || value === Number.POSITIVE_INFINITY ? FOREVER : longTime(value, field),
};
const CHANGES = fields(SETTINGS);

/** Checks and copies a subscription to create. */
export const NEW_SUBSCRIPTION: Check<CheckedSubscription> = fields<CheckedSubscription>({
  topic: nameText,
  name: nameText,
  start: optional(START),
  steps: optional(flag),
  ...SETTINGS,
});

/** The fields of a request that say where a subscription begins. */
export function startFields(
  start: SubscriptionStart,
): Pick<CreateSubscriptionRequest, 'start' | 'startOffset' | 'startTimeMs'> {
  if (start === 'earliest') return { start: 0, startOffset: 0, startTimeMs: 0 };
  if (start === 'latest') return { start: 1, startOffset: 0, startTimeMs: 0 };
  if ('offset' in start) return { start: 2, startOffset: start.offset, startTimeMs: 0 };
  return { start: 3, startOffset: 0, startTimeMs: Number(start.time) };
}

/** Makes the request that creates a subscription. 0 stands for the broker's default. */
export function createRequest(subscription: CheckedSubscription): CreateSubscriptionRequest {
  const { topic, name, start = 'earliest', poisonPolicy = 'park', deadLetterTopic = '' } = subscription;
  return {
    topic,
    name,
    ...startFields(start),
    maxDeliveries: subscription.maxDeliveries ?? 0,
    poisonPolicy: POISON_POLICIES.indexOf(poisonPolicy),
    deadLetterTopic,
    leaseMs: subscription.lease ?? 0,
    retainUnread: subscription.retainUnread ?? false,
    backoffMs: subscription.backoff ?? 0,
    backoffMaxMs: subscription.backoffMax ?? 0,
    steps: subscription.steps ?? false,
    emitsTo: [...(subscription.emitsTo ?? [])],
    timersInOrder: subscription.timersInOrder ?? false,
    ...(subscription.retryFor ? { retryForMs: subscription.retryFor } : {}),
    ...(subscription.expireAfter ? { expireAfterMs: subscription.expireAfter } : {}),
  };
}

/** Checks the changes, and makes their request. `null` stands for the default of a setting. */
export function alterRequest(
  place: Pick<NewSubscription, 'topic' | 'name'>,
  changes: SubscriptionChanges,
): Omit<AlterSubscriptionRequest, 'who' | 'why'> {
  const checked = CHANGES(changes, 'changes');
  const names = Object.keys(SUBSCRIPTION_SETTINGS);
  const changed = names.filter((name) => optionName(name) in checked).map(protoName);
  const defaults = names.filter((name) => Reflect.get(changes, optionName(name)) === null).map(protoName);
  const subscription = createRequest({ ...checked, ...place });
  return { subscription, changed, ...(defaults.length > 0 && { defaults }) };
}

/** Turns the broker's answer into a {@link Subscription}. */
export function subscriptionOf(info: SubscriptionInfo): Subscription {
  const { topic, name, id, generation, maxDeliveries, deadLetterTopic, retainUnread, paused, ready } = info;
  return {
    topic,
    name,
    id,
    generation,
    start: startOf(info),
    maxDeliveries,
    poisonPolicy: POISON_POLICIES[info.poisonPolicy] ?? 'park',
    deadLetterTopic,
    leaseMilliseconds: info.leaseMs,
    retainUnread,
    backoffMilliseconds: info.backoffMs,
    backoffMaxMilliseconds: info.backoffMaxMs,
    paused,
    ready,
    ...(info.steps ? { steps: true, emitsTo: info.emitsTo ?? [] } : {}),
    ...(info.timersInOrder ? { timersInOrder: true } : {}),
    ...(info.retryForMs ? { retryForMilliseconds: info.retryForMs } : {}),
    ...(info.expireAfterMs ? { expireAfterMilliseconds: info.expireAfterMs } : {}),
  };
}

/** Gives the word for a state. A state that this version does not know becomes `ready`. */
export function stateName(state: number): GroupState {
  return GROUP_STATES[state] ?? 'ready';
}

function startOf({ start, startOffset, startTimeMs }: SubscriptionInfo): SubscriptionStart {
  switch (start) {
    case 1:
      return 'latest';
    case 2:
      return { offset: startOffset };
    case 3:
      return { time: startTimeMs };
    default:
      return 'earliest';
  }
}
