import { Buffer } from 'node:buffer';
import {
  type PartitionLag,
  type PartitionReset,
  REQUEST_TYPES,
  type SubscriptionAction,
} from '@seriatim/protocol';
import {
  beginNow,
  CALL_OPTIONS,
  type CreateOptions,
  callOptions,
  createOptions,
  optionsReader,
  present,
  tellHint,
} from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import { type Check, callback, flag, invalidArgument, optional } from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import { nameText, uint32 } from '../contracts/request-checks.ts';
import {
  ACTOR,
  type ActorOptions,
  actorOptions,
  REWIND,
  type ResolveOptions,
  type RewindOptions,
  resolveOptions,
  STATE_CHOICES,
} from './action-options.ts';
import { content } from './group-resolution.ts';
import { groupIn, placeOf } from './places.ts';
import { type ListedState, listStates, type StateListOptions } from './state-list.ts';
import {
  alterRequest,
  createRequest,
  type LaggingGroup,
  NEW_SUBSCRIPTION,
  type NewSubscription,
  START,
  type Subscription,
  type SubscriptionChanges,
  type SubscriptionStart,
  startFields,
  stateName,
  subscriptionOf,
} from './subscription-info.ts';
import { unsupportedIf } from './unknown-field.ts';

/**
 * Creates, describes and changes subscriptions. Each call may throw UNKNOWN_TOPIC and
 * UNKNOWN_SUBSCRIPTION. {@link reset} does not retry after an attempt with unknown outcome.
 *
 * While the cluster creates, resets or deletes a subscription, it refuses any other such request
 * for that subscription with SUBSCRIPTION_NOT_READY.
 */
export interface SubscriptionCalls {
  /**
   * Creates a subscription. Resolves when every partition has stored its start, so the subscription
   * gets all later messages. A program may do it at each start: a subscription that exists stays as
   * it is, see {@link CreateOptions.onHint}. But from feature level 9 on, it gets the topics of
   * `emitsTo` that it lacks. Throws INVALID_SUBSCRIPTION, or SUBSCRIPTION_EXISTS if it was created
   * with another start or another `steps`. Steps throw UNSUPPORTED before feature level 8.
   */
  create(subscription: NewSubscription, options?: CreateOptions): Promise<Subscription>;

  /**
   * Gives the settings, the lag of each partition, and the groups that lag most. `topGroups` is
   * their number, 0 to 1,000; default 10.
   */
  get(
    topic: string,
    name: string,
    options?: CallOptions & { readonly topGroups?: number | undefined },
  ): Promise<SubscriptionDescription>;

  /** Lists the subscriptions of one topic, or of all topics. */
  list(topic?: string, options?: CallOptions): Promise<readonly Subscription[]>;

  /**
   * Changes some settings; consumers go on. `undefined` leaves a setting as it is, and 0 stands for
   * its default. The policy `park` removes the dead-letter topic. Throws INVALID_SUBSCRIPTION,
   * and INVALID_REQUEST for an unknown setting.
   *
   * A running lease keeps its time limit, and a parked group stays parked.
   */
  alter(
    topic: string,
    name: string,
    changes: SubscriptionChanges,
    options?: ActorOptions,
  ): Promise<Subscription>;

  /**
   * Deletes a subscription with its progress in every partition. Its consumers fail with
   * UNKNOWN_SUBSCRIPTION.
   */
  delete(topic: string, name: string, options?: CallOptions): Promise<void>;

  /**
   * Moves the whole subscription to another start. It forgets cursors, failures, and parked and
   * paused groups. With `dryRun` it changes nothing, and gives what a reset would do.
   */
  reset(
    topic: string,
    name: string,
    start: SubscriptionStart,
    options?: RewindOptions & { readonly dryRun?: boolean | undefined },
  ): Promise<SubscriptionReset>;

  /**
   * Stops delivery of the whole subscription, or of one group. When it resolves, running handlers
   * may finish, but no other one begins. If a consumer or a partition has not confirmed that within
   * 2.5 s, it resolves anyway, and `onHint` names them. Below feature level 9, consumers still
   * handle all that they hold. Throws UNKNOWN_GROUP.
   */
  pause(
    topic: string,
    name: string,
    options?: ActorOptions & {
      readonly group?: string | undefined;
      /** @defaultValue the hint goes to `process.emitWarning` */
      readonly onHint?: ((hint: string) => void) | undefined;
    },
  ): Promise<void>;

  /**
   * Ends the pause of the whole subscription, or of one group. Groups that were paused by name stay
   * paused when the whole subscription continues. Throws UNKNOWN_GROUP.
   */
  resume(
    topic: string,
    name: string,
    options?: ActorOptions & { readonly group?: string | undefined },
  ): Promise<void>;

  /**
   * Lists who did what and why, newest first, for the whole subscription or one group. `limit` is 1
   * to 1,000; default 100.
   */
  listActions(
    topic: string,
    name: string,
    options?: CallOptions & { readonly group?: string | undefined; readonly limit?: number | undefined },
  ): Promise<readonly SubscriptionAction[]>;

  /** A group's committed state, if it has one. Throws INVALID_SUBSCRIPTION without steps. */
  state(topic: string, name: string, group: string, options?: CallOptions): Promise<Buffer | undefined>;

  /**
   * Gives the committed states of all groups, and wakes none. The list has no order and is no
   * snapshot. A group that has a state all the time comes exactly once, unless it moves meanwhile.
   * Throws INVALID_SUBSCRIPTION without steps, and RECORDS_DAMAGED at a state that is damaged.
   *
   * A group that moves meanwhile can appear twice, and after several moves not at all. The cluster
   * moves groups by itself, so collect the states in a `Map` before you add them up.
   */
  listStates(
    topic: string,
    name: string,
    options?: StateListOptions,
  ): AsyncGenerator<ListedState, void, void>;

  /**
   * Corrects the state of a group. `value` has up to 64 KiB; `null` removes the state. A step that
   * began with the old state has no effect, and runs again. If you derive `value` from the old
   * state, take both that and `headSequence` from `groups.get`, so that no later step is
   * overwritten. A parked group stays parked. Throws UNKNOWN_GROUP or HEAD_CHANGED, and below
   * feature level 9 GROUP_NOT_PARKED. It does not retry after an attempt with unknown outcome.
   */
  setState(
    topic: string,
    name: string,
    group: string,
    value: string | Uint8Array | null,
    options?: ResolveOptions,
  ): Promise<void>;
}

/** The settings and the lag of a subscription. */
export interface SubscriptionDescription {
  readonly subscription: Subscription;
  /** Sorted by number. `code` says why a partition's leader could not be asked. */
  readonly partitions: readonly PartitionLag[];
  /** The groups that lag most, largest lag first. */
  readonly groups: readonly LaggingGroup[];
}

/** What a reset does, or would do. */
export interface SubscriptionReset {
  /** The new generation; after a dry run the current one. */
  readonly generation: number;
  readonly partitions: readonly PartitionReset[];
}

/** Default number of groups in a description. */
const TOP_GROUPS = 10;
const ACTIONS_DEFAULT = 100;

/** The options of the method with this name. They are its argument at `Place`. */
type OptionsOf<Name extends keyof SubscriptionCalls, Place extends number> = NonNullable<
  Parameters<SubscriptionCalls[Name]>[Place]
>;

/** In a request, the empty name means all groups. A caller must not get that by mistake. */
const oneGroup: Check<string> = (value, field) => {
  if (value !== '') return nameText(value, field);
  throw invalidArgument(field, 'it must not be empty; leave it out to mean the whole subscription');
};
const describeOptions = optionsReader<OptionsOf<'get', 2>>({
  ...CALL_OPTIONS,
  topGroups: optional(uint32()),
});
const resetOptions = optionsReader<OptionsOf<'reset', 3>>({ ...REWIND, dryRun: optional(flag) });
const RESUME = { ...ACTOR, group: optional(oneGroup) };
const resumeOptions = optionsReader<OptionsOf<'resume', 2>>(RESUME);
const pauseOptions = optionsReader<OptionsOf<'pause', 2>>({ ...RESUME, onHint: optional(callback()) });
const actionsOptions = optionsReader<OptionsOf<'listActions', 2>>({
  ...CALL_OPTIONS,
  group: optional(nameText),
  limit: optional(uint32()),
});

/** Makes the calls of `cluster.admin.subscriptions`. */
export function subscriptionCalls(sender: RequestSender): SubscriptionCalls {
  return {
    async create(subscription, options = {}) {
      const request = createRequest(NEW_SUBSCRIPTION(subscription, 'subscription'));
      const call = createOptions(options);
      const needsSteps = request.steps || Boolean(request.emitsTo?.length);
      if (needsSteps) await requireSteps(sender, call);
      const answer = await sender
        .call('CreateSubscription', request, call)
        .catch(unsupportedIf(Boolean(request.retryForMs), 'retryFor'));
      if (needsSteps && !answer.subscription?.steps) {
        const message = `subscription "${request.name}" has no steps, because a node of an earlier release answered; upgrade the cluster, and then use another name`;
        throw new SeriatimError('UNSUPPORTED', message, { outcome: 'unknown' });
      }
      tellHint(answer.hint, call);
      return subscriptionOf(present(answer.subscription, request.name));
    },

    async get(topic, name, options = {}) {
      const { topGroups = TOP_GROUPS, ...call } = describeOptions(options);
      const request = { ...placeOf(topic, name), topGroups, quick: false };
      const answer = await sender.call('DescribeSubscription', request, call);
      return {
        subscription: subscriptionOf(present(answer.subscription, name)),
        partitions: answer.partitions,
        groups: answer.groups.map((group) => ({ ...group, state: stateName(group.state) })),
      };
    },

    async list(topic = '', options = {}) {
      const request = { topic: nameText(topic ?? '', 'topic') };
      return (
        await sender.majorityView('ListSubscriptions', request, callOptions(options))
      ).subscriptions.map(subscriptionOf);
    },

    async alter(topic, name, changes, options = {}) {
      const { who = '', why = '', ...call } = actorOptions(options);
      const request = { ...alterRequest(placeOf(topic, name), changes), who, why };
      const answer = await sender
        .call('AlterSubscription', request, call)
        .catch(unsupportedIf(Boolean(request.subscription?.retryForMs), 'retryFor'));
      return subscriptionOf(present(answer.subscription, name));
    },

    async delete(topic, name, options = {}) {
      await sender.remove(
        'DeleteSubscription',
        placeOf(topic, name),
        callOptions(options),
        'UNKNOWN_SUBSCRIPTION',
      );
    },

    async reset(topic, name, start, options = {}) {
      const { dryRun = false, state = 'unspecified', who = '', why = '', ...call } = resetOptions(options);
      const place = { ...placeOf(topic, name), ...startFields(START(start, 'start')) };
      const request = { ...place, state: STATE_CHOICES[state], dryRun, who, why };
      return dryRun
        ? sender.call('ResetSubscription', request, call)
        : sender.once('ResetSubscription', request, call);
    },

    async pause(topic, name, options = {}) {
      const { group = '', who = '', why = '', ...call } = pauseOptions(options);
      const answer = await sender.call(
        'PauseSubscription',
        { ...placeOf(topic, name), group, who, why },
        call,
      );
      tellHint(answer.hint, call);
    },

    async resume(topic, name, options = {}) {
      const { group = '', who = '', why = '', ...call } = resumeOptions(options);
      await sender.call('ResumeSubscription', { ...placeOf(topic, name), group, who, why }, call);
    },

    async listActions(topic, name, options = {}) {
      const { group = '', limit = ACTIONS_DEFAULT, ...call } = actionsOptions(options);
      const request = { ...placeOf(topic, name), group, limit };
      return (await sender.call('ListSubscriptionActions', request, call)).actions;
    },

    async state(topic, name, group, options = {}) {
      const { state } = await sender.call('GetState', groupIn(topic, name, group), callOptions(options));
      return state.length === 0 ? undefined : Buffer.from(state);
    },

    listStates: (topic, name, options = {}) => beginNow(() => listStates(sender, topic, name, options)),

    async setState(topic, name, group, value, options = {}) {
      const { who = '', why = '', headSequence = 0, ...call } = resolveOptions(options);
      const state = content(value === null ? '' : value, 'value');
      if (value?.length === 0) throw invalidArgument('value', 'it is empty; null removes the state');
      await sender.once('SetState', { ...groupIn(topic, name, group), state, headSequence, who, why }, call);
    },
  };
}

/** An earlier release gives an unclear error. A cluster that still forms has no level yet. */
async function requireSteps(sender: RequestSender, call: CallOptions): Promise<void> {
  const { featureLevel, requestTypes } = await sender.call('GetCapabilities', {}, call);
  if (featureLevel === 0 || requestTypes.includes(REQUEST_TYPES.GET_STATE)) return;
  const message = `steps need feature level 8, and the cluster has ${featureLevel}; upgrade all nodes, then run: seriatim cluster upgrade --finish`;
  throw new SeriatimError('UNSUPPORTED', message);
}
