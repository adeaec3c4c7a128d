import { Buffer } from 'node:buffer';
import type { PartitionLag, PartitionReset, SubscriptionAction } from '@seriatim/protocol';
import { beginNow, CALL_OPTIONS, callOptions, optionsReader, present } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import { callback, flag, invalidArgument, optional } from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import { uint32, uint64 } from '../contracts/request-checks.ts';
import {
  ACTION,
  type ActionOptions,
  actionOptions,
  type EtagOption,
  etagOptions,
  REWIND,
  type ResolveOptions,
  type RewindOptions,
  resolveOptions,
  STATE_CHOICES,
} from './action-options.ts';
import { type Created, type DeclarationReport, declareSubscription } from './declarations.ts';
import { content } from './group-resolution.ts';
import { groupIn, narrowedBy, oneName, placeOf } from './places.ts';
import { type ListedState, listStates, type StateListOptions } from './state-list.ts';
import {
  alterRequest,
  type LaggingGroup,
  type NewSubscription,
  START,
  type Subscription,
  type SubscriptionChanges,
  type SubscriptionStart,
  startFields,
  stateName,
  subscriptionOf,
} from './subscription-info.ts';

/**
 * Creates, describes and changes subscriptions. Each call may throw UNKNOWN_TOPIC and
 * UNKNOWN_SUBSCRIPTION. {@link reset} does not retry after an attempt with unknown outcome.
 *
 * While the cluster creates, resets or deletes a subscription, it refuses any other such request
 * for that subscription with SUBSCRIPTION_NOT_READY.
 *
 * Only options without the key `group` mean the whole subscription. An empty, null or undefined
 * `group` is INVALID_ARGUMENT.
 */
export interface SubscriptionCalls {
  /**
   * Creates a subscription. Resolves when every partition has stored its start, so the subscription
   * gets all later messages. A program may do it at each start. A subscription that exists gets the
   * topics of `emitsTo` that it lacks, and otherwise stays as it is. `kept` lists the settings that
   * differ from yours.
   *
   * Throws INVALID_SUBSCRIPTION, or SUBSCRIPTION_EXISTS if the subscription:
   * - was created with another start or other `steps`;
   * - gives up messages earlier than your `retainUnread` or `expireAfter` says;
   * - lacks the `timersInOrder` that you name;
   * - skips a message where your `poisonPolicy`, `maxDeliveries` or `retryFor` would not.
   */
  create(subscription: NewSubscription, options?: CallOptions): Promise<Created<Subscription>>;

  /**
   * Creates a subscription, or raises the settings that you name. A program calls it at each start.
   * It lowers nothing, so an old process that restarts does not undo a newer deployment. If nothing
   * needs a change, any right on the topic is enough.
   *
   * | Setting | Changes to |
   * |---|---|
   * | `maxDeliveries`, `lease` | a higher value; 0 counts as the default |
   * | `retryFor` | a longer time; off counts as the sum of the back-offs up to `maxDeliveries` |
   * | `expireAfter` | a longer time, or 0, which means never |
   * | `retainUnread`, `timersInOrder` | true |
   * | `poisonPolicy` | `park`, which also removes the dead-letter topic |
   * | `emitsTo` | the present topics and yours |
   * | `steps` | never; SUBSCRIPTION_EXISTS if it differs |
   * | `start` | never, and the report leaves it out |
   * | all others | never |
   */
  ensure(subscription: NewSubscription, options?: CallOptions): Promise<DeclarationReport>;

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
   * Changes some settings; consumers go on. `undefined` leaves a setting as it is, and `null` gives
   * it the value of a new subscription. Throws INVALID_SUBSCRIPTION, and INVALID_ARGUMENT for an
   * unknown setting. Three settings change another one:
   * - The policy `park` removes the dead-letter topic.
   * - `maxDeliveries` without `retryFor` turns `retryFor` off.
   * - `retainUnread` and `expireAfter` replace each other.
   *
   * A running lease keeps its time limit, and a parked group stays parked.
   */
  alter(
    topic: string,
    name: string,
    changes: SubscriptionChanges,
    options?: ActionOptions,
  ): Promise<Subscription>;

  /**
   * Deletes a subscription with its progress in every partition. Its consumers fail with
   * UNKNOWN_SUBSCRIPTION.
   */
  delete(topic: string, name: string, options?: CallOptions & EtagOption): Promise<void>;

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
   * 2.5 s, it throws DEADLINE and names them. The pause is stored then, and a repeat waits again.
   * Throws UNKNOWN_GROUP.
   */
  pause(
    topic: string,
    name: string,
    options?: ActionOptions & {
      readonly group?: string;
      /** Gets the text that names who has not confirmed. The call then resolves without them. */
      readonly onHint?: ((hint: string) => void) | undefined;
    },
  ): Promise<void>;

  /**
   * Ends the pause of the whole subscription, or of one group. Groups that were paused by name stay
   * paused when the whole subscription continues. Throws UNKNOWN_GROUP.
   */
  resume(topic: string, name: string, options?: ActionOptions & { readonly group?: string }): Promise<void>;

  /**
   * Cancels a group's messages up to `upTo`, in this subscription only. When it resolves, the
   * subscription never starts them again, and stores no step of theirs. `cancelled` counts those
   * that were not settled yet. It needs the right `consume` or `resolve`.
   *
   * The signal of a running handler aborts with CANCELLED, and so do waiting calls. Another worker
   * can start the group's next message before that handler has stopped. A parked group continues,
   * and a pause stays.
   *
   * Options without the key `upTo` cancel all messages that the group has now. Such a call does not
   * retry after an attempt with unknown outcome. With `upTo`, it throws UNKNOWN_GROUP, or
   * SEQUENCE_OUT_OF_RANGE if the group has no such message yet.
   *
   * @example
   * ```ts
   * await cluster.admin.subscriptions.cancel('exports', 'workers', 'customer-7', { upTo: 3 });
   * ```
   */
  cancel(
    topic: string,
    name: string,
    group: string,
    options?: Omit<ActionOptions, 'etag'> & {
      /** The `sequence` of the last message to cancel. */
      readonly upTo?: number;
      /**
       * The `routeEpoch` of that message's receipt. A group that has expired begins again at
       * sequence 1, and this keeps an old receipt from cancelling a new message.
       */
      readonly routeEpoch?: number | undefined;
    },
  ): Promise<{ readonly cancelled: number }>;

  /**
   * Lists who did what and why, newest first, for the whole subscription or one group. `limit` is 1
   * to 1,000; default 100.
   */
  listActions(
    topic: string,
    name: string,
    options?: CallOptions & {
      readonly group?: string;
      readonly limit?: number | undefined;
      /** Leaves out parks and dead letters. */
      readonly operatorsOnly?: boolean | undefined;
    },
  ): Promise<readonly SubscriptionAction[]>;

  /** A group's committed state, if it has one. Throws INVALID_SUBSCRIPTION without steps. */
  state(topic: string, name: string, group: string, options?: CallOptions): Promise<Buffer | undefined>;

  /**
   * Gives the committed states of all groups, and wakes none. The list has no order and is no
   * snapshot. A group that has a state all the time comes exactly once. If groups of the topic move
   * meanwhile, it throws READ_RESET: drop what you have, and list again. Throws
   * INVALID_SUBSCRIPTION without steps, and RECORDS_DAMAGED at a state that is damaged.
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
   * overwritten. A parked group stays parked. Throws UNKNOWN_GROUP or HEAD_CHANGED. It does not
   * retry after an attempt with unknown outcome.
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
  /** See {@link EtagOption}. */
  readonly etag?: string;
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

const describeOptions = optionsReader<OptionsOf<'get', 2>>({
  ...CALL_OPTIONS,
  topGroups: optional(uint32()),
});
const resetOptions = optionsReader<OptionsOf<'reset', 3>>({ ...REWIND, dryRun: optional(flag) });
const RESUME = { ...ACTION, group: oneName };
const resumeOptions = narrowedBy(optionsReader<OptionsOf<'resume', 2>>(RESUME), 'group');
const pauseOptions = narrowedBy(
  optionsReader<OptionsOf<'pause', 2>>({ ...RESUME, onHint: optional(callback()) }),
  'group',
);
const { etag: _etag, ...ACTOR } = ACTION;
const cancelOptions = optionsReader<OptionsOf<'cancel', 3>>({
  ...ACTOR,
  upTo: optional(uint64()),
  routeEpoch: optional(uint64()),
});
const actionsOptions = narrowedBy(
  optionsReader<OptionsOf<'listActions', 2>>({
    ...CALL_OPTIONS,
    group: oneName,
    limit: optional(uint32()),
    operatorsOnly: optional(flag),
  }),
  'group',
);

/** Makes the calls of `cluster.admin.subscriptions`. */
export function subscriptionCalls(sender: RequestSender): SubscriptionCalls {
  return {
    async create(subscription, options = {}) {
      const mode = { ensure: false, firstOnly: false };
      const { found, report } = await declareSubscription(sender, subscription, mode, options);
      const { kept, removedMessages } = report;
      return { ...found, kept, ...(removedMessages !== undefined && { removedMessages }) };
    },

    async ensure(subscription, options = {}) {
      const mode = { ensure: true, firstOnly: false };
      return (await declareSubscription(sender, subscription, mode, options)).report;
    },

    async get(topic, name, options = {}) {
      const { topGroups = TOP_GROUPS, ...call } = describeOptions(options);
      const request = { ...placeOf(topic, name), topGroups, quick: false };
      const answer = await sender.call('DescribeSubscription', request, call);
      return {
        subscription: subscriptionOf(present(answer.subscription, name)),
        partitions: answer.partitions,
        groups: answer.groups.map((group) => ({ ...group, state: stateName(group.state) })),
        ...(answer.etag && { etag: answer.etag }),
      };
    },

    async list(topic, options = {}) {
      const request = { topic: oneName(topic, 'topic') ?? '' };
      return (
        await sender.majorityView('ListSubscriptions', request, callOptions(options))
      ).subscriptions.map(subscriptionOf);
    },

    async alter(topic, name, changes, options = {}) {
      const { who = '', why = '', etag, ...call } = actionOptions(options);
      const request = { ...alterRequest(placeOf(topic, name), changes), who, why, ...(etag && { etag }) };
      const answer = await sender.call('AlterSubscription', request, call);
      return subscriptionOf(present(answer.subscription, name));
    },

    async delete(topic, name, options = {}) {
      const { etag, ...call } = etagOptions(options);
      await sender.remove(
        'DeleteSubscription',
        { ...placeOf(topic, name), ...(etag && { etag }) },
        call,
        'UNKNOWN_SUBSCRIPTION',
      );
    },

    async reset(topic, name, start, options = {}) {
      const {
        dryRun = false,
        state = 'unspecified',
        who = '',
        why = '',
        etag,
        ...call
      } = resetOptions(options);
      const place = { ...placeOf(topic, name), ...startFields(START(start, 'start')) };
      const request = { ...place, state: STATE_CHOICES[state], dryRun, who, why, ...(etag && { etag }) };
      return dryRun
        ? sender.call('ResetSubscription', request, call)
        : sender.once('ResetSubscription', request, call);
    },

    async pause(topic, name, options = {}) {
      const { group = '', who = '', why = '', etag, onHint, ...call } = pauseOptions(options);
      const answer = await sender.call(
        'PauseSubscription',
        { ...placeOf(topic, name), group, who, why, ...(etag && { etag }) },
        call,
      );
      if (answer.hint === '') return;
      if (onHint === undefined) throw new SeriatimError('DEADLINE', answer.hint, { outcome: 'unknown' });
      onHint(answer.hint);
    },

    async resume(topic, name, options = {}) {
      const { group = '', who = '', why = '', etag, ...call } = resumeOptions(options);
      await sender.call(
        'ResumeSubscription',
        { ...placeOf(topic, name), group, who, why, ...(etag && { etag }) },
        call,
      );
    },

    async cancel(topic, name, group, options = {}) {
      const { upTo = 0, routeEpoch = 0, who = '', why = '', ...call } = cancelOptions(options);
      // A lost value, as in `{ upTo: job.sequnce }`, must never mean all.
      const all = options !== null && !('upTo' in Object(options));
      if (!all && upTo === 0)
        throw invalidArgument('upTo', 'give a sequence from 1, or leave it out to mean all');
      const request = { ...groupIn(topic, name, group), upTo, all, routeEpoch, who, why };
      // A repeat without a sequence would also cancel what was sent since the first attempt.
      return all
        ? sender.once('CancelMessages', request, call)
        : sender.call('CancelMessages', request, call);
    },

    async listActions(topic, name, options = {}) {
      const { group = '', limit = ACTIONS_DEFAULT, operatorsOnly, ...call } = actionsOptions(options);
      const request = { ...placeOf(topic, name), group, limit, ...(operatorsOnly && { operatorsOnly }) };
      const { actions } = await sender.call('ListSubscriptionActions', request, call);
      // A node of 0.2.0 ignores the option.
      return actions.filter(({ action }) => !operatorsOnly || !['park', 'dead-letter'].includes(action));
    },

    async state(topic, name, group, options = {}) {
      const { state } = await sender.call('GetState', groupIn(topic, name, group), callOptions(options));
      return state.length === 0 ? undefined : Buffer.from(state);
    },

    listStates: (topic, name, options = {}) => beginNow(() => listStates(sender, topic, name, options)),

    async setState(topic, name, group, value, options = {}) {
      const { who = '', why = '', etag, headSequence = 0, ...call } = resolveOptions(options);
      const state = content(value === null ? '' : value, 'value');
      if (value?.length === 0) throw invalidArgument('value', 'it is empty; null removes the state');
      await sender.once(
        'SetState',
        { ...groupIn(topic, name, group), state, headSequence, who, why, ...(etag && { etag }) },
        call,
      );
    },
  };
}
