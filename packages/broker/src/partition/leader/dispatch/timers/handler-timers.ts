import { ByteWriter } from '@seriatim/bytes';
import type { Fate } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { ProposeResult } from '@seriatim/raft';
import type { Send } from '../../../../contracts/steps.ts';
import {
  ALL_NAMES,
  type FiredTimer,
  hasFired,
  isCleared,
  ownerOf,
  removalOf,
  type Timer,
  type TimerOrigin,
  type WantedChange,
} from '../../../../contracts/timers.ts';
import { RUN_TIMERS } from '../../../../peer/timer-codec.ts';
import type { Head } from '../../../read/log-reader.ts';
import { type GroupKey, groupOfKey } from '../../../state/group-key.ts';
import { firedMessage } from '../../../state/timers/fired-message.ts';
import { NO_MESSAGE, withChanges } from '../../../state/timers/timer-list.ts';
import { ANSWER_MILLISECONDS } from '../../moves/ask-partitions.ts';
import { LaterStays, type LaterStaysOptions, type StayEnd } from '../../moves/later-stays.ts';
import { asRefusal } from '../../term/refusals.ts';
import type { DispatchContext } from '../dispatch-context.ts';
import type { UncommittedProgress } from '../uncommitted-progress.ts';

const NO_TIMERS: readonly Timer[] = [];

export interface HandlerTimersOptions
  extends Pick<
      DispatchContext,
      'applied' | 'askHandlerTimers' | 'clock' | 'outboxes' | 'settings' | 'state' | 'topic'
    >,
    LaterStaysOptions {
  readonly progress: Pick<UncommittedProgress, 'effects'>;
}

/** The changes of one group that the list of timers does not have yet, or not for sure. */
interface Unconfirmed {
  /** The changes of each send, oldest first. */
  readonly sends: (readonly Timer[])[];
  /** The newest of these changes for each name. */
  readonly newest: Map<string, Timer>;
}

/** What a stay knows of the timers of a group that has moved on. */
interface Remote {
  /** Undefined: no answer has come yet. */
  timers: readonly Timer[] | undefined;
  /** Counts confirmed sends. An answer is out of date if one was confirmed since the question. */
  confirmed: number;
  /** The later stays, as far as they have messages of these timers. */
  stays: readonly StayEnd[];
}

/**
 * One subscription's timers, as its accepted steps leave them. The only record is the group's list
 * of timers, in the partition of its route. A step's changes get there through the outbox, and this
 * class lays them over the list until they have arrived.
 */
export class HandlerTimers {
  readonly #options: HandlerTimersOptions;
  readonly #unconfirmed = new Map<GroupKey, Unconfirmed>();
  readonly #remote = new Map<GroupKey, Remote>();
  /** The last result of {@link of} for a local list. One turn asks several times. */
  #last: { readonly key: GroupKey; readonly timers: readonly Timer[] } | null = null;

  constructor(options: HandlerTimersOptions) {
    this.#options = options;
  }

  /**
   * The group's pending and fired timers, by due time. Undefined: not known now. An earlier
   * leader's changes may be on their way, or the group has moved and {@link fetch} must ask for its
   * list.
   */
  of(key: GroupKey): readonly Timer[] | undefined {
    const { applied, outboxes, progress, settings, state } = this.#options;
    const unconfirmed = this.#unconfirmed.get(key)?.newest;
    if (unconfirmed?.has(ALL_NAMES) || outboxes.hasUnsentTimers(applied.id, key, progress.effects.source))
      return undefined;
    const isRemote = this.isRemote(key);
    if (!isRemote && this.#last?.key === key) return this.#last.timers;
    const stored = isRemote ? this.#remote.get(key)?.timers : state.timers.of(groupOfKey(key));
    if (stored === undefined) return undefined;
    if (stored.length === 0 && unconfirmed === undefined) return NO_TIMERS;
    const view = settings();
    const own = stored.filter((timer) => ownerOf(timer) === applied.id && !isCleared(timer, view));
    const timers = unconfirmed === undefined ? own : withChanges(own, [...unconfirmed.values()]);
    if (!isRemote) this.#last = { key, timers };
    return timers;
  }

  /** True if the list of timers has moved on with the group. */
  isRemote(key: GroupKey): boolean {
    return this.#options.state.former.has(groupOfKey(key));
  }

  /** True if this timer of {@link of} is only a step's wish so far. It might have fired already. */
  isUnconfirmed(key: GroupKey, timer: Timer): boolean {
    return this.#unconfirmed.get(key)?.newest.get(timer.name) === timer;
  }

  /** A quick upper bound for the weight of {@link of}, if the group's timers have not moved on. */
  weightOf(key: GroupKey): number {
    if (this.isRemote(key)) return this.#remote.has(key) ? Number.POSITIVE_INFINITY : 0;
    const unconfirmed = this.#unconfirmed.get(key)?.newest.size ?? 0;
    return this.#options.state.timers.weightOf(groupOfKey(key)) + unconfirmed;
  }

  /** Like {@link of}, without the fired timers whose messages are settled. */
  open(key: GroupKey, settled: number): readonly Timer[] | undefined {
    const timers = this.of(key);
    if (timers === undefined || timers.length === 0) return timers;
    return timers.filter(({ fired }) => fired === undefined || fired.sequence > settled);
  }

  /**
   * The timer that FLAG_TIMER_AHEAD stands for. Null: it is gone. Undefined: not known now. Only
   * the first open timer goes ahead, so no timer that fires later can take its place.
   */
  aheadOf(key: GroupKey, settled: number): FiredTimer | null | undefined {
    const timers = this.open(key, settled);
    return timers && (timers.find(hasFired) ?? null);
  }

  /** {@link aheadOf} as a message. Rejects with NOT_READY if the timers are not known now. */
  async headAhead(key: GroupKey, settled: number): Promise<Head | null> {
    const { state } = this.#options;
    if (this.isRemote(key) && !this.aheadOf(key, settled)) await this.fetch(key);
    const timer = this.aheadOf(key, settled);
    if (timer === undefined) throw new RefusalError('NOT_READY', "the group's timers change now; try again");
    if (timer === null) return null;
    const message = firedMessage(state.nameOf(key), timer);
    return { ...timer.fired, routeEpoch: state.routeEpochOf(key), timestamp: timer.due, message };
  }

  /**
   * A list with the name of the fired timer whose message has this sequence. It is empty if there
   * is no such timer, or if the timers are not known now.
   */
  namesAt(key: GroupKey, sequence: number): string[] {
    return (this.of(key) ?? []).flatMap(({ fired, name }) => (fired?.sequence === sequence ? name : []));
  }

  originOf(first: number, last: number): TimerOrigin {
    const { applied, settings } = this.#options;
    const inOrder = settings().timersInOrder === true;
    return { subscription: applied.id, generation: applied.generation, first, last, inOrder };
  }

  /** Adds changes to the group's effects. The caller must mark the group's row as changed. */
  change(key: GroupKey, changes: readonly WantedChange[]): void {
    for (const part of inSends(changes)) {
      this.#options.progress.effects.add(key, null, [this.#sendOf(part)]);
      this.#sent(key, part);
    }
  }

  /** Ends timers without a step, like {@link change}. */
  end(key: GroupKey, names: readonly string[]): void {
    this.change(key, this.#removals(names));
  }

  /** Like UncommittedEffects.proposeAction. The action also ends the timers with these names. */
  proposeAction(
    command: Uint8Array,
    key: GroupKey,
    { stored, ended }: { readonly stored: Uint8Array | null; readonly ended: readonly string[] },
    settle: (fate: Fate) => void,
  ): ProposeResult {
    const changes = this.#removals(ended);
    const sends = ended.length === 0 ? [] : [this.#sendOf(changes)];
    const result = this.#options.progress.effects.proposeAction(command, key, stored, settle, sends);
    if (result.type === 'accepted' && sends.length > 0) this.#sent(key, changes);
    return result;
  }

  #removals(names: readonly string[]): WantedChange[] {
    return names.map((name) => removalOf(name, this.originOf(0, 0)));
  }

  #sendOf(changes: readonly WantedChange[]): Send {
    const writer = new ByteWriter(256);
    RUN_TIMERS.write(writer, { timersOnly: true, changes });
    return { topic: this.#options.topic, group: '', isTimers: true, bytes: writer.view() };
  }

  /** Call it once for each timer send of this dispatcher, in their order. */
  #sent(key: GroupKey, wanted: readonly WantedChange[]): void {
    const now = this.#options.clock.wallTime();
    this.changed(key);
    // `after` counts from when the list gets the timer, so this due time is a lower bound.
    const changes = wanted.map(({ name, cancel, atMs, afterMs, message, origin }) => ({
      name,
      due: cancel ? 0 : atMs || now + afterMs,
      message: message ?? NO_MESSAGE,
      origin,
    }));
    const unconfirmed: Unconfirmed = this.#unconfirmed.get(key) ?? { sends: [], newest: new Map() };
    this.#unconfirmed.set(key, unconfirmed);
    unconfirmed.sends.push(changes);
    for (const change of changes) {
      unconfirmed.newest.delete(change.name);
      unconfirmed.newest.set(change.name, change);
    }
  }

  /**
   * The list has the group's oldest unconfirmed send. A discarded send comes here too, maybe out of
   * order. That is harmless, because the group is blocked until all its timer sends are closed.
   */
  confirmed(key: GroupKey): void {
    const unconfirmed = this.#unconfirmed.get(key);
    const changes = unconfirmed?.sends.shift();
    if (unconfirmed === undefined || changes === undefined) return;
    this.changed(key);
    for (const change of changes) {
      if (unconfirmed.newest.get(change.name) === change) unconfirmed.newest.delete(change.name);
    }
    if (unconfirmed.sends.length === 0) this.#unconfirmed.delete(key);
    if (!this.isRemote(key)) return;
    const remote = this.#remoteOf(key);
    remote.confirmed++;
    // The list can be newer than this confirmation, so a timer that is set may be the fired one.
    const mayHaveFired = ({ name, due }: Timer): boolean =>
      due > 0 && remote.timers?.some((timer) => timer.name === name && hasFired(timer)) === true;
    // Without a list, or with a due timer that has not fired, the group waits and asks again.
    if (changes.some((change) => change.name === ALL_NAMES || mayHaveFired(change)))
      remote.timers = undefined;
    else remote.timers &&= withChanges(remote.timers, changes);
  }

  /** Asks for the list of a group that has moved on. After a failure, {@link of} stays as it is. */
  async fetch(key: GroupKey): Promise<void> {
    const { applied, askHandlerTimers, clock, outboxes, progress, state, topic } = this.#options;
    // The group may have left memory while its question was queued.
    if (!this.isRemote(key)) return;
    if (outboxes.hasUnsentTimers(applied.id, key, progress.effects.source)) return;
    const remote = this.#remoteOf(key);
    const { confirmed } = remote;
    const question = { topic, group: state.nameOf(key), subscription: applied.id };
    const answer = await askHandlerTimers(question, clock.now() + ANSWER_MILLISECONDS).catch(asRefusal);
    if (answer instanceof RefusalError || !this.isRemote(key)) return;
    const known = remote.stays.at(-1)?.lastSequence ?? state.lastSequenceOf(key);
    if (answer.some(({ fired }) => fired !== undefined && fired.sequence > known)) {
      const stays = await new LaterStays(this.#options).ends(key);
      if (stays.length === 0) return;
      remote.stays = stays;
    }
    if (remote.confirmed === confirmed) remote.timers = answer;
  }

  /** The route epoch of the stored message of a timer from {@link of}. */
  routeEpochOf(key: GroupKey, { fired: { sequence } }: FiredTimer): number {
    const { state } = this.#options;
    const later = sequence > state.lastSequenceOf(key) ? this.#remote.get(key)?.stays : undefined;
    return later?.find(({ lastSequence }) => sequence <= lastSequence)?.routeEpoch ?? state.routeEpochOf(key);
  }

  /** Call it when the group's list in this partition has changed. */
  changed(key: GroupKey): void {
    if (this.#last?.key === key) this.#last = null;
  }

  /** Call it when a group has left memory, because a new group can get the same key. */
  forget(key: GroupKey): void {
    this.changed(key);
    this.#remote.delete(key);
  }

  #remoteOf(key: GroupKey): Remote {
    const remote = this.#remote.get(key) ?? { timers: undefined, confirmed: 0, stays: [] };
    this.#remote.set(key, remote);
    return remote;
  }
}

/**
 * Splits changes into two sends: first the removals, then the new timers. So the removals hold even
 * if a full list refuses the new timers, or an operator discards them.
 */
function inSends(changes: readonly WantedChange[]): (readonly WantedChange[])[] {
  if (changes.length === 0) return [];
  if (changes.length === 1) return [changes];
  const last = new Map(changes.map((change) => [change.name, change]));
  const sets = changes.filter((change) => !change.cancel && last.get(change.name) === change);
  return [changes.filter(({ cancel }) => cancel), sets].filter((part) => part.length > 0);
}
