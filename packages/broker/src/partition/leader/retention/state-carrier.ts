import type { SegmentView } from '../../read/record-source.ts';
import type { StateTable } from '../../state/steps/state-table.ts';
import {
  COMMAND_BYTES,
  COMMAND_CARRY_STATES,
  encodeValues,
  type StateValue,
} from '../../state/steps/step-command.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import type { StepEntries } from '../steps/step-entries.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal } from '../term/refusals.ts';

/** Copying must free this many times the bytes that it writes. Otherwise it would never end. */
const GAIN_MIN = 2;
/** More than a state takes in a segment besides its own bytes. */
const VALUE_BYTES = 32;

export interface StateCarrierOptions extends Pick<LeaderContext, 'diskHasReserve' | 'term' | 'state'> {
  readonly entries: StepEntries;
  readonly outboxes: Pick<Outboxes, 'carryBefore' | 'firstFixedIndex'>;
}

/** Keeps retention away from states and unsent messages, and copies old ones forward. */
export class StateCarrier {
  readonly #options: StateCarrierOptions;
  #isCarrying = false;

  constructor(options: StateCarrierOptions) {
    this.#options = options;
  }

  /** Lowers retention's first index to the start of the oldest segment that steps need. */
  firstKept(segments: readonly SegmentView[], wanted: number): number {
    let first = Math.min(wanted, this.#options.state.steps.firstOutboxIndex);
    for (const table of this.#options.state.steps.tables.values()) {
      table.eachBefore(first, (index) => {
        first = Math.min(first, index);
      });
    }
    return first === wanted
      ? wanted
      : (segments.findLast(({ lastIndex }) => lastIndex < first)?.lastIndex ?? -1) + 1;
  }

  /** Copies states and sends from before `wanted`, if that frees enough. A later call retries. */
  async carry(segments: readonly SegmentView[], wanted: number): Promise<void> {
    if (this.#isCarrying) return;
    const { outboxes, state } = this.#options;
    const limit = Math.min(wanted, outboxes.firstFixedIndex);
    // The copies go into the newest segment.
    const end = this.#worthwhileEnd(segments.slice(0, -1).filter(({ lastIndex }) => lastIndex < limit));
    if (end === 0) return;
    this.#isCarrying = true;
    const tables = [...state.steps.tables].map(([id, table]) =>
      this.#carryTable(id, table, end).catch(asRefusal),
    );
    await Promise.all([...tables, outboxes.carryBefore(end)]);
    this.#isCarrying = false;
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
    for (const { entries } of state.steps.outboxes.values())
      for (const { index, bytes } of entries) if (index < after) add(index, bytes);
    let end = 0;
    let copied = 0;
    let freed = 0;
    for (const [at, { bytes, lastIndex }] of segments.entries()) {
      copied += live[at] ?? 0;
      // Segments before the first state or send go without a copy.
      if (copied === 0) continue;
      freed += bytes;
      if (freed >= GAIN_MIN * copied) end = lastIndex + 1;
    }
    return end;
  }

  /** Copies the oldest states first, so that retention can follow. */
  async #carryTable(subscription: number, table: StateTable, end: number): Promise<void> {
    const { diskHasReserve, entries, term, state } = this.#options;
    const rowsByIndex = new Map<number, number[]>();
    table.eachBefore(end, (index, _length, row) => {
      const rows = rowsByIndex.get(index) ?? [];
      rowsByIndex.set(index, rows);
      rows.push(row);
    });
    const values: StateValue[] = [];
    let bytes = 0;
    const flush = (): Promise<void> => {
      bytes = 0;
      const command = encodeValues(COMMAND_CARRY_STATES, subscription, values.splice(0));
      return term.commit(command);
    };
    for (const replaces of Float64Array.from(rowsByIndex.keys()).sort()) {
      if (!diskHasReserve()) return;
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
