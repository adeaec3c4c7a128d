import { RefusalError } from '@seriatim/protocol';
import type { Entry } from '@seriatim/raft';
import { SIZES } from '../../../runtime/sizes.ts';
import type { CachedStates } from '../../../runtime/state-cache.ts';
import { TaskQueue } from '../../../runtime/tasks/task-queue.ts';
import { type GroupKey, groupOfKey } from '../../state/group-key.ts';
import { type DecodedSteps, NO_STATE } from '../../state/steps/step-command.ts';
import { ANSWER_MILLISECONDS } from '../moves/ask-partitions.ts';
import { committedState, type MovedStatesOptions, mayBeElsewhere } from '../steps/moved-states.ts';
import { stateIn } from '../steps/step-entries.ts';
import { asRefusal } from '../term/refusals.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupPositions } from './group-positions.ts';
import type { GroupQueues } from './group-queues.ts';
import type { Settlements } from './settlements.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

const RETRY_MILLISECONDS = 200;

export interface StateLoaderOptions
  extends MovedStatesOptions,
    Pick<DispatchContext, 'applied' | 'clock' | 'stateCache' | 'term'> {
  readonly groups: GroupQueues;
  readonly positions: GroupPositions;
  readonly progress: UncommittedProgress;
  readonly settlements: Pick<Settlements, 'park'>;
  /** Makes the dispatcher look for work. */
  readonly wake: () => void;
}

/** Gets the states of the groups whose turn has come: from the cache, the log, or earlier stays. */
export class StateLoader {
  readonly #options: StateLoaderOptions;
  readonly #cached: CachedStates;
  /** The keys that wait for each entry. */
  readonly #toRead = new Map<number, Set<GroupKey>>();
  /** The entries of the last reads, and the keys that waited for them. */
  readonly #read = new Map<number, Uint8Array>();
  #readFor: GroupKey[] = [];
  #reads = 0;
  readonly #fetches: TaskQueue<GroupKey>;
  /** Keys that wait for another partition or for a retry, which can take long. */
  readonly #delayed = new Set<GroupKey>();

  constructor(options: StateLoaderOptions) {
    this.#options = options;
    this.#fetches = new TaskQueue(options.term, SIZES.stateFetches, (key) => this.#fetch(key));
    this.#cached = options.stateCache.open();
    options.term.onEnd(() => this.#cached.clear());
    options.term.listen({
      stepped: (entry, command) => this.#cacheValues(entry, command),
      forgotten: (groups) => {
        for (const group of groups) this.#cached.delete(group);
      },
    });
  }

  /** Undefined: the state is not in memory. The group is then offered again after {@link load}. */
  stateOf(key: GroupKey): Uint8Array | undefined {
    const { applied, entries, progress, state } = this.#options;
    const uncommitted = progress.effects.stateOf(key);
    if (uncommitted !== undefined || this.#delayed.has(key)) return uncommitted;
    if (mayBeElsewhere(state, applied.id, groupOfKey(key))) {
      this.#delayed.add(key);
      this.#fetches.add(key);
      return undefined;
    }
    const pointer = state.steps.pointer(applied.id, groupOfKey(key));
    if (!pointer?.length) return NO_STATE;
    const cached = this.#cached.get(groupOfKey(key), pointer);
    if (cached !== undefined) return cached;
    const entry = entries.cached(pointer.index) ?? this.#read.get(pointer.index);
    if (entry !== undefined) {
      const stored = stateIn(entry, pointer);
      this.#cached.set(groupOfKey(key), pointer, stored);
      return stored;
    }
    this.#toRead.set(pointer.index, (this.#toRead.get(pointer.index) ?? new Set<GroupKey>()).add(key));
    return undefined;
  }

  /** True while the group waits for a read of this partition's log. */
  isReading(key: GroupKey): boolean {
    const { applied, state } = this.#options;
    const index = state.steps.pointer(applied.id, groupOfKey(key))?.index;
    return index !== undefined && this.#toRead.get(index)?.has(key) === true;
  }

  isDelayed(key: GroupKey): boolean {
    return this.#delayed.has(key);
  }

  /** The memory that the entries of the last reads take. */
  get bytes(): number {
    let bytes = 0;
    for (const { length } of this.#read.values()) bytes += length;
    return bytes;
  }

  /** Drops the entries of the last reads. Returns false if a group still needs them. */
  dropUnused(): boolean {
    const isReady = (key: GroupKey): boolean => {
      const group = this.#options.groups.active.get(key);
      return group?.queued === true && group.returned;
    };
    if (this.#reads > 0 || this.#readFor.some(isReady)) return false;
    this.#read.clear();
    this.#readFor = [];
    return true;
  }

  /** Starts the next reads and fetches. Call it after each round of deliveries. */
  load(): void {
    this.#fetches.start();
    if (this.#toRead.size === 0 || !this.dropUnused()) return;
    for (const [index, keys] of this.#toRead) {
      if (this.#reads === SIZES.stateReads) return;
      this.#options.term.spawn(() => this.#readEntry(index, keys));
    }
  }

  /** The deletion of a group comes as an empty value. */
  #cacheValues({ data, index }: Entry, { subscription, values }: DecodedSteps): void {
    if (subscription !== this.#options.applied.id) return;
    for (const { group, stored } of values) {
      if (stored.length === 0) this.#cached.delete(group);
      else this.#cached.set(group, { index, start: stored.byteOffset - data.byteOffset }, stored);
    }
  }

  async #readEntry(index: number, keys: ReadonlySet<GroupKey>): Promise<void> {
    const { applied, entries, state, term } = this.#options;
    this.#reads++;
    const entry = await term.wait(entries.read(index)).catch(asRefusal);
    this.#reads--;
    this.#toRead.delete(index);
    if (!(entry instanceof RefusalError)) this.#read.set(index, entry);
    for (const key of keys) {
      this.#readFor.push(key);
      const isThere = state.steps.pointer(applied.id, groupOfKey(key))?.index === index;
      term.spawn(() => this.#finish(key, entry instanceof RefusalError && isThere ? entry : null));
    }
  }

  /** Makes the state of another stay the group's own. Its next command stores that value here. */
  async #fetch(key: GroupKey): Promise<void> {
    const { applied, clock, groups, positions, progress, term } = this.#options;
    const group = groups.active.get(key);
    const deadline = clock.now() + ANSWER_MILLISECONDS;
    // EarlierPartitions has waited for the sends of earlier stays, but not of later ones.
    const question = {
      subscription: applied.id,
      afterSends: this.#options.state.former.has(groupOfKey(key)),
    };
    const stored =
      group &&
      (await term.wait(committedState(this.#options, groupOfKey(key), question, deadline)).catch(asRefusal));
    const isWanted =
      group !== undefined && groups.active.get(key) === group && progress.effects.checksumOf(key) < 0;
    if (isWanted && stored !== undefined && !(stored instanceof RefusalError)) {
      progress.effects.add(key, stored, []);
      positions.writeRow(group, false);
    }
    // The pause after a failure must not hold up the other fetches.
    term.spawn(() => this.#finish(key, isWanted && stored instanceof RefusalError ? stored : null));
  }

  async #finish(key: GroupKey, failure: RefusalError | null): Promise<void> {
    const { groups, settlements, term, wake } = this.#options;
    const isLost = failure?.code === 'RECORDS_DAMAGED';
    if (failure !== null && !isLost) {
      this.#delayed.add(key);
      wake();
      await term.pause(RETRY_MILLISECONDS);
    }
    this.#delayed.delete(key);
    const group = groups.active.get(key);
    // The group's turn had come, so it goes ahead of the others.
    if (group?.lease === null) group.returned = true;
    if (isLost && group?.inFlightMessages === 0)
      settlements.park(group, "RECORDS_DAMAGED: no replica can read the group's state; set it, then retry");
    else groups.offerAgain(key);
    wake();
  }
}
