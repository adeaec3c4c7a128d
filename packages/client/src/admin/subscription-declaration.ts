import { SUBSCRIPTION_SETTINGS } from '@seriatim/protocol';
import { type CallOptions, type ClusterConnection, timeoutIn } from '../connection/cluster-connection.ts';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import type { ClusterAdmin } from './cluster-admin.ts';
import type { Declared } from './ensure.ts';
import { type Direction, higher, including, safeIf, turnedOn, unchanged } from './safe-direction.ts';
import type { SubscriptionCalls } from './subscription-calls.ts';
import {
  NEW_SUBSCRIPTION,
  type NewSubscription,
  type Subscription,
  type SubscriptionChanges,
} from './subscription-info.ts';

/** @inline */
export type SubscriptionDeclaration = NewSubscription;

const RETRY_FOR_LEVEL = 10;
/** The pause between two looks at a subscription that is being created, reset or deleted. */
const READY_POLL_MILLISECONDS = 100;
const WHY = 'a program has ensured its settings';

const DIRECTIONS: Record<string, Direction<Subscription>> = {
  maxDeliveries: higher(SUBSCRIPTION_SETTINGS.maxDeliveries.default),
  // It replaces `maxDeliveries`, so turning it on can end the retries earlier.
  retryForMilliseconds: safeIf<number, Subscription>(
    0,
    (wanted, found, all) => wanted >= (found || sumOfBackoffs(all)),
  ),
  leaseMilliseconds: higher(SUBSCRIPTION_SETTINGS.leaseMs.default),
  retainUnread: turnedOn,
  timersInOrder: turnedOn,
  emitsTo: including,
  backoffMilliseconds: unchanged(SUBSCRIPTION_SETTINGS.backoffMs.default),
  backoffMaxMilliseconds: unchanged(SUBSCRIPTION_SETTINGS.backoffMaxMs.default),
  poisonPolicy: unchanged('park'),
  deadLetterTopic: unchanged(''),
};

/** Checks and copies the argument of `subscriptions.ensure`. */
export function declaredSubscription(
  cluster: ClusterConnection,
  admin: ClusterAdmin,
  given: unknown,
): Declared<Subscription> {
  const wanted = NEW_SUBSCRIPTION(given, 'subscription');
  const { subscriptions } = admin;
  const { topic, name, steps } = wanted;
  return {
    title: `subscription "${name}" of topic "${topic}"`,
    wanted: {
      ...wanted,
      leaseMilliseconds: wanted.lease,
      backoffMilliseconds: wanted.backoff,
      backoffMaxMilliseconds: wanted.backoffMax,
      retryForMilliseconds: wanted.retryFor,
    },
    directions: DIRECTIONS,
    async find(call) {
      const found = await findReady(cluster, subscriptions, wanted, call);
      if (found === undefined || steps === undefined || steps === Boolean(found.steps)) return found;
      const message = `it exists ${steps ? 'without' : 'with'} steps, which can't be changed; choose another name`;
      throw new SeriatimError('SUBSCRIPTION_EXISTS', message);
    },
    async create(call) {
      await requireSupport(admin, wanted, call);
      return subscriptions.create(wanted, { ...call, onHint: () => {} });
    },
    async alter(found, call) {
      const changes = Object.fromEntries(
        Object.entries(found).map(([key, value]) => [key.replace('Milliseconds', ''), value]),
      );
      await requireSupport(admin, changes, call);
      return subscriptions.alter(topic, name, changes, { ...call, why: WHY });
    },
    growing: 'emitsTo',
    grow: (found, call) => addTargets(subscriptions, wanted, found, call),
  };
}

/** The least time for which a subscription without `retryFor` retries a message. */
function sumOfBackoffs({ maxDeliveries, backoffMilliseconds, backoffMaxMilliseconds }: Subscription): number {
  let sum = 0;
  for (let pause = 0; pause < maxDeliveries - 1; pause++)
    sum += Math.min(backoffMaxMilliseconds, backoffMilliseconds * 2 ** pause);
  return sum;
}

/** A subscription that is not ready may still miss new messages, or be gone in a moment. */
async function findReady(
  cluster: ClusterConnection,
  subscriptions: SubscriptionCalls,
  { topic, name }: SubscriptionDeclaration,
  call: CallOptions,
): Promise<Subscription | undefined> {
  const deadline = cluster.clock.now() + timeoutIn(call);
  for (;;) {
    const listed = await subscriptions.list(topic, call);
    const found = listed.find((one) => one.topic === topic && one.name === name);
    if (found === undefined || found.ready) return found;
    if (cluster.clock.now() >= deadline)
      throw new SeriatimError('SUBSCRIPTION_NOT_READY', 'it is still being created, reset or deleted');
    await cluster.sleep(READY_POLL_MILLISECONDS, call.signal);
  }
}

/** During an upgrade, a node would wait for the level until the timeout. 0: the cluster forms. */
async function requireSupport(
  admin: ClusterAdmin,
  settings: SubscriptionChanges,
  call: CallOptions,
): Promise<void> {
  if (!settings.retryFor) return;
  const { featureLevel } = await admin.cluster.capabilities(call);
  if (featureLevel === 0 || featureLevel >= RETRY_FOR_LEVEL) return;
  const message = `retryFor needs feature level ${RETRY_FOR_LEVEL}, and the cluster has ${featureLevel}; upgrade all nodes, then run: seriatim cluster upgrade --finish`;
  throw new SeriatimError('UNSUPPORTED', message);
}

/**
 * `create` keeps the targets that others add at the same moment. It adds none if the start differs
 * from the first one, the cluster is old, or they are too many. Then `alter` does it, or says why.
 */
async function addTargets(
  subscriptions: SubscriptionCalls,
  { topic, name, start, emitsTo = [] }: SubscriptionDeclaration,
  found: Subscription,
  call: CallOptions,
): Promise<boolean> {
  const again = { topic, name, start: start ?? found.start, steps: found.steps, emitsTo };
  const { emitsTo: present = [] } = await subscriptions
    .create(again, { ...call, onHint: () => {} })
    .catch((error: unknown) => {
      if (toSeriatimError(error).code !== 'SUBSCRIPTION_EXISTS') throw error;
      return found;
    });
  const all = [...new Set([...present, ...emitsTo])];
  if (all.length === present.length) return true;
  await subscriptions.alter(topic, name, { emitsTo: all }, { ...call, why: WHY });
  return false;
}
