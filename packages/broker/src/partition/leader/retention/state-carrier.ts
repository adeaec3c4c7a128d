import { RefusalError } from '@seriatim/protocol';
import { Round } from '../../../runtime/tasks/round.ts';
import { plainSize, type SegmentView } from '../../read/record-source.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import type { RecordBounds } from '../../state/record-bounds.ts';
import type { StateTable } from '../../state/steps/state-table.ts';
import {
  COMMAND_BYTES,
  COMMAND_CARRY_STATES,
  encodeValues,
  type StateValue,
  VALUE_BYTES,
} from '../../state/steps/step-command.ts';
import { carryReplies } from '../replies/reply-carrier.ts';
import type { GroupSleep } from '../sleep/group-sleep.ts';
import type { IdleGroups } from '../sleep/idle-groups.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import type { StepEntries } from '../steps/step-entries.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal } from '../term/refusals.ts';

/** Copying must free this many times the bytes that it writes. Otherwise it would never end. */
const GAIN_MIN = 2;

export interface StateCarrierOptions extends Pick<LeaderContext, 'claimCopy' | 'term' | 'state'> {
  readonly entries: StepEntries;
  readonly outboxes: Pick<Outboxes, 'carryBefore' | 'firstFixedIndex'>;
  readonly sleep: Pick<GroupSleep, 'wakeIn'>;
  readonly idleGroups: Pick<IdleGroups, 'untilFewWoken'>;
}

/**
 * Keeps retention away from states, replies, unsent messages and lasting records, and copies old
 * ones forward. A sleeping group wakes for that, and then sleeps again with a new record.
 */
export class StateCarrier {
  readonly #options: StateCarrierOptions;
  readonly #round: Round;
  /** The round copies what lies before this index. */
  #end = 0;

  constructor(options: StateCarrierOptions) {
    this.#options = options;
    this.#round = new Round(options.term, () => this.#carryBefore(this.#end));
  }

  /** Lowers retention's first index to the start of the oldest segment that steps need. */
  firstKept(segments: readonly SegmentView[], wanted: number): number {
    const { replies, sleep, steps } = this.#options.state;
    let first = Math.min(wanted, steps.firstOutboxIndex, sleep.lasting.first('firstIndex'));
    for (const table of [...steps.tables.values(), replies]) {
      table.eachBefore(first, (index) => {
        first = Math.min(first, index);
      });
    }
    return first === wanted
      ? wanted
      : (segments.findLast(({ lastIndex }) => lastIndex < first)?.lastIndex ?? -1) + 1;
  }

  /** Copies states and sends from before `wanted`, if that frees enough. A later call retries. */
  carry(segments: readonly SegmentView[], wanted: number): void {
    if (this.#round.isRunning) return;
    const { outboxes } = this.#options;
    const limit = Math.min(wanted, outboxes.firstFixedIndex);
    // The copies go into the newest segment.
    this.#end = this.#worthwhileEnd(segments.slice(0, -1).filter(({ lastIndex }) => lastIndex < limit));
    if (this.#end > 0) this.#round.request();
  }

  async #carryBefore(end: number): Promise<void> {
    const { outboxes } = this.#options;
    const replies = carryReplies(this.#options, end).catch(asRefusal);
    await Promise.all([replies, this.#carryGroups(end), outboxes.carryBefore(end), this.#carrySleeping(end)]);
  }

  /** A command that can't be read holds up no other one. */
  async #carrySleeping(end: number): Promise<void> {
    const { claimCopy, idleGroups, sleep, state } = this.#options;
    for (const { copyBytes, index } of state.sleep.lasting.before('firstIndex', end)) {
      await idleGroups.untilFewWoken();
      if (!claimCopy(0)) return;
      const isOld = ({ firstIndex }: RecordBounds): boolean => firstIndex < end;
      await sleep.wakeIn(index, isOld, (groups) => this.#carryGroups(end, groups)).catch(asRefusal);
      // The new records count afterwards, or they would leave nothing for their own states.
      claimCopy(copyBytes);
    }
  }

  /** Copies the states before `end` of these groups, or of all groups in memory. */
  async #carryGroups(end: number, groups?: readonly GroupNumber[]): Promise<void> {
    const { names, steps } = this.#options.state;
    const carry = ([id, table]: readonly [number, StateTable]): Promise<unknown> => {
      const rowsByIndex = new Map<number, number[]>();
      const add = (index: number, _length: number, row: number): void => {
        const rows = rowsByIndex.get(index) ?? [];
        rowsByIndex.set(index, rows);
        rows.push(row);
      };
      if (groups === undefined) table.eachBefore(end, add);
      for (const group of groups ?? []) {
        const pointer = steps.pointer(id, group);
        if (pointer !== undefined && pointer.index < end)
          add(pointer.index, pointer.length, names.rowOf(group));
      }
      return this.#carryRows(id, table, rowsByIndex).catch(asRefusal);
    };
    await Promise.all([...steps.tables].map(carry));
  }

  /** The index after the last of these segments up to which copying pays; 0: there is none. */
  #worthwhileEnd(segments: readonly SegmentView[]): number {
    const { state } = this.#options;
    const live = segments.map(() => 0);
    const after = (segments.at(-1)?.lastIndex ?? 0) + 1;
    const add = (index: number, length: number): void => {
      const at = placeOf(segments, index);
      live[at] = (live[at] ?? 0) + length + VALUE_BYTES;
    };
    for (const table of state.steps.tables.values()) table.eachBefore(after, add);
    state.replies.eachBefore(after, add);
    for (const { entries } of state.steps.outboxes.values())
      for (const { index, bytes } of entries) if (index < after) add(index, bytes);
    for (const { firstIndex, copyBytes } of state.sleep.lasting.before('firstIndex', after))
      add(firstIndex, copyBytes);
    const discarded = state.sleep.lasting.discarded().findLast(({ index }) => index < after);
    // Discarded groups can begin again only when their command is gone, so that is worth any copy.
    const forced = discarded === undefined ? -1 : placeOf(segments, discarded.index);
    let end = 0;
    let copied = 0;
    let freed = 0;
    for (const [at, segment] of segments.entries()) {
      const { lastIndex } = segment;
      copied += live[at] ?? 0;
      // Segments before the first state or send go without a copy.
      if (copied === 0) continue;
      freed += plainSize(segment);
      if (freed >= GAIN_MIN * copied) end = lastIndex + 1;
      if (at === forced) end = lastIndex + 1;
    }
    return end;
  }

  /** Copies the oldest states first, so that retention can follow. */
  async #carryRows(
    subscription: number,
    table: StateTable,
    rowsByIndex: ReadonlyMap<number, readonly number[]>,
  ): Promise<void> {
    const { claimCopy, entries, term, state } = this.#options;
    const values: StateValue[] = [];
    let bytes = 0;
    const flush = (): Promise<void> => {
      if (!claimCopy(bytes))
        throw new RefusalError('DISK_FULL', 'the disk has no space for a copy of states');
      bytes = 0;
      const command = encodeValues(COMMAND_CARRY_STATES, subscription, values.splice(0));
      return term.commit(command);
    };
    for (const replaces of Float64Array.from(rowsByIndex.keys()).sort()) {
      for (const row of rowsByIndex.get(replaces) ?? []) {
        const pointer = table.get(row);
        // An image or a reset replaces the table.
        if (pointer?.index !== replaces || state.steps.tables.get(subscription) !== table) continue;
        const group = state.names.groupIn(row);
        values.push({ group, replaces, stored: new Uint8Array(await entries.state(pointer)) });
        bytes += pointer.length + VALUE_BYTES;
        if (bytes >= COMMAND_BYTES) await flush();
      }
    }
    if (values.length > 0) await flush();
  }
}

/** The position of the segment that has the entry. */
function placeOf(segments: readonly SegmentView[], index: number): number {
  let low = 0;
  for (let high = segments.length - 1; low < high; ) {
    const middle = (low + high) >>> 1;
    if ((segments[middle] as SegmentView).lastIndex < index) low = middle + 1;
    else high = middle;
  }
  return low;
}
