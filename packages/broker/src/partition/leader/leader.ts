import type { ShardId } from '@seriatim/multiraft';
import type {
  AppendAnswer,
  AppendBatch,
  OldRoute,
  WriterOpening,
  WriterPosition,
} from '../../contracts/cluster.ts';
import { delayTime } from '../../contracts/node-time.ts';
import type { RetentionChange, RetentionPreview } from '../../contracts/partition.ts';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import type { GroupNumber } from '../state/group-key.ts';
import { Appender, isFromProducer } from './append/appender.ts';
import { appendRefusal } from './append/pending-batch.ts';
import { WriterOpener } from './append/writer-opener.ts';
import { runsFirstAttempt } from './dispatch/first-attempts.ts';
import type { SubscriptionLimits } from './dispatch/limits.ts';
import { PartitionSubscriptions } from './dispatch/partition-subscriptions.ts';
import { GroupExpiry } from './expiry/group-expiry.ts';
import { IdExpiry } from './ids/id-expiry.ts';
import { MovedIdExpiry } from './ids/moved-id-expiry.ts';
import { GroupAdministration } from './operator/group-administration.ts';
import { SubscriptionReports } from './operator/subscription-reports.ts';
import { ReplyExpirer } from './replies/reply-expirer.ts';
import { ReplyWaits } from './replies/reply-waits.ts';
import { BacklogGate } from './retention/backlog-gate.ts';
import { ExpiredMessages } from './retention/expired-messages.ts';
import { Holds } from './retention/holds.ts';
import { RetentionCheck } from './retention/retention-check.ts';
import { previewRetention, type RetentionPreviewOptions } from './retention/retention-preview.ts';
import { StateCarrier } from './retention/state-carrier.ts';
import type { RouteRemover } from './routes/route-remover.ts';
import { UnusedRoutes } from './routes/unused-routes.ts';
import { GroupSleep } from './sleep/group-sleep.ts';
import { IdleGroups } from './sleep/idle-groups.ts';
import { ScheduledWakes } from './sleep/scheduled-wakes.ts';
import { Outboxes } from './steps/outboxes.ts';
import { StepCleaner } from './steps/step-cleaner.ts';
import { StepEntries } from './steps/step-entries.ts';
import { boundPorts, type WaitedPorts } from './term/bound-ports.ts';
import type { LeaderContext } from './term/leader-context.ts';
import { forCaller } from './term/refusals.ts';
import type { Term } from './term/term.ts';
import { ClearedTimerCleaner } from './timers/cleared-timer-cleaner.ts';
import { FiredTimerCleaner } from './timers/fired-timer-cleaner.ts';
import { TimerAdministration } from './timers/timer-administration.ts';
import { TimerClearings } from './timers/timer-clearings.ts';
import { TimerFiring } from './timers/timer-firing.ts';

const NO_SPACE =
  "the disk of the partition's leader, or of a replica that its majority needs, is nearly full; start the nodes and consumers that are down, free space, delete a topic, or shorten a retention";

/** What a leader gets from its replica. */
export interface LeaderOptions extends LeaderContext, WaitedPorts {
  readonly shardId: ShardId;
  readonly remover: RouteRemover;
  readonly limits: SubscriptionLimits;
}

/**
 * Everything that only the leader of a partition does. The replica makes it at an election, and
 * drops it at the end of the term. Appends can queue at once; all other work starts when the term
 * is confirmed. Each part knows only the parts that are made before it.
 */
export class Leader {
  readonly term: Term;
  readonly subscriptions: PartitionSubscriptions;
  readonly administration: GroupAdministration;
  readonly timers: TimerAdministration;
  readonly retention: RetentionCheck;
  readonly outboxes: Outboxes;
  readonly idleGroups: IdleGroups;
  readonly reports: SubscriptionReports;
  readonly replyWaits: ReplyWaits;
  readonly #options: LeaderOptions;
  readonly #replyExpirer: ReplyExpirer;
  readonly #entries: StepEntries;
  readonly #appender: Appender;
  readonly #sleep: GroupSleep;
  readonly #opener: WriterOpener;
  readonly #cleaner: StepCleaner;
  readonly #movedIds: MovedIdExpiry;
  readonly #timerCleaner: FiredTimerCleaner;
  readonly #firing: TimerFiring;
  readonly #wakes: ScheduledWakes;
  readonly #idExpiry: IdExpiry;
  readonly #expiry: GroupExpiry;
  readonly #expired: ExpiredMessages;
  readonly #preview: RetentionPreviewOptions;

  constructor(options: LeaderOptions) {
    const { remover, term } = options;
    const ports = boundPorts(options);
    this.#entries = new StepEntries({ readAllowance: options.readAllowance, source: ports.source, term });
    const base = { ...options, ...ports, entries: this.#entries };
    const isHandling = (id: number): boolean => {
      const dispatcher = this.subscriptions.dispatchers.get(id as SubscriptionId);
      return dispatcher !== undefined && runsFirstAttempt(dispatcher);
    };
    const outboxes = new Outboxes({ ...base, isHandling });
    const removeRoutes = (routes: readonly OldRoute[]): void => void remover.remove(routes);
    const holds = new Holds(base);
    // `append` stops producers earlier.
    const appender = new Appender({
      ...base,
      backlog: new BacklogGate({ ...base, holds }),
      diskHasRoom: options.diskTakesBacklog,
      onOldRoutes: removeRoutes,
    });
    const sleep = new GroupSleep({ ...base, appender });
    const context = { ...base, appender, clearings: new TimerClearings(base), outboxes, sleep };

    const unusedRoutes = new UnusedRoutes(context);
    // A first message by such a route may be in the log behind the producer's fence.
    const closeRoutes = (routes: readonly OldRoute[]): void => term.spawn(() => unusedRoutes.close(routes));
    this.#opener = new WriterOpener({ ...context, onOldRoutes: closeRoutes, onMovedRoutes: removeRoutes });

    const subscriptions = new PartitionSubscriptions(context);
    const administration = new GroupAdministration({ ...context, holds, subscriptions });
    const firing = new TimerFiring(context);
    const clearedTimers = new ClearedTimerCleaner(context);
    this.timers = new TimerAdministration({ ...context, clearedTimers });
    this.#timerCleaner = new FiredTimerCleaner(context);

    const idExpiry = new IdExpiry(context);
    this.#movedIds = new MovedIdExpiry(context);

    const idleGroups = new IdleGroups({ ...context, subscriptions });
    const expiry = new GroupExpiry({ ...context, idleGroups, subscriptions, unusedRoutes });
    this.#cleaner = new StepCleaner({ ...context, subscriptions });
    const review = async (groups: readonly GroupNumber[]): Promise<void> => {
      await this.#cleaner.dropStatesOf(groups);
      await expiry.endAmong(groups);
    };
    const wakes = new ScheduledWakes({ ...context, idleGroups, review });
    const carrier = new StateCarrier({ ...context, idleGroups });
    const retention = new RetentionCheck({ ...context, administration, carrier, holds, subscriptions });
    this.reports = new SubscriptionReports({ ...context, holds, subscriptions });
    this.#expired = new ExpiredMessages({ ...context, subscriptions });
    this.#preview = { ...context, holds, subscriptions };

    this.replyWaits = new ReplyWaits({ ...context, subscriptions });
    this.#replyExpirer = new ReplyExpirer(context);

    this.term = term;
    this.subscriptions = subscriptions;
    this.administration = administration;
    this.retention = retention;
    this.outboxes = outboxes;
    this.idleGroups = idleGroups;
    this.#options = options;
    this.#appender = appender;
    this.#sleep = sleep;
    this.#firing = firing;
    this.#wakes = wakes;
    this.#idExpiry = idExpiry;
    this.#expiry = expiry;
    term.onConfirmed(() => {
      const parts = [outboxes, appender, subscriptions, clearedTimers, firing, idleGroups, expiry, wakes];
      for (const part of parts) part.start();
      idExpiry.start();
      // These come after the outboxes, which put each new entry into the cache.
      this.replyWaits.start();
      this.#replyExpirer.start();
      holds.searchIfIdle();
      this.#expired.start();
      this.#startUpkeep();
    });
  }

  /** See Partition.append. */
  append(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    if (this.#lacksSpaceFor(batch)) return Promise.resolve(appendRefusal('DISK_FULL', NO_SPACE));
    return this.#sleep.append(batch, deadline);
  }

  /** See Partition.appendAhead. */
  appendAhead(batch: AppendBatch, routeEpoch: number, deadline: number): Promise<AppendAnswer> | null {
    return this.#lacksSpaceFor(batch) ? null : this.#appender.appendAhead(batch, routeEpoch, deadline);
  }

  /** True for the batch of a producer, if the rest of the disk is kept for backlogs. */
  #lacksSpaceFor(batch: AppendBatch): boolean {
    return !this.#options.diskHasRoom() && isFromProducer(this.#options, batch);
  }

  /** See Partition.openWriter. */
  openWriter(opening: WriterOpening, deadline: number): Promise<readonly WriterPosition[]> {
    const names = opening.groups.map(({ name }) => name);
    return forCaller(this.#sleep.whileAwake(names, () => this.#opener.open(opening, deadline), 'present'));
  }

  /** See Partition.previewRetention. */
  previewRetention(change: RetentionChange): Promise<RetentionPreview> {
    return previewRetention(this.#preview, change);
  }

  /** For a test node. See IdExpiry.nextTime. */
  get nextIdReview(): number {
    return this.#idExpiry.nextTime;
  }

  /** For a test node whose clock has jumped: begins what has become due. */
  followJump(): Promise<void> {
    const { clock, state } = this.#options;
    return this.term.run(() => {
      for (const { id } of state.subscriptions.all())
        this.subscriptions.dispatcher(id)?.endDelays(delayTime(clock));
      this.#firing.wake();
      return Promise.all([this.#wakes.wakeForTimers(), this.#idExpiry.review()]);
    });
  }

  /** For a test node: ends unused groups now, and lets idle ones sleep. */
  expireGroups(): Promise<void> {
    return this.term.run(async () => {
      await this.#wakes.reviewMoved();
      await this.#expiry.runRound();
      await this.#options.remover.remove([]);
    });
  }

  /** Removes what is no longer needed. It runs regularly, and when a test's clock has jumped. */
  keepUp(): Promise<unknown> {
    this.#entries.tidy();
    for (const dispatcher of this.subscriptions.dispatchers.values()) dispatcher.tidy();
    const rounds = [
      this.retention.run(),
      this.#expired.round.runIfIdle(),
      this.#cleaner.round.runIfIdle(),
      this.#replyExpirer.round.runIfIdle(),
      this.#timerCleaner.round.runIfIdle(),
      this.#movedIds.round.runIfIdle(),
    ];
    // The disk might have space again.
    this.subscriptions.wakeSteps();
    return Promise.all(rounds);
  }

  /** The rhythm counts from the opening of the replica, so that short terms do not put it off. */
  #startUpkeep(): void {
    const { acrossTerms, clock, config } = this.#options;
    const interval = config.retentionIntervalMilliseconds;
    const first = interval - ((clock.now() - acrossTerms.openedAt) % interval);
    this.term.every(interval, () => this.term.spawn(() => this.keepUp()), first);
  }
}
