/** A page of a subscription's states, of groups in memory or asleep. It wakes none. */
import { RefusalError } from '@seriatim/protocol';
import type { StatePage, StatePageQuestion } from '../../../contracts/steps.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import type { RecordSource } from '../../read/record-source.ts';
import { type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import { nameIn } from '../../state/sleep-record.ts';
import { viewOfGroup, viewOfRecord } from '../../state/stay-view.ts';
import type { StatePointer } from '../../state/steps/state-table.ts';
import { NO_STATE } from '../../state/steps/step-command.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import type { TermSleepers } from '../term/term-sleepers.ts';
import { isOpenToOthers, type MovedStatesOptions, stateOfStay } from './moved-states.ts';
import { stateIn } from './step-entries.ts';

/** A page begins no further read when it has read this much of the log, or for this long. */
const READ_BYTES_MAX = 16 * 1024 * 1024;
const READ_MILLISECONDS_MAX = 250;

export interface StatePageOptions
  extends MovedStatesOptions,
    Pick<LeaderContext, 'catchUp' | 'clock' | 'routeEpochOf'> {
  readonly source: Pick<RecordSource, 'command'>;
  readonly sleeping: TermSleepers;
}

/** A stay that may have a state for the page. */
interface Candidate {
  readonly number: GroupNumber;
  readonly group: string;
  readonly routeEpoch: number;
  readonly isFormer: boolean;
  /** Where its state lies in this partition, or a function that asks the group's other stays. */
  readonly place: StatePointer | ((deadline: number) => Promise<Uint8Array>);
}

type Value = Uint8Array | 'damaged';

/** See PartitionSteps.statePage. A group keeps its number when it sleeps, so it comes once. */
export async function statePage(
  options: StatePageOptions,
  question: StatePageQuestion,
  deadline: number,
): Promise<StatePage> {
  const { from, limit, bytesMax } = question;
  const { names, sleep } = options.state;
  const numbersEnd = Math.max(names.numbersEnd, sleep.numbersEnd);
  const end = Math.min(from + SIZES.statePageNumbers, numbersEnd);
  const candidates = await withRoutes(options, await candidatesIn(options, question, end), deadline);
  const reader = new StateReader(options, candidates, deadline);
  const states: StatePage['states'][number][] = [];
  let bytes = 0;
  for (const [at, { group, number }] of candidates.entries()) {
    const hasRoom = states.length < limit && bytes < bytesMax;
    const value = hasRoom ? await reader.read(at) : undefined;
    if (value === undefined) return { states, next: number };
    const isDamaged = value === 'damaged';
    const stored = isDamaged ? NO_STATE : value;
    if (isDamaged || stored.length > 0) states.push({ group, stored, isDamaged });
    bytes += stored.length;
  }
  return { states, next: end < numbersEnd ? end : 0 };
}

/** The stays with a number below `end` that match the question, all at one moment. */
function candidatesIn(
  options: StatePageOptions,
  { arrivals, from, prefix, routeEpoch: lastEpoch, subscription }: StatePageQuestion,
  end: number,
): Promise<readonly Candidate[]> {
  const { sleeping, state } = options;
  const numbers = Array.from({ length: Math.max(0, end - from) }, (_, at) => (from + at) as GroupNumber);
  return sleeping.byNumbers(numbers, (asleep) =>
    numbers.flatMap((number, at) => {
      const record = asleep.get(at);
      if (record === undefined && !state.names.has(number)) return [];
      const group = record === undefined ? state.nameOf(keyOfGroup(number)) : nameIn(record);
      if (!group.startsWith(prefix)) return [];
      const stay = record === undefined ? viewOfGroup(state, number) : viewOfRecord(state, record);
      const { earlier, isFormer, routeEpoch } = stay;
      const isArrival = earlier.length > 0 && routeEpoch > lastEpoch;
      if (isArrival !== arrivals) return [];
      const found = { number, group, routeEpoch, isFormer };
      const pointer = stay.pointer(subscription);
      // The read comes later, when the number may belong to another group.
      const named = { name: group, stay: { ...stay, pointer: () => pointer } };
      if (isOpenToOthers(state, subscription, stay))
        return { ...found, place: (by: number) => stateOfStay(options, named, { subscription }, by) };
      return pointer?.length ? { ...found, place: pointer } : [];
    }),
  );
}

/** Drops the former stays. One that still has the route stays: its group is between partitions. */
async function withRoutes(
  { catchUp, routeEpochOf }: StatePageOptions,
  candidates: readonly Candidate[],
  deadline: number,
): Promise<readonly Candidate[]> {
  const epochOf = ({ group }: Candidate): number => routeEpochOf(Buffer.from(group, 'utf8'));
  if (candidates.some((one) => one.isFormer && epochOf(one) <= one.routeEpoch)) await catchUp(deadline);
  return candidates.filter((one) => !one.isFormer || epochOf(one) === one.routeEpoch);
}

/** Reads the states of candidates in their order, a few ahead, and each entry once. */
class StateReader {
  readonly #options: StatePageOptions;
  readonly #candidates: readonly Candidate[];
  readonly #deadline: number;
  readonly #readsUntil: number;
  /** The entries that were read, by their indexes. */
  readonly #entries = new Map<number, Value>();
  /** What other stays have answered. */
  readonly #answers = new Map<Candidate, Value>();
  #bytes = 0;

  constructor(options: StatePageOptions, candidates: readonly Candidate[], deadline: number) {
    const now = options.clock.now();
    this.#options = options;
    this.#candidates = candidates;
    this.#deadline = deadline;
    this.#readsUntil = Math.min(now + READ_MILLISECONDS_MAX, (now + deadline) / 2);
  }

  /** Undefined: the page has done enough work. The first candidate always gets its value. */
  async read(at: number): Promise<Value | undefined> {
    const candidate = this.#candidates[at] as Candidate;
    const mayRead =
      at === 0 || (this.#bytes < READ_BYTES_MAX && this.#options.clock.now() < this.#readsUntil);
    if (mayRead && !this.#has(candidate)) await this.#readFrom(at);
    const { place } = candidate;
    if (typeof place === 'function') return this.#answers.get(candidate);
    const entry = this.#entries.get(place.index);
    // A view would keep the whole entry in memory.
    return entry === undefined || entry === 'damaged' ? entry : new Uint8Array(stateIn(entry, place));
  }

  #has(candidate: Candidate): boolean {
    const { place } = candidate;
    return typeof place === 'function' ? this.#answers.has(candidate) : this.#entries.has(place.index);
  }

  async #readFrom(first: number): Promise<void> {
    const reads = new Map<number | Candidate, Promise<unknown>>();
    for (let at = first; at < this.#candidates.length && reads.size < SIZES.statePageReads; at++) {
      const candidate = this.#candidates[at] as Candidate;
      const key = typeof candidate.place === 'function' ? candidate : candidate.place.index;
      if (!this.#has(candidate) && !reads.has(key)) reads.set(key, this.#load(candidate));
    }
    await Promise.all(reads.values());
  }

  async #load(candidate: Candidate): Promise<void> {
    const { place } = candidate;
    const read = typeof place === 'function' ? place(this.#deadline) : this.#entry(place.index);
    const value = await read.catch(asDamage);
    if (value !== 'damaged') this.#bytes += value.length;
    if (typeof place === 'function') this.#answers.set(candidate, value);
    else this.#entries.set(place.index, value);
  }

  /** It adds nothing to the leader's cache, because a list would displace what consumers need. */
  async #entry(index: number): Promise<Uint8Array> {
    const { entries, source } = this.#options;
    const data = entries.cached(index) ?? (await source.command(index));
    if (data !== null) return data;
    throw new RefusalError('NOT_READY', `entry ${index} can't be read on this replica now; try again`);
  }
}

function asDamage(error: unknown): 'damaged' {
  if (error instanceof RefusalError && error.code === 'RECORDS_DAMAGED') return 'damaged';
  throw error;
}
