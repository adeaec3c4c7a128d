import { Buffer } from 'node:buffer';
import {
  type ExplainGroupRequest,
  type ParkedGroup,
  type PartitionLag,
  type PartitionReset,
  REQUEST_TYPES,
  STATE_CHOICE_CLEAR,
  STATE_CHOICE_KEEP,
  type SubscriptionAction,
} from '@seriatim/protocol';
import {
  beginNow,
  CALL_OPTIONS,
  ClusterClient,
  type CreateOptions,
  callOptions,
  createOptions,
  optionsReader,
  present,
  tellHint,
} from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import { type Check, type Checks, choice, flag, invalidArgument, optional } from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import { type LegacyRouteEpoch, withLife } from '../contracts/legacy.ts';
import { nameText, remark, uint32, uint64 } from '../contracts/request-checks.ts';
import { content, type GroupResolution, RESOLUTION, resolutionFields } from './group-resolution.ts';
import {
  alterRequest,
  createRequest,
  type GroupExplanation,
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

/**
 * Who asks and why, each up to 256 bytes. The broker stores them with the action. Default: empty.
 */
export interface ActorOptions extends CallOptions {
  readonly who?: string | undefined;
  readonly why?: string | undefined;
}

/** Options of a rewind or a reset. Messages that are handled again also emit again. */
export interface RewindOptions extends ActorOptions {
  /** What happens to the state. A subscription with steps requires it, except for a dry run. */
  readonly state?: 'keep' | 'clear' | undefined;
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

/** Options of {@link SubscriptionAdmin.resolveGroup}. */
export interface ResolveOptions extends ActorOptions {
  /**
   * The head that the caller saw. If the group has another head by now, the call fails with
   * HEAD_CHANGED.
   */
  readonly headSequence?: number | undefined;
}

/** Options of {@link SubscriptionAdmin.parkedGroups}. A group must match all that are given. */
export interface ParkedGroupsOptions extends Omit<CallOptions, 'signal'> {
  /** Only groups with this cause: the id of a cause, or `all`. */
  readonly cause?: string | undefined;
  /** Only groups whose names begin with this text. */
  readonly prefix?: string | undefined;
  /**
   * Only this many groups, the first by name, and sorted; up to 1,000. Default: all groups, in no
   * particular order. The groups with the empty name come first, and do not count.
   */
  readonly limit?: number | undefined;
  /**
   * Only groups whose names sort after this one: the last name of the previous page. A page with
   * fewer than `limit` named groups is the last one.
   */
  readonly after?: string | undefined;
}

/** Default number of groups in a description. */
const TOP_GROUPS = 10;
const ACTIONS_DEFAULT = 100;
const STATE_CHOICES = { keep: STATE_CHOICE_KEEP, clear: STATE_CHOICE_CLEAR, unspecified: 0 };

/** The options of the method with this name. They are its argument at `Place`. */
type OptionsOf<Name extends keyof SubscriptionAdmin, Place extends number> = NonNullable<
  Parameters<SubscriptionAdmin[Name]>[Place]
>;

/** In a request, the empty name means all groups. A caller must not get that by mistake. */
const oneGroup: Check<string> = (value, field) => {
  if (value !== '') return nameText(value, field);
  throw invalidArgument(field, 'it must not be empty; leave it out to mean the whole subscription');
};
const count = optional(uint32());
const ACTOR: Checks<ActorOptions> = { ...CALL_OPTIONS, who: optional(remark), why: optional(remark) };
export const actorOptions: (given: unknown) => ActorOptions = optionsReader<ActorOptions>(ACTOR);
const describeOptions = optionsReader<OptionsOf<'describe', 2>>({ ...CALL_OPTIONS, topGroups: count });
const REWIND: Checks<RewindOptions> = { ...ACTOR, state: optional(choice('keep', 'clear')) };
const rewindOptions = optionsReader<RewindOptions>(REWIND);
const resetOptions = optionsReader<OptionsOf<'reset', 3>>({ ...REWIND, dryRun: optional(flag) });
const pauseOptions = optionsReader<OptionsOf<'pause' | 'resume', 2>>({ ...ACTOR, group: optional(oneGroup) });
const resolveOptions = optionsReader<ResolveOptions>({
  ...ACTOR,
  headSequence: optional(uint64('HEAD_CHANGED')),
});
const parkedOptions = optionsReader<ParkedGroupsOptions & CallOptions>({
  ...CALL_OPTIONS,
  cause: optional(nameText),
  prefix: optional(nameText),
  after: optional(nameText),
  limit: count,
});
const actionsOptions = optionsReader<OptionsOf<'actions', 2>>({
  ...CALL_OPTIONS,
  group: optional(nameText),
  limit: count,
});

/**
 * Creates, describes and changes subscriptions. Calls retry until their deadline and throw a
 * {@link SeriatimError}. But {@link reset}, {@link rewindGroup} and {@link resolveGroup} do not
 * retry after an attempt with unknown outcome. Each call may throw UNKNOWN_TOPIC and
 * UNKNOWN_SUBSCRIPTION.
 */
export class SubscriptionAdmin extends ClusterClient {
  /**
   * Creates a subscription. Resolves when every partition has stored its start, so the subscription
   * gets all later messages. A program may do it at each start: a subscription that exists stays as
   * it is, see {@link CreateOptions.onHint}. Throws INVALID_SUBSCRIPTION, or SUBSCRIPTION_EXISTS if
   * it was created with another start or another `steps`. Steps throw UNSUPPORTED before feature
   * level 8.
   */
  async create(subscription: NewSubscription, options: CreateOptions = {}): Promise<Subscription> {
    const request = createRequest(NEW_SUBSCRIPTION(subscription, 'subscription'));
    const call = createOptions(options);
    const needsSteps = request.steps || Boolean(request.emitsTo?.length);
    if (needsSteps) await this.#requireSteps(call);
    const answer = await this.call('CreateSubscription', request, call);
    if (needsSteps && !answer.subscription?.steps) {
      const message = `subscription "${request.name}" has no steps, because a node of an earlier release answered; upgrade the cluster, and then use another name`;
      throw new SeriatimError('UNSUPPORTED', message, { outcome: 'unknown' });
    }
    tellHint(answer.hint, call);
    return subscriptionOf(present(answer.subscription, request.name));
  }

  /** An earlier release gives an unclear error. A cluster that still forms has no level yet. */
  async #requireSteps(call: CallOptions): Promise<void> {
    const { featureLevel, requestTypes } = await this.call('GetCapabilities', {}, call);
    if (featureLevel === 0 || requestTypes.includes(REQUEST_TYPES.GET_STATE)) return;
    const message = `steps need feature level 8, and the cluster has ${featureLevel}; upgrade all nodes, then run: seriatim cluster upgrade --finish`;
    throw new SeriatimError('UNSUPPORTED', message);
  }

  /**
   * Changes some settings; consumers go on. `undefined` leaves a setting as it is, and 0 stands for
   * its default. The policy `park` removes the dead-letter topic. Throws INVALID_SUBSCRIPTION,
   * and INVALID_REQUEST for an unknown setting.
   */
  async alter(
    topic: string,
    name: string,
    changes: SubscriptionChanges,
    options: ActorOptions = {},
  ): Promise<Subscription> {
    const { who = '', why = '', ...call } = actorOptions(options);
    const request = { ...alterRequest(placeOf(topic, name), changes), who, why };
    const answer = await this.call('AlterSubscription', request, call);
    return subscriptionOf(present(answer.subscription, name));
  }

  /** Lists the subscriptions of one topic, or of all topics. */
  async list(topic = '', options: CallOptions = {}): Promise<readonly Subscription[]> {
    const request = { topic: nameText(topic ?? '', 'topic') };
    return (await this.majorityView('ListSubscriptions', request, callOptions(options))).subscriptions.map(
      subscriptionOf,
    );
  }

  /**
   * Gives the settings, the lag of each partition, and the groups that lag most. `topGroups` is
   * their number, 0 to 1,000; default 10.
   */
  async describe(
    topic: string,
    name: string,
    options: CallOptions & { readonly topGroups?: number | undefined } = {},
  ): Promise<SubscriptionDescription> {
    const { topGroups = TOP_GROUPS, ...call } = describeOptions(options);
    const request = { ...placeOf(topic, name), topGroups, quick: false };
    const answer = await this.call('DescribeSubscription', request, call);
    return {
      subscription: subscriptionOf(present(answer.subscription, name)),
      partitions: answer.partitions,
      groups: answer.groups.map((group) => ({ ...group, state: stateName(group.state) })),
    };
  }

  /**
   * Deletes a subscription with its progress in every partition. Its consumers fail with
   * UNKNOWN_SUBSCRIPTION.
   */
  async delete(topic: string, name: string, options: CallOptions = {}): Promise<void> {
    await this.remove(
      'DeleteSubscription',
      placeOf(topic, name),
      callOptions(options),
      'UNKNOWN_SUBSCRIPTION',
    );
  }

  /**
   * Moves the whole subscription to another start. It forgets cursors, failures, and parked and
   * paused groups. With `dryRun` it changes nothing, and gives what a reset would do.
   */
  async reset(
    topic: string,
    name: string,
    start: SubscriptionStart,
    options: RewindOptions & { readonly dryRun?: boolean | undefined } = {},
  ): Promise<SubscriptionReset> {
    const { dryRun = false, state = 'unspecified', who = '', why = '', ...call } = resetOptions(options);
    const place = { ...placeOf(topic, name), ...startFields(START(start, 'start')) };
    const request = { ...place, state: STATE_CHOICES[state], dryRun, who, why };
    return dryRun
      ? this.call('ResetSubscription', request, call)
      : this.once('ResetSubscription', request, call);
  }

  /**
   * Stops delivery of the whole subscription, or of one group. Consumers may still handle what they
   * hold. A pause of the whole subscription resolves when it is stored; each node stops delivering
   * when it learns of it. Throws UNKNOWN_GROUP.
   */
  async pause(
    topic: string,
    name: string,
    options: ActorOptions & { readonly group?: string | undefined } = {},
  ): Promise<void> {
    const { group = '', who = '', why = '', ...call } = pauseOptions(options);
    await this.call('PauseSubscription', { ...placeOf(topic, name), group, who, why }, call);
  }

  /**
   * Ends the pause of the whole subscription, or of one group. Groups that were paused by name stay
   * paused when the whole subscription continues. Throws UNKNOWN_GROUP.
   */
  async resume(
    topic: string,
    name: string,
    options: ActorOptions & { readonly group?: string | undefined } = {},
  ): Promise<void> {
    const { group = '', who = '', why = '', ...call } = pauseOptions(options);
    await this.call('ResumeSubscription', { ...placeOf(topic, name), group, who, why }, call);
  }

  /**
   * Makes `sequence` the head of a group again. Resolves with the number of messages that are
   * delivered again. Throws UNKNOWN_GROUP, SEQUENCE_OUT_OF_RANGE or GROUP_PARKED.
   */
  async rewindGroup(
    topic: string,
    name: string,
    group: string,
    sequence: number,
    options: RewindOptions = {},
  ): Promise<number> {
    const { state = 'unspecified', who = '', why = '', ...call } = rewindOptions(options);
    const head = uint64('SEQUENCE_OUT_OF_RANGE')(sequence, 'sequence');
    const request = { ...groupIn(topic, name, group), sequence: head, state: STATE_CHOICES[state], who, why };
    return (await this.once('RewindGroup', request, call)).repeatedMessages;
  }

  /** A group's committed state, if it has one. Throws INVALID_SUBSCRIPTION without steps. */
  async state(
    topic: string,
    name: string,
    group: string,
    options: CallOptions = {},
  ): Promise<Buffer | undefined> {
    const { state } = await this.call('GetState', groupIn(topic, name, group), callOptions(options));
    return state.length === 0 ? undefined : Buffer.from(state);
  }

  /**
   * Corrects the state of a parked group, which stays parked. `value` has up to 64 KiB; `null`
   * removes the state. Throws UNKNOWN_GROUP, GROUP_NOT_PARKED or HEAD_CHANGED. It does not retry
   * after an attempt with unknown outcome.
   */
  async setState(
    topic: string,
    name: string,
    group: string,
    value: string | Uint8Array | null,
    options: ResolveOptions = {},
  ): Promise<void> {
    const { who = '', why = '', headSequence = 0, ...call } = resolveOptions(options);
    const state = content(value === null ? '' : value, 'value');
    if (value?.length === 0) throw invalidArgument('value', 'it is empty; null removes the state');
    await this.once('SetState', { ...groupIn(topic, name, group), state, headSequence, who, why }, call);
  }

  /** Explains the state of one group, and what happens next. Throws UNKNOWN_GROUP. */
  async explainGroup(
    topic: string,
    name: string,
    group: string,
    options: CallOptions = {},
  ): Promise<GroupExplanation> {
    const answer = await this.call('ExplainGroup', groupIn(topic, name, group), callOptions(options));
    return withLife({ ...answer, state: stateName(answer.state) });
  }

  /**
   * Gives the parked groups one by one. If the stream breaks, it asks again, and gives no group
   * twice. The timeout applies to each such retry. Throws UNSUPPORTED if the node that answers is
   * too old for `cause`, `prefix`, `limit` or `after`.
   */
  parkedGroups(
    topic: string,
    name: string,
    options: ParkedGroupsOptions = {},
  ): AsyncGenerator<ParkedGroup & LegacyRouteEpoch, void, void> {
    return beginNow(() => {
      const { cause = '', prefix = '', after = '', limit = 0, ...call } = parkedOptions(options);
      const request = { ...placeOf(topic, name), cause, prefix, after, limit };
      const hasFilter = limit > 0 || cause + prefix + after !== '';
      return this.items(
        'ListParkedGroups',
        topic,
        call,
        (node) => node.listParkedGroups(request),
        ({ groups, filtered }) => {
          if (filtered || !hasFilter) return groups.map(withLife);
          const message =
            'the node has an earlier release, which cannot filter parked groups; upgrade it, or list all parked groups';
          throw new SeriatimError('UNSUPPORTED', message);
        },
        // A second attempt could exceed `limit`, and such a list has only one page anyway.
        limit > 0 ? undefined : parkedKey,
      );
    });
  }

  /**
   * Lets a parked group continue. Resolves with the number of messages that were settled without
   * delivery, and the number that wait now. Throws UNKNOWN_GROUP, GROUP_NOT_PARKED or HEAD_CHANGED,
   * and for a replacement also INVALID_MESSAGE, MESSAGE_TOO_LARGE or OVERLOADED.
   */
  async resolveGroup(
    topic: string,
    name: string,
    group: string,
    resolution: GroupResolution,
    options: ResolveOptions = {},
  ): Promise<{ readonly settled: number; readonly waiting: number }> {
    const { who = '', why = '', headSequence = 0, ...call } = resolveOptions(options);
    const request = {
      ...groupIn(topic, name, group),
      headSequence,
      who,
      why,
      ...resolutionFields(group, RESOLUTION(resolution, 'resolution')),
    };
    const { settledMessages, waitingMessages } = await this.once('ResolveGroup', request, call);
    return { settled: settledMessages, waiting: waitingMessages };
  }

  /**
   * Lists who did what and why, newest first, for the whole subscription or one group. `limit` is 1
   * to 1,000; default 100.
   */
  async actions(
    topic: string,
    name: string,
    options: CallOptions & { readonly group?: string | undefined; readonly limit?: number | undefined } = {},
  ): Promise<readonly SubscriptionAction[]> {
    const { group = '', limit = ACTIONS_DEFAULT, ...call } = actionsOptions(options);
    const request = { ...placeOf(topic, name), group, limit };
    return (await this.call('ListSubscriptionActions', request, call)).actions;
  }
}

function placeOf(topic: string, name: string): Pick<NewSubscription, 'topic' | 'name'> {
  return { topic: nameText(topic, 'topic'), name: nameText(name, 'name') };
}

function groupIn(topic: string, name: string, group: string): ExplainGroupRequest {
  return { ...placeOf(topic, name), group: nameText(group, 'group') };
}

/** Each partition can have a group without a name. */
const parkedKey = ({ group, partition }: ParkedGroup): string =>
  group === '' ? `${partition}` : `/${group}`;
