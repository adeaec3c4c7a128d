/** The calls that create a subscription, and the rule for each of its settings. */
import {
  type CreateSubscriptionRequest,
  EMIT_TOPICS_MAX,
  optionName,
  POISON_POLICY_PARK,
  POISON_POLICY_SKIP,
  RefusalError,
  SUBSCRIPTION_SETTINGS,
  type SubscriptionInfo,
  type SubscriptionSetting,
} from '@seriatim/protocol';
import type { Caller } from '../../../access/caller.ts';
import { SQS_SUBSCRIPTION, type SubscriptionView } from '../../../contracts/subscription.ts';
import { subscriptionAdmin } from '../../call-table.ts';
import type { ApiContext, Handlers } from '../../context.ts';
import { readyTopic, requireTopic } from '../../look-up.ts';
import { catchUpAll } from '../catch-up-all.ts';
import { removedBeforeStart } from '../removed-before-start.ts';
import {
  changesOf,
  checkExpiry,
  settingsOf,
  subscriptionInfo,
  valuesOf,
  withDefaults,
  withExpiryPair,
  withImplied,
  withSafeDefaults,
} from '../subscription-requests.ts';
import {
  always,
  compareSettings,
  type Difference,
  hintOf,
  isHigher,
  isLooser,
  namedFields,
  optionFor,
  type Rules,
} from './comparison.ts';
import { type Declared, declare } from './declare.ts';

type Values = Required<Pick<SubscriptionInfo, SubscriptionSetting>>;

interface Found extends Values {
  /** The least time of retries without `retryFor`, once `maxDeliveries` is raised. */
  readonly attemptsMs: number;
}

const NAMES = Object.keys(SUBSCRIPTION_SETTINGS) as SubscriptionSetting[];
/** These can be named, but never change. The meta command compares them. */
const FIXED = ['steps', 'start', 'startOffset', 'startTimeMs'] as const;
type Field = SubscriptionSetting | (typeof FIXED)[number];

/** A parked group only waits. With `skip`, fewer attempts leave out messages that could succeed. */
const skips = ({ poisonPolicy }: Values): boolean => poisonPolicy === POISON_POLICY_SKIP;
const isOn = (wanted: boolean): boolean => wanted;

const RULES: Rules<Values, Found> = {
  maxDeliveries: { isSafer: isHigher, isRisk: skips },
  // It replaces `maxDeliveries`, so turning it on or off can end the retries earlier.
  retryForMs: {
    isSafer: (wanted, found, { attemptsMs }) =>
      wanted === 0 ? attemptsMs > found : wanted >= (found || attemptsMs),
    isRisk: skips,
  },
  poisonPolicy: { isSafer: (wanted) => wanted === POISON_POLICY_PARK, isRisk: always },
  retainUnread: { isSafer: isOn, isRisk: always },
  expireAfterMs: { isSafer: isLooser, isRisk: always },
  timersInOrder: { isSafer: isOn, isRisk: always },
  // The wanted list includes the found one.
  emitsTo: { isSafer: always },
  leaseMs: { isSafer: isHigher },
  deadLetterTopic: {},
  backoffMs: {},
  backoffMaxMs: {},
};

export const SUBSCRIPTION_DECLARATION_HANDLERS: Handlers<'DeclareSubscription' | 'CreateSubscription'> = {
  async DeclareSubscription(context, declaration, deadline, caller) {
    const { subscription: given, named, ensure, firstOnly } = declaration;
    const { state, subscriptions } = context;
    if (given === null) throw new RefusalError('INVALID_REQUEST', 'subscription is missing');
    const fields = namedFields<Field>([...NAMES, ...FIXED], given, named);
    const request = withSafeDefaults(given, fields);
    const require = (asked: Partial<CreateSubscriptionRequest>, task: string): void => {
      for (const need of subscriptionAdmin(asked)) caller.require('DeclareSubscription', need, task);
    };
    const declared: Declared<SubscriptionView, SubscriptionSetting> = {
      what: whatOf(request),
      existsCode: 'SUBSCRIPTION_EXISTS',
      growing: 'emitsTo',
      // Without a target, each step that emits there would fail.
      createGrows: true,
      find: () => subscriptions.find(readyTopic(state, request.topic).id, request.name, deadline),
      async create() {
        if (firstOnly) refuseSuccessor(context, request);
        require(request, 'create the subscription');
        return create(context, request, deadline);
      },
      compare(found) {
        if (fields.includes('steps')) refuseOtherSteps(request, found);
        return compare(context, request, fields, subscriptionInfo(state, found));
      },
      async raise(found, differences) {
        const names = differences.map(({ name }) => name);
        const emitsTo = names.includes('emitsTo') ? (request.emitsTo ?? []) : [];
        require({ topic: request.topic, emitsTo }, `raise ${names.map(optionName).join(', ')}`);
        return raise(context, found, request, names, caller, deadline);
      },
    };
    const { found, report } = await declare(context, declared, ensure, deadline);
    const removedMessages = report.created ? await removedBeforeStart(context, found, deadline) : 0;
    return { subscription: subscriptionInfo(state, found), report: { ...report, removedMessages } };
  },

  /** Clients of 0.2.0 call this. They expect a hint for each difference, and no refusal. */
  async CreateSubscription(context, given, deadline, caller) {
    const { state } = context;
    const fields = namedFields(NAMES, given, []);
    // This call can't name a false, and an SQS queue must give up its messages at its retention.
    const request = withSafeDefaults(
      given,
      given.name === SQS_SUBSCRIPTION ? [...fields, 'retainUnread'] : fields,
    );
    const found = await create(context, request, deadline);
    const present = subscriptionInfo(state, found).emitsTo ?? [];
    const { size } = new Set([...present, ...(request.emitsTo ?? [])]);
    const grows = size > present.length && size <= EMIT_TOPICS_MAX;
    if (grows) await raise(context, found, request, ['emitsTo'], caller, deadline);
    const subscription = subscriptionInfo(state, (grows && state.subscriptionById(found.id)) || found);
    const differences = compare(context, request, fields, subscription);
    const hints = [hintOf(whatOf(request), differences), targetsHint(request, subscription)];
    return { subscription, hint: hints.filter((hint) => hint !== '').join('\n') };
  },
};

const whatOf = ({ topic, name }: CreateSubscriptionRequest): string => `subscription ${topic} ${name}`;

function create(
  { state, subscriptions }: ApiContext,
  request: CreateSubscriptionRequest,
  deadline: number,
): Promise<SubscriptionView> {
  const topic = readyTopic(state, request.topic);
  return subscriptions.create(topic.id, request.name, settingsOf(state, topic, request), deadline);
}

/** Further targets are no difference, because several programs may add theirs. */
function compare(
  { state }: ApiContext,
  request: CreateSubscriptionRequest,
  fields: readonly Field[],
  subscription: SubscriptionInfo,
): Difference<SubscriptionSetting>[] {
  const { steps = false, emitsTo = [], timersInOrder = false, retryForMs = 0 } = subscription;
  checkExpiry(state, { ...request, steps });
  const retentionMs = state.topic(request.topic)?.retentionMs ?? 0;
  const filled = withDefaults({ timersInOrder: false, retryForMs: 0, ...request, steps });
  const all = {
    ...filled,
    emitsTo: [...new Set([...emitsTo, ...(request.emitsTo ?? [])])],
    expireAfterMs: expiryAge(filled, retentionMs),
  };
  // One difference says all about the pair.
  const isSwitch = filled.retainUnread || (subscription.retainUnread && !request.expireAfterMs);
  const names = withImplied(fields).filter((name) => name !== (isSwitch ? 'expireAfterMs' : 'retainUnread'));
  const wanted = Object.fromEntries(names.map((name) => [name, all[name]]));
  const byAttempts = names.includes('maxDeliveries') && !all.retryForMs;
  // The request's range is checked only when it is raised.
  const attempts = byAttempts ? Math.min(all.maxDeliveries, SUBSCRIPTION_SETTINGS.maxDeliveries.max) : 0;
  const maxDeliveries = Math.max(subscription.maxDeliveries, attempts);
  const found: Found = {
    ...subscription,
    emitsTo,
    timersInOrder,
    retryForMs,
    expireAfterMs: expiryAge(subscription, retentionMs),
    attemptsMs: sumOfBackoffs({ ...subscription, maxDeliveries }),
  };
  const differences = compareSettings<SubscriptionSetting, Found>(
    SUBSCRIPTION_SETTINGS,
    RULES,
    wanted,
    found,
  );
  if (!all.retryForMs) return differences;
  // `--max-deliveries` alone would turn the retries by time off.
  const retryFor = optionFor(SUBSCRIPTION_SETTINGS.retryForMs, all.retryForMs);
  return differences.map((one) =>
    one.name === 'maxDeliveries' ? { ...one, options: [...one.options, retryFor] } : one,
  );
}

/** The `expireAfter` that has the same effect as the pair. 0: retention waits for ever. */
const expiryAge = (
  { retainUnread, expireAfterMs }: CreateSubscriptionRequest,
  retentionMs: number,
): number => (retainUnread ? 0 : expireAfterMs || retentionMs);

function refuseSuccessor({ state }: ApiContext, { topic, name }: CreateSubscriptionRequest): void {
  const found = state.topic(topic);
  if (!found?.hadSteps || state.subscription(found.id, name) !== undefined) return;
  const message = `topic "${topic}" has no subscription "${name}", and one with steps was deleted from it`;
  throw new RefusalError('UNKNOWN_SUBSCRIPTION', message);
}

function refuseOtherSteps({ steps = false }: CreateSubscriptionRequest, found: SubscriptionView): void {
  if (steps === Boolean(found.steps)) return;
  const message = `subscription "${found.name}" exists ${steps ? 'without' : 'with'} steps, which can't be changed; choose another name`;
  throw new RefusalError('SUBSCRIPTION_EXISTS', message);
}

/** Gives `found` the request's values of these settings. False: it has changed meanwhile. */
async function raise(
  context: ApiContext,
  found: SubscriptionView,
  request: CreateSubscriptionRequest,
  names: readonly SubscriptionSetting[],
  { identity }: Caller,
  deadline: number,
): Promise<boolean> {
  const { state, subscriptions } = context;
  const topic = requireTopic(state, request.topic);
  const values = valuesOf(request, withExpiryPair(names));
  const { emitsTo: moreTargets, ...settings } = changesOf(state, topic, found, values);
  const addsTargets = names.includes('emitsTo');
  const isOnlyTargets = addsTargets && names.length === 1;
  const why = isOnlyTargets
    ? 'a declaration has added topics to emitsTo'
    : 'a program has ensured its settings';
  const changes = { settings, ...(addsTargets && moreTargets && { moreTargets }) };
  const isRaised = await subscriptions.raise(found, changes, { who: identity.name, why }, deadline);
  // Each partition's leader checks the emits of steps.
  if (addsTargets) await catchUpAll(context, deadline);
  return isRaised;
}

/** The least time for which a subscription without `retryFor` retries a message. */
function sumOfBackoffs({ maxDeliveries, backoffMs, backoffMaxMs }: SubscriptionInfo): number {
  let sum = 0;
  for (let pause = 0; pause < maxDeliveries - 1; pause++)
    sum += Math.min(backoffMaxMs, backoffMs * 2 ** pause);
  return sum;
}

/** Names the targets that the request lacks. The other hint removes none, to break no program. */
function targetsHint(request: CreateSubscriptionRequest, { emitsTo = [] }: SubscriptionInfo): string {
  const targets = [...new Set(request.emitsTo)];
  const others = emitsTo.filter((target) => !targets.includes(target));
  if (targets.length === 0 || others.length === 0) return '';
  const command = `npx seriatim subscription alter ${request.topic} ${request.name} --emits-to ${targets.join(',')}`;
  return `${whatOf(request)} can also emit to ${others.join(', ')}. If no running program needs that: ${command}`;
}
