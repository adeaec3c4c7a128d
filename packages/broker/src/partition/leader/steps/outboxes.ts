import type { ErrorCode } from '@seriatim/protocol';
import type { TopicId } from '../../../contracts/cluster.ts';
import type {
  CheckedStep,
  ForwardedPosition,
  GroupOutbox,
  OutboxFigures,
  StepFigures,
  StuckSend,
  UnsentToGroup,
} from '../../../contracts/steps.ts';
import type { SubscriptionId } from '../../../contracts/subscription.ts';
import { Listeners } from '../../../runtime/listeners.ts';
import { groupNumbers } from '../../state/former-groups.ts';
import { type GroupKey, type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { DrainTurns, type DrainTurnsOptions } from './drain-turns.ts';
import { Forwarder, STUCK_MILLISECONDS } from './forwarder.ts';
import { oldestTarget, stuckSendOf, unsentOf, unsentToOthers } from './outbox-reports.ts';
import type { StepEntries } from './step-entries.ts';

/** While the disk takes no emits, steps wait at this size of their outbox. */
const FULL_DISK_UNSENT_BYTES_MAX = 1024 * 1024;
/** A smaller step counts out of turn, which is cheaper than running its handler again. */
const LARGE_STEP_BYTES = 64 * 1024;

type Disk = 'claimCopy' | 'diskHasReserve' | 'diskTakesBacklog';
type Shared = Disk | 'clock' | 'config' | 'emits' | 'readAllowance' | 'state' | 'term' | 'topic';

export interface OutboxesOptions extends Pick<LeaderContext, Shared>, DrainTurnsOptions {
  readonly entries: StepEntries;
}

/** Runs a forwarder for each outbox of a partition. */
export class Outboxes {
  /** Notified regularly while sends are open or steps wait their turn: the wait might be over. */
  readonly ticked: Listeners = new Listeners();
  /** Notified when a group gets its first stuck send, and when it loses its last one. */
  readonly stuckChanged: Listeners<[subscription: number, key: GroupKey]> = new Listeners();
  /**
   * Notified once in this term for each send with timer changes: when its target has confirmed it,
   * or an operator has discarded it. The sends of one group come in their order, but a discarded
   * one can come before a removal that stays.
   */
  readonly timersConfirmed: Listeners<[subscription: number, key: GroupKey, source: string]> =
    new Listeners();
  readonly #options: OutboxesOptions;
  readonly #forwarders = new Map<number, Forwarder>();
  readonly #turns: DrainTurns;

  constructor(options: OutboxesOptions) {
    this.#options = options;
    this.#turns = new DrainTurns(options, () => this.ticked.notify());
    this.ticked.add(() => this.#turns.tick());
  }

  /** Call it when the term is confirmed. */
  start(): void {
    const { entries, state, term } = this.#options;
    term.listen({
      stepped: ({ index, data }, { subscription, source, sends }) => {
        entries.add(index, data);
        if (sends > 0) (this.#forwarders.get(subscription) ?? this.#open(subscription)).added(source);
        this.#turns.stepped(subscription, data.length);
      },
      sendsCarried: (entry, command) =>
        this.#forwarders.get(command.subscription)?.outbox.followCarry(entry, command),
      forwarded: () => this.#followForwarded(),
    });
    for (const subscription of state.steps.outboxes.keys()) this.#open(subscription).check();
  }

  /** True while the subscription must deliver nothing, because its outbox or the disk is full. */
  isBlocked(subscription: number): boolean {
    return this.#forwarders.get(subscription)?.isFull === true || !this.#hasSpace(subscription);
  }

  /**
   * False if a step must run again later. The messages that consumers already have could otherwise
   * emit more than the disk holds.
   */
  takesStep(subscription: number, { sends, stored }: CheckedStep): boolean {
    const { diskHasRoom, diskTakesBacklog } = this.#options;
    if (diskHasRoom()) return true;
    const bytes = sends.reduce((sum, send) => sum + send.bytes.length, stored?.length ?? 0);
    return bytes === 0 || (bytes < LARGE_STEP_BYTES && diskTakesBacklog()) || this.#hasSpace(subscription);
  }

  /** Emits that can't be stored must not take the space that other steps and retention need. */
  #hasSpace(subscription: number): boolean {
    const { diskHasReserve, diskTakesBacklog } = this.#options;
    if (!diskHasReserve() || this.#turns.mustWait(subscription)) return false;
    return (
      diskTakesBacklog() ||
      (this.#forwarders.get(subscription)?.unsentBytes ?? 0) < FULL_DISK_UNSENT_BYTES_MAX
    );
  }

  /** True while a group must get no messages, because a send of it is stuck. */
  isStuck(subscription: number, key: GroupKey): boolean {
    return this.#forwarders.get(subscription)?.outbox.queues.stuck.has(key) === true;
  }

  /** Defined while {@link isStuck} is true: the group's target that has waited longest. */
  stuckSendOf(subscription: number, key: GroupKey): StuckSend | undefined {
    const forwarder = this.#forwarders.get(subscription);
    return forwarder && stuckSendOf(forwarder, key, this.#options.clock.now());
  }

  /** The groups for which {@link isStuck} is true. */
  stuckGroups(subscription: number): GroupKey[] {
    return [...(this.#forwarders.get(subscription)?.outbox.queues.stuck.keys() ?? [])];
  }

  /**
   * Drops a group's stuck sends for good, and resolves with their number when that is committed.
   * Its other sends stay, and so do those that only remove timers and can be read. A target may
   * have a discarded send all the same, because an earlier attempt can have arrived. Rejects like
   * Term.commitForCaller.
   */
  async discard(subscription: number, key: GroupKey): Promise<number> {
    return (await this.#forwarders.get(subscription)?.carrier.discard(key)) ?? 0;
  }

  /** True if a target might lack a send of the group. */
  hasUnsent(subscription: number, group: GroupNumber): boolean {
    return this.#forwarders.get(subscription)?.hasUnsent(keyOfGroup(group)) === true;
  }

  /**
   * True if the group may have unconfirmed timer changes from another source than `exceptSource`.
   * That is so for all groups until a new leader has loaded the outbox. When the answer becomes
   * false, {@link timersConfirmed} or {@link ticked} follows.
   */
  hasUnsentTimers(subscription: number, key: GroupKey, exceptSource: string): boolean {
    return this.#forwarders.get(subscription)?.hasUnsentTimers(key, exceptSource) === true;
  }

  /**
   * The sources that may have unconfirmed sends from a group to itself, such as timer changes.
   * Null: this leader has not loaded the sends of earlier sources yet.
   */
  sourcesToItself(key: GroupKey): string[] | null {
    const { state, topic } = this.#options;
    const all = [...this.#forwarders.values()].map((one) =>
      one.sourcesToItself(key, topic, state.nameOf(key)),
    );
    return all.every((sources) => sources !== null) ? all.flat() : null;
  }

  /** An outbox that keeps {@link sourcesToItself} null because a read fails, if there is one. */
  get unreadable(): { readonly subscription: SubscriptionId; readonly code: ErrorCode } | null {
    for (const [subscription, { knowsSources, readFailure }] of this.#forwarders)
      if (readFailure !== null && !knowsSources)
        return { subscription: subscription as SubscriptionId, code: readFailure.code };
    return null;
  }

  /** The subscription's sends that no target is known to have. */
  unsent(subscription: number): number {
    return this.#forwarders.get(subscription)?.unsent ?? 0;
  }

  /** The targets that lack sends, each with the code of its last refusal. Empty: there was none. */
  openTargets(): Pick<UnsentToGroup, 'code' | 'group'>[] {
    return [...this.#forwarders.values()].flatMap(({ outbox, readFailure, unsent }) => {
      const open = [...outbox.queues.all()].filter(({ sends }) => sends.length > 0);
      // Sends that are not loaded yet have no queue.
      return open.length === 0 && unsent > 0 ? [{ group: '', code: readFailure?.code ?? '' }] : open;
    });
  }

  /** The unsent emits of all outboxes to other topics. */
  get unsentToOthers(): number {
    return [...this.#forwarders.values()].reduce(
      (sum, one) => sum + unsentToOthers(one, this.#options.topic),
      0,
    );
  }

  /** See PartitionSteps.forwardedPosition. */
  forwardedPosition(subscription: number, topic: TopicId): ForwardedPosition {
    const forwarded = this.#forwarders.get(subscription)?.outbox.forwardedPosition(topic);
    return forwarded ?? { position: this.#options.state.steps.forwardedTo(subscription), exceptions: [] };
  }

  /** The lowest log index with sends that {@link carryBefore} can't copy now. Infinity: none. */
  get firstFixedIndex(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const { outbox } of this.#forwarders.values())
      for (const { index } of outbox.replicated.slice(outbox.entries.length)) first = Math.min(first, index);
    return first;
  }

  /** Copies the open sends that lie before a log index to the end of the log. */
  async carryBefore(end: number): Promise<void> {
    await Promise.all([...this.#forwarders.values()].map(({ carrier }) => carrier.carryBefore(end)));
  }

  /** See PartitionSteps.groupOutbox. */
  describe(subscription: number, name: string): GroupOutbox {
    const forwarder = this.#forwarders.get(subscription);
    const keys = groupNumbers(this.#options.state, name).map((group) => keyOfGroup(group));
    const [stuck] = keys.flatMap((key) => this.stuckSendOf(subscription, key) ?? []);
    const unsent = forwarder === undefined ? [] : unsentOf(forwarder, keys);
    return { unsent, blockedBy: this.#blockedBy(subscription), ...(stuck && { stuck }) };
  }

  /** Of each outbox, also if its subscription or its topic is deleted. */
  outboxFigures(): OutboxFigures[] {
    return [...this.#forwarders].map(([subscription, { unsent }]) => ({
      subscription,
      unsent,
      stuckSend: this.stuckSend(subscription),
    }));
  }

  stuckSend(subscription: number): StuckSend | undefined {
    const { clock, topic } = this.#options;
    const forwarder = this.#forwarders.get(subscription);
    const oldest = forwarder && oldestTarget(forwarder, topic, clock.now());
    return oldest !== undefined && oldest.milliseconds >= STUCK_MILLISECONDS ? oldest : undefined;
  }

  figures(subscription: number): StepFigures {
    const { sleep, steps } = this.#options.state;
    const { count = 0, bytes = 0 } = steps.tables.get(subscription) ?? {};
    const asleep = sleep.lasting.statesOf(subscription);
    const stuckGroups = this.#forwarders.get(subscription)?.outbox.queues.stuck.size ?? 0;
    return {
      states: count + asleep.count,
      stateBytes: bytes + asleep.bytes,
      unsent: this.unsent(subscription),
      stuckGroups,
      isBlocked: this.isBlocked(subscription),
    };
  }

  #blockedBy(subscription: number): UnsentToGroup | null {
    const { clock, topic } = this.#options;
    const forwarder = this.#forwarders.get(subscription);
    if (!forwarder?.isFull)
      return this.#hasSpace(subscription) ? null : { topic, group: '', messages: 0, code: 'DISK_FULL' };
    const { milliseconds: _, ...target } = oldestTarget(forwarder, topic, clock.now());
    return target;
  }

  #open(subscription: number): Forwarder {
    const forwarder = new Forwarder({
      ...this.#options,
      subscription,
      term: this.#options.term.portion(),
      onTick: () => this.ticked.notify(),
      onStuckChanged: (key) => this.stuckChanged.notify(subscription, key),
      onTimersConfirmed: (key, source) => this.timersConfirmed.notify(subscription, key, source),
    });
    this.#forwarders.set(subscription, forwarder);
    return forwarder;
  }

  #followForwarded(): void {
    for (const [subscription, forwarder] of this.#forwarders) {
      forwarder.outbox.followForwarded();
      if (this.#options.state.steps.outboxes.has(subscription)) continue;
      forwarder.end();
      this.#forwarders.delete(subscription);
    }
  }
}
