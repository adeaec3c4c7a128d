import { RefusalError } from '@seriatim/protocol';
import { type ActionFilter, selectsAction } from '../../../contracts/action-filter.ts';
import type { AwakeCount } from '../../../contracts/awake-count.ts';
import { byGroupName, selects } from '../../../contracts/causes.ts';
import type { Offset, TopicId } from '../../../contracts/cluster.ts';
import type { DeletedStay, StayToDelete } from '../../../contracts/deletion.ts';
import { groupEtag } from '../../../contracts/etag.ts';
import type {
  GroupRoute,
  IdGap,
  IdPiece,
  MovedIdsQuestion,
  Remainder,
  SealedGroups,
  StayRange,
  StaySize,
  StayToCancel,
  StayToDiscard,
  SubscriptionGeneration,
} from '../../../contracts/move.ts';
import type { GroupResult, PartitionPlan, PlannedGroup } from '../../../contracts/repair.ts';
import type { SleepLoss } from '../../../contracts/sleep-damage.ts';
import type { StepPage, StepPageQuestion } from '../../../contracts/step-list.ts';
import type {
  ForwardedPosition,
  GroupOutbox,
  OutboxesStatus,
  StatePage,
  StatePageQuestion,
  StayQuestion,
  StayState,
} from '../../../contracts/steps.ts';
import {
  type ActionRecord,
  type Actor,
  type GroupAction,
  type GroupActionResult,
  type GroupExplanation,
  PARKED_PAGE_MAX,
  type ParkedFilter,
  type ParkedGroupStatus,
  type PartitionAdministration,
  type PartitionLagStatus,
  type PinnedStart,
  type PositionChange,
  type PositionPreview,
  type Resolution,
  type StartPosition,
  type SubscriptionId,
  type WaitingFilter,
  type WaitingGroupStatus,
} from '../../../contracts/subscription.ts';
import { byLoad, type PartitionTraffic, SETTLED_MILLISECONDS } from '../../../contracts/traffic.ts';
import { FirstItems } from '../../../runtime/first-items.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { groupAt, groupNumbers, nameKey } from '../../state/former-groups.ts';
import {
  type GroupKey,
  type GroupNumber,
  groupOfKey,
  keyOfGroup,
  NO_KEY,
  UNGROUPED_KEY,
} from '../../state/group-key.ts';
import {
  encodeInstall,
  encodeSeal,
  installationOf,
  partlySealed,
  requireInstalled,
  sealedRecords,
} from '../../state/group-move.ts';
import { encodeInstallIds, idGap, idPiece } from '../../state/ids/id-pieces.ts';
import { type StayView, viewOfGroup } from '../../state/stay-view.ts';
import { NO_STATE } from '../../state/steps/step-command.ts';
import { encodePosition } from '../../state/subscription-command.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import { FLAG_PARKED, FLAG_PAUSED } from '../../state/subscription-rows.ts';
import type { Appender } from '../append/appender.ts';
import type { SubscriptionsContext } from '../dispatch/dispatch-context.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { type StepPageOptions, stepPage } from '../history/step-page.ts';
import { keepsMovedIds } from '../ids/moved-id-expiry.ts';
import { sealableGroups } from '../ids/sealable-groups.ts';
import { LaterStays, type LaterStaysOptions, stayRanges, staySizes } from '../moves/later-stays.ts';
import { remainderOf, unsettledIfReplied } from '../moves/remainders.ts';
import { type AwakeCountOptions, countAwake } from '../sleep/awake-count.ts';
import { groupMemory } from '../sleep/group-memory.ts';
import { type MovedStatesOptions, stateOfStay, stayState } from '../steps/moved-states.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import { type StatePageOptions, statePage } from '../steps/state-page.ts';
import { committed } from '../term/committed.ts';
import { GroupRef } from '../term/group-ref.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { forCaller, orElse } from '../term/refusals.ts';
import type { TermSleepers } from '../term/term-sleepers.ts';
import { Walk } from '../term/walk.ts';
import { type DamageDiscardOptions, discardDamaged } from './damage-discard.ts';
import { GroupDeletion, type GroupDeletionOptions } from './group-deletion.ts';
import { explain } from './group-explanation.ts';
import { GroupOperator } from './group-operator.ts';
import { repairGroups } from './group-repair.ts';
import { blockageOf, isHeadGone, keyOf } from './group-standing.ts';
import { recallLeases } from './lease-recall.ts';
import { eachParked } from './parked-groups.ts';
import { positionPreview } from './position-preview.ts';
import { planParked, planRetrying } from './repair-plan.ts';
import { findStart } from './start-position.ts';
import { subscriptionLag } from './subscription-lag.ts';
import { headAhead } from './timer-ahead.ts';
import { untilCommitted } from './wait-until.ts';
import { waitingList } from './waiting-list.ts';

const QUICK_RECORDS_MAX = 4_096;

/** What administration needs. */
export interface GroupAdministrationOptions
  extends Pick<SubscriptionsContext, 'limits' | 'log' | 'partition' | 'term' | 'sleep'>,
    Pick<
      LeaderContext,
      'acrossTerms' | 'catchUp' | 'config' | 'keepsDeletedIds' | 'notesHistory' | 'memory' | 'settings'
    >,
    AwakeCountOptions,
    DamageDiscardOptions,
    StatePageOptions,
    LaterStaysOptions,
    MovedStatesOptions {
  readonly holds: { historyEndAfter(before: SubscriptionProgress | undefined): number };
  readonly outboxes: Outboxes;
  readonly source: StatePageOptions['source'] & StepPageOptions['source'];
  readonly sleeping: TermSleepers;
  readonly subscriptions: PartitionSubscriptions;
  readonly appender: Pick<Appender, 'changeGroups' | 'ids' | 'timers'> & GroupDeletionOptions['appender'];
}

/**
 * Serves operators at the partition's leader: shows the state of subscriptions, and acts on their
 * groups.
 */
export class GroupAdministration implements PartitionAdministration {
  readonly #options: GroupAdministrationOptions;
  readonly #operator: GroupOperator;
  readonly #deletion: GroupDeletion;
  readonly #later: LaterStays;
  #goingBack = 0;
  /** Resolves when the last removal is applied, or has failed. */
  #removal: Promise<unknown> | null = null;

  constructor(options: GroupAdministrationOptions) {
    this.#options = options;
    this.#later = new LaterStays(options);
    this.#operator = new GroupOperator({ ...options, later: this.#later });
    this.#deletion = new GroupDeletion({
      ...options,
      // A new generation would deliver the group until the deletion is applied.
      isActedOn: (all, key) => this.#goingBack > 0 || all.some((one) => this.#operator.isActing(one, key)),
    });
  }

  /**
   * Runs a removal of records, unless a rewind or a new start is pending, which needs them. One
   * that comes meanwhile waits, so that it sees what is left.
   */
  async unlessGoingBack(remove: () => Promise<unknown>): Promise<void> {
    if (this.#goingBack > 0) return;
    this.#removal = remove();
    await this.#removal;
    this.#removal = null;
  }

  changePosition(change: PositionChange, deadline: number): Promise<PinnedStart> {
    return this.#byGoingBack(deadline, () => this.#changePosition(change));
  }

  async #changePosition(change: PositionChange): Promise<PinnedStart> {
    const { state, log, clock, holds, notesHistory, subscriptions } = this.#options;
    const { subscription, generation, operation, type } = change;
    const before = state.subscriptions.get(subscription);
    const isThere = before !== undefined && before.generation >= generation;
    if (type === 'pin' && isThere) return pinned(before.generation, before.start);
    if (type === 'drop' && before === undefined) return pinned(generation, 0);
    // This node does not know the subscription: it may be new, or deleted. The caller repeats the
    // call.
    if (type === 'pin' && !subscriptions.isDefined(subscription)) {
      const message = `subscription ${subscription} is not known on this node yet; try again`;
      throw new RefusalError('NOT_READY', message);
    }
    const { floor, removed } =
      type === 'drop' ? { floor: 0, removed: 0 } : await findStart(change.start, log);
    const historyEnd = holds.historyEndAfter(before);
    const time = clock.wallTime();
    // What lies before the start counts as done.
    const position = { type, time, subscription, generation, operation, floor, done: floor };
    const command = encodePosition({
      ...position,
      clearsState: change.start.clearsState,
      ...(type === 'pin' && notesHistory() && { removed, historyEnd: floor < historyEnd ? historyEnd : 0 }),
    });
    await this.#options.term.commitForCaller(command);
    const after = state.subscriptions.get(subscription);
    return pinned(after?.generation ?? generation, after?.start ?? floor);
  }

  preview(subscription: SubscriptionId, start: StartPosition, deadline: number): Promise<PositionPreview> {
    return this.#by(deadline, async () => {
      const dispatcher = this.#dispatcher(subscription);
      const { floor, removed } = await findStart(start, this.#options.log);
      return { ...(await positionPreview(dispatcher, floor)), removedMessages: removed };
    });
  }

  lag(subscription: SubscriptionId, topGroups: number, deadline: number): Promise<PartitionLagStatus> {
    return this.#by(deadline, () => this.#lag(subscription, topGroups));
  }

  quickLag(subscription: SubscriptionId, topGroups: number, deadline: number): Promise<PartitionLagStatus> {
    return this.#by(deadline, () => this.#lag(subscription, topGroups, QUICK_RECORDS_MAX));
  }

  explain(subscription: SubscriptionId, group: string, deadline: number): Promise<GroupExplanation> {
    return this.#byAwake([group], deadline, async () => {
      const dispatcher = this.#dispatcher(subscription);
      const key = this.#key(dispatcher, group);
      const memory = key === UNGROUPED_KEY ? null : groupMemory(this.#options, groupOfKey(key));
      const { standing, ...explanation } = await explain(
        dispatcher,
        key,
        this.#options.outboxes.isStuck(subscription, key),
      );
      await this.#untilStateCommitted(dispatcher, key);
      const later = (await this.#later.messages([key])).get(key) ?? 0;
      const lastSequence = explanation.lastSequence + later;
      return { ...explanation, memory, lastSequence, etag: groupEtag(standing, lastSequence) };
    });
  }

  parked(
    subscription: SubscriptionId,
    after: string | null,
    deadline: number,
  ): Promise<readonly ParkedGroupStatus[]> {
    return this.#byAwake(after === null ? [] : [after], deadline, async () => {
      const from = after === null ? NO_KEY : this.#key(this.#dispatcher(subscription), after);
      return this.#parkedPage(subscription, async (dispatcher) => {
        const { rows } = dispatcher.applied;
        const keys = new FirstItems<GroupKey>(PARKED_PAGE_MAX, (a, b) => a - b);
        await new Walk(this.#options).each(
          () => rows.count,
          (row) => {
            if ((rows.flags(row) & FLAG_PARKED) !== 0 && rows.key(row) > from) keys.add(rows.key(row));
          },
        );
        return keys.take();
      });
    });
  }

  parkedByName(
    subscription: SubscriptionId,
    filter: ParkedFilter,
    limit: number,
    deadline: number,
  ): Promise<readonly ParkedGroupStatus[]> {
    return this.#by(deadline, async () => {
      return this.#parkedPage(subscription, async (dispatcher) => {
        const first = new FirstItems<{ key: GroupKey; group: string }>(limit, byGroupName);
        await eachParked(dispatcher, ({ cause, key }) => {
          const group = dispatcher.state.nameOf(key);
          if (selects(filter, group, () => cause.id)) first.add({ key, group });
        });
        return first.take().map(({ key }) => key);
      });
    });
  }

  waiting(
    subscription: SubscriptionId,
    filter: WaitingFilter,
    limit: number,
    deadline: number,
  ): Promise<readonly WaitingGroupStatus[]> {
    const options = { later: this.#later, outboxes: this.#options.outboxes };
    return this.#by(deadline, () => waitingList(options, this.#dispatcher(subscription), filter, limit));
  }

  recall(
    subscription: SubscriptionId,
    group: string | null,
    milliseconds: number,
    deadline: number,
  ): Promise<readonly string[]> {
    const { catchUp, clock } = this.#options;
    const end = clock.now() + milliseconds;
    return this.#by(deadline, async () => {
      if (group === null && !this.#dispatcher(subscription).settings().paused) await catchUp(deadline);
      return recallLeases(this.#options, this.#dispatcher(subscription), group, end - clock.now());
    });
  }

  act(
    subscription: SubscriptionId,
    group: string,
    action: GroupAction,
    deadline: number,
  ): Promise<GroupActionResult> {
    const run = (): Promise<GroupActionResult> =>
      this.#options.sleep.whileAwake([Buffer.from(group, 'utf8')], () => {
        this.#deletion.requireIdle(group);
        const dispatcher = this.#dispatcher(subscription);
        const blocked = action.type === 'discard-sends' ? this.#blockedKey(subscription, group) : undefined;
        return this.#operator.act(dispatcher, blocked ?? this.#key(dispatcher, group), action, deadline);
      });
    return action.type === 'rewind' ? this.#byGoingBack(deadline, run) : this.#by(deadline, run);
  }

  deleteStay(stay: StayToDelete, deadline: number): Promise<DeletedStay | null> {
    return this.#deletion.withoutOvertaking(stay.group, () =>
      this.#byAwake([stay.group], deadline, () => this.#deletion.delete(stay, deadline)),
    );
  }

  hasReasons(group: string, deadline: number): Promise<boolean> {
    return this.#by(deadline, async () => this.#deletion.hasReasons(group));
  }

  forgetReasons(group: string, deadline: number): Promise<void> {
    return this.#by(deadline, () => this.#deletion.forgetReasons(group));
  }

  plan(
    subscription: SubscriptionId,
    cause: string,
    groupsMax: number,
    deadline: number,
  ): Promise<PartitionPlan> {
    return this.#by(deadline, () =>
      planParked(this.#dispatcher(subscription), this.#options.partition, cause, groupsMax),
    );
  }

  planRetrying(
    subscription: SubscriptionId,
    cause: string,
    groupsMax: number,
    deadline: number,
  ): Promise<PartitionPlan> {
    return this.#by(deadline, () =>
      planRetrying(this.#dispatcher(subscription), this.#options.partition, cause, groupsMax),
    );
  }

  repair(
    subscription: SubscriptionId,
    groups: readonly PlannedGroup[],
    resolution: Resolution | null,
    deadline: number,
  ): Promise<readonly GroupResult[]> {
    const names = groups.map(({ group }) => group);
    return this.#byAwake(names, deadline, () =>
      repairGroups(this.#operator, this.#dispatcher(subscription), groups, resolution, deadline),
    );
  }

  offsetAt(time: number, deadline: number): Promise<number> {
    return this.#by(deadline, () => this.#options.log.offsetAtTime(time));
  }

  waitsFor(subscription: SubscriptionId, group: string, deadline: number): Promise<number | null> {
    return this.#by(deadline, async () => {
      const { movesOf, sleeping } = this.#options;
      const { id, generation } = this.#dispatcher(subscription).applied;
      // The group may be on its way to yet another partition.
      const stays = await sleeping.staysFor(group, 'present', (here) => here.at(-1)?.earlier ?? []);
      const about = { id: id, generation };
      for (const { partition: earlier, routeEpoch } of stays) {
        const [left] = await movesOf(earlier).remainders(about, [{ group, routeEpoch }], deadline);
        if (left === 'unsettled') return earlier;
      }
      return null;
    });
  }

  seal(routes: readonly GroupRoute[], deadline: number): Promise<SealedGroups> {
    const leaving = routes.map(({ group }) => group);
    return this.#byAwake(leaving, deadline, () => this.#seal(routes));
  }

  async #seal(routes: readonly GroupRoute[]): Promise<SealedGroups> {
    const { appender, partition, state } = this.#options;
    const groups = sealableGroups(this.#options, appender.ids, routes);
    const names = groups.map(({ group }) => Buffer.from(group, 'utf8'));
    const idsMax = SIZES.pieceIds;
    do {
      await committed((settle) =>
        appender.changeGroups(
          (planner) => ({ data: encodeSeal(groups, idsMax), change: planner.leaving(names) }),
          settle,
        ),
      );
    } while (partlySealed(state, groups).length > 0);
    return sealedRecords(state, partition, groups, (group) => this.#isStayNeeded(group), idsMax);
  }

  install(routeEpoch: number, sealed: SealedGroups, deadline: number): Promise<readonly IdGap[]> {
    return this.#byAwake(sealed.groups, deadline, () => this.#install(routeEpoch, sealed));
  }

  async #install(routeEpoch: number, sealed: SealedGroups): Promise<readonly IdGap[]> {
    const { appender, state } = this.#options;
    await committed((settle) =>
      appender.changeGroups((planner) => {
        const arriving = planner.takeNumbers(sealed.groups.length);
        const installation = installationOf(state, routeEpoch, sealed, arriving);
        const closingNames = sealed.groups.map((group) => nameKey(Buffer.from(group, 'utf8')));
        const change = { closing: [], closingNames, arriving, fences: installation.fences };
        return { data: encodeInstall(installation), change };
      }, settle),
    );
    requireInstalled(state, routeEpoch, sealed.groups);
    return sealed.ids.flatMap((ids) => idGap(state, routeEpoch, ids) ?? []);
  }

  idPiece(gap: IdGap, deadline: number): Promise<IdPiece> {
    return this.#by(deadline, async () => idPiece(this.#options.state, gap));
  }

  installIds(routeEpoch: number, { records, ...gap }: IdPiece, deadline: number): Promise<IdGap | null> {
    const { state, term } = this.#options;
    return this.#by(deadline, async () => {
      await term.commit(encodeInstallIds({ ...gap, routeEpoch, records }));
      return idGap(state, routeEpoch, gap);
    });
  }

  remainders(
    subscription: SubscriptionGeneration | null,
    groups: readonly GroupRoute[],
    deadline: number,
  ): Promise<readonly Remainder[]> {
    const { outboxes, sleeping, state, subscriptions } = this.#options;
    const inUse = (group: GroupNumber): boolean => subscriptions.uses(group);
    const answer = (stay: StayView | undefined): Remainder => {
      const dispatcher = subscription === null ? undefined : subscriptions.dispatcher(subscription.id);
      // A pause or a rewind that is not committed yet must hold the group back too.
      const isActedOn = dispatcher && stay && this.#operator.isActing(dispatcher, keyOfGroup(stay.group));
      if (isActedOn) return 'unsettled';
      return remainderOf({ state, inUse, outboxes }, subscription, stay);
    };
    const answerAll = (stays: readonly (StayView | undefined)[]): readonly Remainder[] =>
      subscription === null ? unsettledIfReplied(state, stays, stays.map(answer)) : stays.map(answer);
    return this.#by(deadline, async () => {
      const awake = groups.map(({ group, routeEpoch }) =>
        groupAt(state, Buffer.from(group, 'utf8'), routeEpoch),
      );
      if (state.sleep.lasting.sums.former === 0 || awake.every((group) => group >= 0))
        return answerAll(awake.map((group) => (group < 0 ? undefined : viewOfGroup(state, group))));
      return sleeping.staysOf(
        groups.map(({ group }) => group),
        (found) =>
          answerAll(
            groups.map(({ routeEpoch }, at) => found[at]?.find((stay) => stay.routeEpoch === routeEpoch)),
          ),
      );
    });
  }

  keepsMovedIds(questions: readonly MovedIdsQuestion[], deadline: number): Promise<readonly boolean[]> {
    return this.#by(deadline, async () => questions.map((one) => keepsMovedIds(this.#options.state, one)));
  }

  stays(groups: readonly string[], deadline: number): Promise<readonly (readonly StaySize[])[]> {
    const { partition, sleeping } = this.#options;
    return this.#by(deadline, () =>
      sleeping.staysOf(groups, (found) => found.map((here) => staySizes(here, partition))),
    );
  }

  discardStay(
    { id, generation }: SubscriptionGeneration,
    stay: StayToDiscard,
    actor: Actor,
    deadline: number,
  ): Promise<number> {
    return this.#byAwake([stay.group], deadline, () =>
      this.#operator.discardStay(this.#dispatcher(id), generation, stay, actor, deadline),
    );
  }

  stayRanges(group: string, deadline: number): Promise<readonly StayRange[]> {
    const { partition, sleeping } = this.#options;
    return this.#by(deadline, () =>
      sleeping.staysFor(group, 'present', (stays) => {
        const present = stays.at(-1);
        if (present?.isFormer) throw new RefusalError('STALE_ROUTE', 'the group moves; try again');
        return present === undefined ? [] : stayRanges(present, partition);
      }),
    );
  }

  cancelStay(
    { id, generation }: SubscriptionGeneration,
    stay: StayToCancel,
    deadline: number,
  ): Promise<number> {
    return this.#byAwake([stay.group], deadline, () => {
      this.#deletion.requireIdle(stay.group);
      return this.#operator.cancelStay(this.#dispatcher(id), generation, stay, deadline);
    });
  }

  storedState(subscription: SubscriptionId, name: string, deadline: number): Promise<{ stored: Uint8Array }> {
    return this.#by(deadline, () =>
      this.#options.sleeping.staysFor(name, 'present', async (stays) => {
        const stay = stays.at(-1);
        if (stay === undefined) return { stored: NO_STATE };
        if (stay.isFormer) throw new RefusalError('STALE_ROUTE', 'the group moves; try again');
        return { stored: await stateOfStay(this.#options, { name, stay }, { subscription }, deadline) };
      }),
    );
  }

  stayState(question: StayQuestion, deadline: number): Promise<StayState | null> {
    return this.#by(deadline, () => stayState(this.#options, question));
  }

  statePage(question: StatePageQuestion, deadline: number): Promise<StatePage> {
    return this.#by(deadline, () => statePage(this.#options, question, deadline));
  }

  stepPage(question: StepPageQuestion, deadline: number): Promise<StepPage> {
    return this.#by(deadline, () => stepPage(this.#options, question));
  }

  blockages(
    subscription: number,
    stays: readonly GroupRoute[],
    deadline: number,
  ): Promise<readonly string[]> {
    const { state } = this.#options;
    return this.#by(deadline, async () => {
      const progress = state.subscriptions.get(subscription);
      // A parked or paused stay does not sleep.
      return stays.map(({ group, routeEpoch }) => {
        const stay = groupAt(state, Buffer.from(group, 'utf8'), routeEpoch);
        return progress === undefined || stay < 0 ? '' : blockageOf(progress, keyOfGroup(stay));
      });
    });
  }

  groupOutbox(subscription: number, group: string, deadline: number): Promise<GroupOutbox> {
    return this.#by(deadline, async () => this.#options.outboxes.describe(subscription, group));
  }

  forwardedPosition(subscription: number, topic: TopicId, deadline: number): Promise<ForwardedPosition> {
    return this.#by(deadline, async () => this.#options.outboxes.forwardedPosition(subscription, topic));
  }

  outboxesStatus(deadline: number): Promise<OutboxesStatus> {
    return this.#by(deadline, async () => {
      const { outboxes, state, subscriptions } = this.#options;
      subscriptions.dropDeleted();
      const isDone = [...state.subscriptions.all()].length === 0 && state.steps.outboxes.size === 0;
      return { unsent: outboxes.unsentToOthers, isDone };
    });
  }

  awakeGroups(deadline: number): Promise<AwakeCount> {
    return this.#by(deadline, () => countAwake(this.#options));
  }

  discardDamaged(entry: number, lostPartitions: readonly number[], deadline: number): Promise<SleepLoss> {
    return this.#by(deadline, () => discardDamaged(this.#options, entry, lostPartitions, deadline));
  }

  traffic(groupsMax: number, deadline: number): Promise<PartitionTraffic> {
    return this.#by(deadline, async () => {
      const { clock, state } = this.#options;
      if (clock.now() - this.#options.acrossTerms.openedAt < SETTLED_MILLISECONDS) {
        throw new RefusalError('NOT_READY', 'this replica was opened less than 30 s ago; ask again later');
      }
      const { former, names, traffic } = state;
      const time = clock.wallTime();
      const groups = [...traffic.groups(time)]
        .filter(([group]) => names.has(group) && !former.has(group))
        .sort(([, left], [, right]) => byLoad(left, right))
        .slice(0, groupsMax)
        .map(([group, rates]) => ({ group: state.nameOf(keyOfGroup(group)), ...rates }));
      return { ...traffic.total(time), groups };
    });
  }

  actions(
    subscription: SubscriptionId,
    group: string | null,
    limit: number,
    deadline: number,
  ): Promise<readonly ActionRecord[]> {
    return this.filteredActions(
      subscription,
      { group, operatorsOnly: false, untilMs: null },
      limit,
      deadline,
    );
  }

  filteredActions(
    subscription: SubscriptionId,
    filter: ActionFilter,
    limit: number,
    deadline: number,
  ): Promise<readonly ActionRecord[]> {
    const { group } = filter;
    return this.#by(deadline, async () => {
      const dispatcher = this.#dispatcher(subscription);
      const found: ActionRecord[] = [];
      const { actions } = dispatcher.applied;
      for (let at = actions.length - 1; at >= 0 && found.length < limit; at--) {
        const kept = actions[at];
        if (kept === undefined || !selectsAction(filter, kept)) continue;
        const { time, action, key, ended, sequence, who, why } = kept;
        // Each stay of a group has its own key, so only the name finds all of its actions.
        const name = ended ?? dispatcher.state.nameOf(key);
        if (group === null || name === group) found.push({ time, action, group: name, sequence, who, why });
      }
      return found;
    });
  }

  async #lag(
    subscription: SubscriptionId,
    topGroups: number,
    recordsMax?: number,
  ): Promise<PartitionLagStatus> {
    const lag = await subscriptionLag(this.#dispatcher(subscription), topGroups, recordsMax);
    return { ...lag, groupsBlocked: this.#options.outboxes.stuckGroups(subscription).length };
  }

  /**
   * An operator reads the state after the head. If it lacked a step before that head, a correction
   * that names the head would overwrite the step.
   */
  async #untilStateCommitted({ progress }: SubscriptionDispatcher, key: GroupKey): Promise<void> {
    if (progress.effects.stateOf(key) !== undefined) await untilCommitted(this.#options, progress);
  }

  /** The key of the group's first stay that has a stuck send. */
  #blockedKey(subscription: SubscriptionId, group: string): GroupKey | undefined {
    const { outboxes, state } = this.#options;
    const keys = groupNumbers(state, group).map((stay) => keyOfGroup(stay));
    return keys.find((key) => outboxes.isStuck(subscription, key));
  }

  /** The groups whose keys `find` gives. It leaves out the groups that are resolved meanwhile. */
  async #parkedPage(
    subscription: SubscriptionId,
    find: (dispatcher: SubscriptionDispatcher) => Promise<GroupKey[]>,
  ): Promise<ParkedGroupStatus[]> {
    const dispatcher = this.#dispatcher(subscription);
    const found: ParkedGroupStatus[] = [];
    const parked = [...new Set(await find(dispatcher))];
    const groups = parked.map((key) => new GroupRef(dispatcher.state, key));
    const later = await this.#later.messages(parked);
    for (const group of groups) {
      const status = group.key === null ? null : await this.#parkedStatus(dispatcher, group.key);
      if (status === null || group.key === null) continue;
      found.push({ ...status, waiting: status.waiting + (later.get(group.key) ?? 0) });
    }
    // A page without a name would end the list, although more groups might follow.
    const isEmptied = found.length < parked.length && found.every(({ group }) => group === '');
    return isEmptied ? this.#parkedPage(subscription, find) : found;
  }

  async #parkedStatus(dispatcher: SubscriptionDispatcher, key: GroupKey): Promise<ParkedGroupStatus | null> {
    const { rows } = dispatcher.applied;
    if (!isStillParked(dispatcher, key)) return null;
    const row = rows.row(rows.find(key));
    const detail = rows.details.get(key);
    // During the reads, the group may be resolved, and another group may get its number.
    const group = dispatcher.state.nameOf(key);
    const last =
      key === UNGROUPED_KEY ? row.settled + 1 : this.#options.state.records.lastSequence(groupOfKey(key));
    // List the group even if its head can't be read now.
    const head = await dispatcher.kept.head(key, row.next).catch(orElse(undefined));
    const timer = await headAhead(dispatcher, key, row).catch(orElse(null));
    if (!isStillParked(dispatcher, key)) return null;
    const isGone = head !== undefined && isHeadGone(key, row, head, this.#options.state.lowWatermark);
    return {
      group,
      routeEpoch: row.routeEpoch,
      headSequence: timer?.sequence ?? row.settled + 1,
      headOffset: timer?.offset ?? (isGone ? row.next : (head?.offset ?? row.next)),
      waiting: Math.max(0, last - (isGone ? (head?.sequence ?? last + 1) - 1 : row.settled)),
      failures: row.failures,
      reason: detail?.reason ?? '',
      sinceMs: detail?.time ?? 0,
    };
  }

  /** Even a stay without messages can have a pause, a state from an operator, or ids. */
  #isStayNeeded(group: GroupNumber): boolean {
    const { state, subscriptions } = this.#options;
    const key = keyOfGroup(group);
    const mayGetState = [...state.subscriptions.all()].some(({ id }) => {
      const dispatcher = subscriptions.dispatcher(id);
      return dispatcher?.timers != null && this.#operator.isActing(dispatcher, key);
    });
    return this.#isPaused(key) || state.steps.hasState(group) || mayGetState || state.ids.has(group);
  }

  /** True if any subscription has paused the group, or has proposed to. */
  #isPaused(key: GroupKey): boolean {
    const { state, subscriptions } = this.#options;
    return [...state.subscriptions.all()].some(({ id, rows }) => {
      const proposedFlags = subscriptions.dispatcher(id)?.progress.rows.flagsOf(key) ?? 0;
      return ((rows.flagsOf(key) | proposedFlags) & FLAG_PAUSED) !== 0;
    });
  }

  #dispatcher(subscription: SubscriptionId): SubscriptionDispatcher {
    return this.#options.subscriptions.requireDispatcher(subscription);
  }

  #key(dispatcher: SubscriptionDispatcher, group: string): GroupKey {
    const key = keyOf(dispatcher, group);
    if (key >= 0) return key;
    throw new RefusalError('UNKNOWN_GROUP', `group ${JSON.stringify(group)} is not in this partition`);
  }

  #byAwake<T>(groups: readonly string[], deadline: number, run: () => Promise<T>): Promise<T> {
    const names = groups.map((group) => Buffer.from(group, 'utf8'));
    return this.#by(deadline, () => this.#options.sleep.whileAwake(names, run));
  }

  #byGoingBack<T>(deadline: number, run: () => Promise<T>): Promise<T> {
    return this.#by(deadline, async () => {
      this.#goingBack++;
      try {
        if (this.#removal !== null) await this.#removal;
        return await run();
      } finally {
        this.#goingBack--;
      }
    });
  }

  /**
   * Confirms that this replica leads, then calls `run`. Rejects with DEADLINE if that takes too
   * long.
   */
  #by<T>(deadline: number, run: () => Promise<T>): Promise<T> {
    const { acrossTerms, term } = this.#options;
    const message = 'the partition did not answer before the deadline; the request may still take effect';
    const late = (): Error => new RefusalError('DEADLINE', message, { outcome: 'unknown' });
    return acrossTerms.answers.by(deadline, forCaller(term.confirm().then(run)), late);
  }
}

function pinned(generation: number, floor: number): PinnedStart {
  return { generation, floor: floor as Offset };
}

/** False if the group was resolved, or its subscription was reset or deleted. */
function isStillParked({ applied, state }: SubscriptionDispatcher, key: GroupKey): boolean {
  return state.subscriptions.get(applied.id) === applied && (applied.rows.flagsOf(key) & FLAG_PARKED) !== 0;
}
