/** Searches the log for the steps of one stay. */
import { RefusalError } from '@seriatim/protocol';
import type { FoundRecord, StepPage, StepPageQuestion } from '../../../contracts/step-list.ts';
import type { LogReader } from '../../read/log-reader.ts';
import type { RecordSource } from '../../read/record-source.ts';
import { type GroupKey, keyOfGroup } from '../../state/group-key.ts';
import type { StayView } from '../../state/stay-view.ts';
import { ACTIONS_KEPT, type KeptAction } from '../../state/subscription-progress.ts';
import { unknown } from '../dispatch/partition-subscriptions.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import type { TermSleepers } from '../term/term-sleepers.ts';
import { Walk } from '../term/walk.ts';
import { GroupTrace } from './group-trace.ts';
import { firstReadable, indexBefore, type WatchedMessage, watchedMessages } from './watched-messages.ts';

/** A page begins no further read when it has read this much of the log, or for this long. */
const READ_BYTES_MAX = 32 * 1024 * 1024;
const READ_MILLISECONDS_MAX = 250;
/** A page ends when its records show about this many values. A value has up to 2 KiB. */
const VALUES_MAX = 400;
const BATCH_BYTES = 128 * 1024;
/** The time of an action leads to its place in the log, if the leaders' clocks agree this well. */
const CLOCK_MILLISECONDS = 2_000;
/** The broker notes these actions itself. They have no command, and change no position. */
const NOTES: readonly string[] = ['park', 'dead-letter'];

export interface StepPageOptions extends Pick<LeaderContext, 'clock' | 'state' | 'term'> {
  readonly log: LogReader;
  readonly source: Pick<RecordSource, 'entries'>;
  readonly sleeping: TermSleepers;
}

/** See PartitionSteps.stepPage. */
export async function stepPage(options: StepPageOptions, question: StepPageQuestion): Promise<StepPage> {
  const { log, sleeping } = options;
  const { first, group, routeEpoch } = question;
  const stay = await sleeping.staysFor(group, routeEpoch, (stays) =>
    stays.find((one) => one.routeEpoch === routeEpoch),
  );
  if (stay === undefined || stay.lastSequence < first) return { found: [], next: null };
  const messages = await watchedMessages(log, stay, question);
  const page = await new StepSearch(options, question, stay, messages).page();
  if ((messages[0]?.offset ?? Number.POSITIVE_INFINITY) < firstReadable(log, keyOfGroup(stay.group)))
    throw new RefusalError('NOT_READY', 'messages of the group were removed during the search; try again');
  return page;
}

/** Reads the entries that can concern the watched messages, and skips the others where it can. */
class StepSearch {
  readonly #options: StepPageOptions;
  readonly #question: StepPageQuestion;
  readonly #messages: readonly WatchedMessage[];
  readonly #trace: GroupTrace;
  /** The search ends with this entry. The next three fields are from the same moment. */
  readonly #end: number;
  readonly #generation: number;
  /** What operators have done to the group since its last deletion. */
  readonly #actions: readonly KeptAction[];
  /** The subscription may have forgotten actions up to this time. */
  readonly #forgottenTo: number;

  constructor(
    options: StepPageOptions,
    question: StepPageQuestion,
    { earlier, group }: StayView,
    messages: readonly WatchedMessage[],
  ) {
    const { state } = options;
    const progress = state.subscriptions.get(question.subscription);
    if (progress === undefined) throw unknown(question.subscription);
    const key = keyOfGroup(group);
    const sequence = messages[0]?.sequence ?? 0;
    const followsDeletion = state.deleted.endOf(key) > 0 && sequence >= question.first;
    const isAtStart = followsDeletion || sequence === (earlier.at(-1)?.lastSequence ?? 0) + 1;
    const { actions } = progress;
    this.#options = options;
    this.#question = question;
    this.#messages = messages;
    this.#trace = new GroupTrace({ ...question, key, messages, isAtStart });
    this.#end = state.appliedIndex;
    this.#generation = progress.generation;
    this.#actions = actionsOn(actions, key, question.group);
    this.#forgottenTo = actions.length < ACTIONS_KEPT ? 0 : (actions[0]?.time ?? 0) + CLOCK_MILLISECONDS;
  }

  async page(): Promise<StepPage> {
    const { clock, source, state } = this.#options;
    const slices = new Walk(this.#options);
    const until = clock.now() + READ_MILLISECONDS_MAX;
    const records: FoundRecord[] = [];
    let index = Math.max(this.#question.from?.index ?? (await this.#nextOfInterest(0)), state.firstIndex, 1);
    let [bytes, values] = [0, 0];
    while (index <= this.#end) {
      const entries = await source.entries(index, BATCH_BYTES);
      if (entries.length === 0)
        throw new RefusalError('NOT_READY', `entry ${index} can't be read on this replica now; try again`);
      for (const entry of entries) {
        if (values >= VALUES_MAX || entry.index > this.#end) break;
        if (slices.over) await slices.next();
        const record = this.#trace.take(entry);
        bytes += entry.data.length;
        index = entry.index + 1;
        if (record === null || !this.#mayShow(record, entry.index)) continue;
        records.push(record);
        values += 2 + record.emits.length + record.timers.length + record.replies.length;
      }
      if (this.#maySkip) index = Math.max(index, await this.#nextOfInterest(index));
      if (values >= VALUES_MAX || bytes >= READ_BYTES_MAX || clock.now() >= until) break;
    }
    const offset = this.#messages[0]?.offset ?? state.nextOffset;
    return { found: records, next: index > this.#end ? null : { ...this.#trace.known, index, offset } };
  }

  /**
   * Deleted data stays in the log, and a cursor can name any entry. But a message that is not
   * deleted comes after every deletion of its stay, and so does each of {@link #actions}.
   */
  #mayShow({ action, timeMs }: FoundRecord, index: number): boolean {
    if (index > (this.#messages[0]?.index ?? Number.POSITIVE_INFINITY)) return true;
    return this.#actions.some((kept) => kept.action === action && kept.time === timeMs);
  }

  /** False if a reset or a forgotten action may come, because only the log has their places. */
  get #maySkip(): boolean {
    const { generation, time } = this.#trace.known;
    return Math.max(1, generation) === this.#generation && time >= this.#forgottenTo;
  }

  /**
   * Nothing that the question asks for happens before the entry of the head, or before an action.
   * A parked group waits for an action. Infinity: neither of them comes.
   */
  async #nextOfInterest(index: number): Promise<number> {
    const { first, last } = this.#question;
    const { head, isParked, known } = this.#trace;
    const ofHead = head === undefined || isParked ? Number.POSITIVE_INFINITY : head.index;
    if (ofHead <= index) return index;
    const matters = ({ action, sequence }: KeptAction): boolean =>
      isParked || (sequence >= first && (sequence <= last + 1 || action === 'rewind'));
    const next = this.#actions.find((one) => one.time + CLOCK_MILLISECONDS >= known.time && matters(one));
    if (next === undefined) return ofHead;
    if (next.time - CLOCK_MILLISECONDS <= known.time) return index;
    return Math.min(ofHead, await indexBefore(this.#options.log, next.time - CLOCK_MILLISECONDS));
  }
}

/** A deletion is an action too, so the list can't have an action without the deletions after it. */
function actionsOn(actions: readonly KeptAction[], key: GroupKey, name: string): readonly KeptAction[] {
  const own = actions.filter((one) => (one.key === key || one.ended === name) && !NOTES.includes(one.action));
  return own.slice(own.findLastIndex(({ action }) => action === 'delete') + 1);
}
