/**
 * Converts requests about subscriptions to the types of the other folders, and definitions to those
 * of the API.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  type AlterSubscriptionRequest,
  type CreateSubscriptionRequest,
  DEFAULT_RETRY_FOR_MILLISECONDS,
  encodeGroupField,
  encodeMessage,
  GROUP_RESOLUTION_DISCARD,
  GROUP_RESOLUTION_REPLACE,
  GROUP_RESOLUTION_RETRY,
  GROUP_RESOLUTION_SKIP,
  type Message,
  type MessageContent,
  MessageWalker,
  messageSize,
  POISON_POLICY_PARK,
  POISON_POLICY_SKIP,
  type ProduceLimits,
  RefusalError,
  type ResolveGroupRequest,
  STATE_CHOICE_CLEAR,
  STATE_CHOICE_KEEP,
  SUBSCRIPTION_SETTINGS,
  SUBSCRIPTION_START_OFFSET,
  SUBSCRIPTION_START_TIME,
  type SubscriptionInfo,
  type SubscriptionSetting,
  subscriptionSettingNamed,
  WireWriter,
  writeOrderedProduceRequest,
  writeProduceRequest,
} from '@seriatim/protocol';
import type { MetaView, TopicId, TopicView } from '../../contracts/cluster.ts';
import type {
  Resolution,
  StartPosition,
  SubscriptionChanges,
  SubscriptionSettings,
  SubscriptionView,
} from '../../contracts/subscription.ts';
import { actorOf, expiryFault, startFault } from '../../contracts/subscription-check.ts';
import { EXPIRY_LEVEL } from '../../meta/levels.ts';
import type { MetaState } from '../../meta/state.ts';
import { AbsentError, requireTopic } from '../look-up.ts';

/** Finds a subscription, or refuses it with UNKNOWN_TOPIC or UNKNOWN_SUBSCRIPTION. */
export function requireSubscription(
  state: MetaState,
  topicName: string,
  name: string,
): { readonly topic: TopicView; readonly subscription: SubscriptionView } {
  const topic = requireTopic(state, topicName);
  const subscription = state.subscription(topic.id, name);
  if (subscription !== undefined) return { topic, subscription };
  const shown = JSON.stringify(name.slice(0, 300));
  throw new AbsentError('UNKNOWN_SUBSCRIPTION', `topic "${topic.name}" has no subscription ${shown}`);
}

/**
 * Reads the start position of a request. Throws INVALID_SUBSCRIPTION if its kind is unknown, or if
 * a field is set that does not belong to the kind.
 */
export function startOf(request: {
  readonly start: number;
  readonly startOffset: number;
  readonly startTimeMs: number;
}): StartPosition {
  const { start, startOffset, startTimeMs } = request;
  if (startOffset !== 0 && start !== SUBSCRIPTION_START_OFFSET) {
    throw invalid(`start_offset is ${startOffset}, but the start is not an offset`);
  }
  if (startTimeMs !== 0 && start !== SUBSCRIPTION_START_TIME) {
    throw invalid(`start_time_ms is ${startTimeMs}, but the start is not a time`);
  }
  const position = { kind: start, offset: startOffset, time: startTimeMs };
  const fault = startFault(position);
  if (fault !== null) throw invalid(fault);
  return position;
}

/** Settings with defaults filled in. Their ranges are checked when the subscription is created. */
export function settingsOf(
  state: MetaView,
  topic: TopicView,
  request: CreateSubscriptionRequest,
): SubscriptionSettings {
  checkExpiry(state, request);
  const { maxDeliveries, leaseMs, retainUnread, backoffMs, backoffMaxMs } = withDefaults(request);
  return {
    start: startOf(request),
    maxDeliveries,
    poisonPolicy: request.poisonPolicy,
    deadLetterTopic: deadLetterTopic(state, topic, request),
    leaseMilliseconds: leaseMs,
    retainUnread,
    ...(request.expireAfterMs && { expireAfterMilliseconds: request.expireAfterMs }),
    backoffMilliseconds: backoffMs,
    backoffMaxMilliseconds: backoffMaxMs,
    ...(request.retryForMs && { retryForMilliseconds: request.retryForMs }),
    ...stepSettings(state, request),
  };
}

/** Throws INVALID_SUBSCRIPTION or UNSUPPORTED if the request can't have its `expireAfterMs`. */
export function checkExpiry(
  { featureLevel }: MetaView,
  { expireAfterMs = 0, retainUnread, steps = false }: CreateSubscriptionRequest,
): void {
  const fault = expiryFault({ expireAfterMilliseconds: expireAfterMs, retainUnread, steps });
  if (fault !== null) throw invalid(fault);
  if (expireAfterMs === 0 || featureLevel >= EXPIRY_LEVEL) return;
  const message = `expire_after needs feature level ${EXPIRY_LEVEL}; finish the upgrade first: npx seriatim cluster upgrade --finish`;
  throw new RefusalError('UNSUPPORTED', message);
}

/**
 * Gives a new subscription the safe value of each setting whose 0 or false is not `named`. Throws
 * INVALID_SUBSCRIPTION if the named values both keep and give up messages.
 */
export function withSafeDefaults(
  request: CreateSubscriptionRequest,
  named: readonly string[],
): CreateSubscriptionRequest {
  const lacks = (...names: string[]): boolean => !names.some((name) => named.includes(name));
  if (!lacks('retainUnread') && !lacks('expireAfterMs') && !request.retainUnread && !request.expireAfterMs)
    throw invalid('expire_after 0 keeps unsettled messages, and retain_unread false does not; name only one');
  return {
    ...request,
    ...(lacks('retainUnread') && { retainUnread: !request.expireAfterMs }),
    ...(lacks('maxDeliveries', 'retryForMs') && { retryForMs: DEFAULT_RETRY_FOR_MILLISECONDS }),
    ...(lacks('timersInOrder') && request.steps && { timersInOrder: true }),
  };
}

/** These two say together when a subscription gives up a message. */
const EXPIRY_PAIR = ['retainUnread', 'expireAfterMs'] as const;

/** Adds the other one of `retainUnread` and `expireAfterMs`, if `names` has one of them. */
export const withExpiryPair = <Name extends string>(
  names: readonly (Name | SubscriptionSetting)[],
): readonly (Name | SubscriptionSetting)[] =>
  EXPIRY_PAIR.some((name) => names.includes(name)) ? [...names, ...EXPIRY_PAIR] : names;

/** Adds the settings on which a named one depends. `maxDeliveries` counts only without `retryForMs`. */
export const withImplied = <Name extends string>(
  named: readonly (Name | SubscriptionSetting)[],
): readonly (Name | SubscriptionSetting)[] =>
  withExpiryPair<Name>(named.includes('maxDeliveries') ? [...named, 'retryForMs'] : named);

/** The request with defaults in place of 0. */
export function withDefaults(request: CreateSubscriptionRequest): CreateSubscriptionRequest {
  const { maxDeliveries, leaseMs, backoffMs, backoffMaxMs } = SUBSCRIPTION_SETTINGS;
  const backoff = request.backoffMs || backoffMs.default;
  return {
    ...request,
    maxDeliveries: request.maxDeliveries || maxDeliveries.default,
    leaseMs: request.leaseMs || leaseMs.default,
    retainUnread: request.retainUnread || request.steps === true,
    backoffMs: backoff,
    // A back-off above the default maximum is also its own maximum.
    backoffMaxMs: request.backoffMaxMs || Math.max(backoff, backoffMaxMs.default),
  };
}

/** Unused fields are left out, so that commands and images keep their released form. */
function stepSettings(
  state: MetaView,
  { steps, emitsTo = [], timersInOrder }: CreateSubscriptionRequest,
): Pick<SubscriptionSettings, 'steps' | 'emitsTo' | 'timersInOrder'> {
  if (steps) {
    const targets = [...new Set(emitsTo)].map((name) => target(state, 'emits_to', name));
    return { steps, emitsTo: targets, ...(timersInOrder && { timersInOrder }) };
  }
  if (emitsTo.length > 0) throw invalid('emits_to needs a subscription that was created with steps');
  if (timersInOrder) throw invalid('timers_in_order needs a subscription that was created with steps');
  return {};
}

/** Reads what a rewind or a reset does to the state. A subscription with steps has no default. */
export function stateChoiceOf(
  { name, steps }: SubscriptionView,
  { state, dryRun }: { readonly state?: number | undefined; readonly dryRun?: boolean },
): Pick<StartPosition, 'clearsState'> {
  if (!steps || dryRun || state === STATE_CHOICE_KEEP) return {};
  if (state === STATE_CHOICE_CLEAR) return { clearsState: true };
  const message = `subscription "${name}" has steps: set the option "state" to keep or clear. Messages that are handled again also emit again`;
  throw new RefusalError('INVALID_REQUEST', message);
}

/** Values of some settings, as the API has them. */
type SettingValues = Partial<Pick<CreateSubscriptionRequest, SubscriptionSetting>>;

/** A request that names no setting. */
const NO_SETTINGS: Required<SettingValues> = {
  maxDeliveries: 0,
  poisonPolicy: POISON_POLICY_PARK,
  deadLetterTopic: '',
  leaseMs: 0,
  retainUnread: false,
  expireAfterMs: 0,
  backoffMs: 0,
  backoffMaxMs: 0,
  retryForMs: 0,
  emitsTo: [],
  timersInOrder: false,
};

export const valuesOf = (request: SettingValues, names: readonly SubscriptionSetting[]): SettingValues =>
  Object.fromEntries(names.map((name) => [name, request[name] ?? NO_SETTINGS[name]]));

/** What an alter sets: the values that a new subscription would get from the same named settings. */
export function alteredValues(
  found: SubscriptionInfo,
  { subscription, changed, defaults = [] }: AlterSubscriptionRequest,
): SettingValues {
  const named = changed.map(subscriptionSettingNamed);
  const unnamed = defaults.map(subscriptionSettingNamed);
  const fresh = withSafeDefaults({ ...found, ...NO_SETTINGS, ...valuesOf(subscription ?? {}, named) }, named);
  return valuesOf(fresh, [...withImplied(named), ...withExpiryPair(unnamed)]);
}

/** The stored settings that `values` change, with their new values. */
export function changesOf(
  state: MetaView,
  topic: TopicView,
  subscription: SubscriptionView,
  values: SettingValues,
): SubscriptionChanges {
  const request = { ...subscriptionInfo(state, subscription), ...values };
  // Nothing goes to a dead-letter topic when groups are parked.
  if (request.poisonPolicy === POISON_POLICY_PARK && values.deadLetterTopic === undefined) {
    request.deadLetterTopic = '';
  }
  const { start: _, ...settings } = settingsOf(state, topic, request);
  if (request.steps && !request.retainUnread)
    throw invalid('a subscription with steps always retains unread messages');
  const isChanged = ([name, value]: [string, unknown]): boolean =>
    !isDeepStrictEqual(subscription[name as keyof SubscriptionChanges], value);
  const turnedOff = {
    ...(subscription.timersInOrder && { timersInOrder: false }),
    ...(subscription.retryForMilliseconds && { retryForMilliseconds: 0 }),
    ...(subscription.expireAfterMilliseconds && { expireAfterMilliseconds: 0 }),
  };
  const changes = Object.fromEntries(Object.entries({ ...turnedOff, ...settings }).filter(isChanged));
  const movesExpiry = 'retainUnread' in changes || 'expireAfterMilliseconds' in changes;
  if (!movesExpiry || state.featureLevel < EXPIRY_LEVEL) return changes;
  // With half of the pair, a change at the same moment could leave an expiry that nobody wanted.
  const { retainUnread, expireAfterMilliseconds = 0 } = settings;
  return { ...changes, retainUnread, expireAfterMilliseconds };
}

function deadLetterTopic(
  state: MetaView,
  topic: TopicView,
  { poisonPolicy, deadLetterTopic: name }: CreateSubscriptionRequest,
): TopicId | null {
  if (name === '' && poisonPolicy === POISON_POLICY_SKIP) {
    throw invalid('the policy SKIP needs a dead_letter_topic');
  }
  if (name === '') return null;
  const id = target(state, 'dead_letter_topic', name);
  if (id === topic.id)
    throw invalid(`dead_letter_topic is "${name}", the topic itself; it must be another one`);
  return id;
}

function target(state: MetaView, field: string, name: string): TopicId {
  const found = state.topic(name);
  if (found !== undefined) return found.id;
  throw new AbsentError(
    'INVALID_SUBSCRIPTION',
    `${field} ${JSON.stringify(name.slice(0, 300))} does not exist`,
  );
}

/** A subscription as clients see it. */
export function subscriptionInfo(state: MetaView, subscription: SubscriptionView): SubscriptionInfo {
  const { start, deadLetterTopic: deadLetters } = subscription;
  return {
    topic: state.topicById(subscription.topic)?.name ?? '',
    name: subscription.name,
    id: subscription.id,
    generation: subscription.generation,
    start: start.kind,
    startOffset: start.offset,
    startTimeMs: start.time,
    maxDeliveries: subscription.maxDeliveries,
    poisonPolicy: subscription.poisonPolicy,
    deadLetterTopic: deadLetters === null ? '' : (state.topicById(deadLetters)?.name ?? ''),
    leaseMs: subscription.leaseMilliseconds,
    retainUnread: subscription.retainUnread,
    backoffMs: subscription.backoffMilliseconds,
    backoffMaxMs: subscription.backoffMaxMilliseconds,
    paused: subscription.paused,
    ready: subscription.ready,
    steps: subscription.steps ?? false,
    emitsTo: subscription.emitsTo?.flatMap((id) => state.topicById(id)?.name ?? []) ?? [],
    timersInOrder: subscription.timersInOrder ?? false,
    retryForMs: subscription.retryForMilliseconds ?? 0,
    expireAfterMs: subscription.expireAfterMilliseconds ?? 0,
  };
}

/** The largest int64 that JavaScript has. The decoder rounds larger ones up to 2^63. */
export const TIMESTAMP_MAX: number = 2 ** 63 - 1_024;

/** Reads how a request wants to resolve a group. Throws as {@link replacementBytes} does. */
export function resolutionOf(
  limits: ProduceLimits,
  request: Omit<ResolveGroupRequest, 'headSequence'>,
): Resolution {
  const { resolution } = request;
  const common = actorOf(request);
  if (resolution !== GROUP_RESOLUTION_REPLACE && request.replacement !== null) {
    throw new RefusalError('INVALID_REQUEST', 'only REPLACE takes a replacement');
  }
  switch (resolution) {
    case GROUP_RESOLUTION_RETRY:
      return { ...common, type: 'retry' };
    case GROUP_RESOLUTION_SKIP:
      return { ...common, type: 'skip' };
    case GROUP_RESOLUTION_DISCARD:
      return { ...common, type: 'discard' };
    case GROUP_RESOLUTION_REPLACE: {
      const replacement = replacementBytes(limits, request.group, request.replacement);
      return { ...common, type: 'replace', replacement };
    }
    default:
      throw new RefusalError(
        'INVALID_REQUEST',
        `resolution is ${resolution}; known are 1 (retry), 2 (skip), 3 (replace), 4 (discard)`,
      );
  }
}

/**
 * Encodes a replacement as it will be delivered, and checks it like a produced message. Throws
 * INVALID_MESSAGE, INVALID_GROUP or MESSAGE_TOO_LARGE.
 */
function replacementBytes(limits: ProduceLimits, group: string, replacement: Message | null): Uint8Array {
  if (replacement === null) throw new RefusalError('INVALID_REQUEST', 'REPLACE needs a replacement');
  const given = replacement.messageGroup;
  if (given !== '' && given !== group) {
    const message = `the replacement has group ${JSON.stringify(given.slice(0, 300))}; it must have the group that is resolved, or none`;
    throw new RefusalError('INVALID_GROUP', message);
  }
  const content: MessageContent = {
    key: replacement.key.length === 0 ? undefined : replacement.key,
    value: replacement.value,
    producerTimestamp: Math.min(replacement.producerTimestampMs, TIMESTAMP_MAX),
    headers: replacement.headers,
  };
  const groupField = group === '' ? Buffer.alloc(0) : encodeGroupField(group);
  const size = messageSize(content, groupField.length);
  const writer = new WireWriter(size + 64);
  encodeMessage(writer, content, groupField, size);
  const message = Buffer.from(writer.take().subarray(writer.length - size));
  // The walker only checks requests, so put the message into a request of its own.
  if (group !== '') {
    writeOrderedProduceRequest(writer, { topic: 't' });
    new MessageWalker(limits).orderedProduce(writer.take());
  } else {
    writeProduceRequest(writer, { topic: 't' });
    new MessageWalker(limits).produce(writer.take());
  }
  return message;
}

function invalid(message: string): RefusalError {
  return new RefusalError('INVALID_SUBSCRIPTION', message);
}
