import { FENCE_MILLISECONDS, type GroupReceipts, isInFlight } from './receipts.ts';

/** A record is void if its writer was further behind than this. */
export const LAG_MILLISECONDS_MAX = 10_000;
/** How long a receipt is kept: an hour more than the longest visibility timeout. */
export const RECEIPT_MILLISECONDS: number = 13 * 3_600_000;
const SWEEP_MILLISECONDS = 5_000;
/** Older rows are written again, so that one long timeout does not make every replay long. */
const REWRITE_MILLISECONDS = 2 * FENCE_MILLISECONDS;

/** A record's place in the log, and the broker's time stamp. */
interface LogPosition {
  readonly offset: number;
  readonly timestamp: number;
}

/** One message of the log. It replaces the rows of some groups. */
export interface ReceiptRecord {
  readonly id: string;
  /** The last record that the writer had applied. */
  readonly seen: LogPosition;
  /** The writer's {@link ReceiptTable.neededFrom}. The log stores it under this name. */
  readonly floor: number;
  readonly rows: readonly (readonly [string, GroupReceipts])[];
}

/**
 * The receipts of one queue, by group. A new row counts only if its writer had seen all earlier
 * writes to that group, even void ones. So the result depends on the last seconds of the log
 * alone, and all endpoints agree, wherever their replays began.
 */
export class ReceiptTable {
  seen: LogPosition = { offset: -1, timestamp: 0 };
  /** No row from before this time stamp is needed any more. */
  neededFrom = 0;
  keysToRewrite: string[] = [];
  /** Oldest first. */
  readonly rows: Map<string, { readonly row: GroupReceipts; readonly timestamp: number }> = new Map();
  readonly #writes = new Map<string, LogPosition>();
  readonly #rowsMax: number;
  #sweptAt = 0;

  constructor(rowsMax: number) {
    this.#rowsMax = rowsMax;
  }

  get(key: string): GroupReceipts {
    return this.rows.get(key)?.row ?? { receipts: [] };
  }

  /** Applies the next record, and gives the groups whose rows count. */
  apply({ seen, rows }: ReceiptRecord, position: LogPosition): string[] {
    const timestamp = Math.max(position.timestamp, this.seen.timestamp);
    const isCurrent = timestamp >= this.neededFrom && timestamp - seen.timestamp < LAG_MILLISECONDS_MAX;
    const accepted = rows.filter(
      ([key]) => isCurrent && (this.#writes.get(key)?.offset ?? -1) <= seen.offset,
    );
    this.seen = { offset: position.offset, timestamp };
    for (const [key] of rows) this.#writes.set(key, this.seen);
    for (const [key, row] of accepted) {
      this.rows.delete(key);
      this.rows.set(key, { row, timestamp });
    }
    if (timestamp - this.#sweptAt >= SWEEP_MILLISECONDS) this.#sweep(timestamp);
    return accepted.map(([key]) => key);
  }

  #sweep(now: number): void {
    this.#sweptAt = now;
    this.keysToRewrite = [];
    for (const [key, { timestamp }] of this.#writes) {
      if (now - timestamp > LAG_MILLISECONDS_MAX) this.#writes.delete(key);
    }
    for (const [key, { row, timestamp }] of this.rows) {
      const isSpare = this.rows.size > this.#rowsMax || now - timestamp > FENCE_MILLISECONDS;
      if (isSpare && row.receipts.every((one) => now - one.receivedAt > RECEIPT_MILLISECONDS))
        this.rows.delete(key);
    }
    for (const [key, { row, timestamp }] of this.rows) {
      if (this.#writes.has(key)) continue;
      if (this.rows.size > this.#rowsMax && !row.receipts.some(isInFlight)) this.rows.delete(key);
      else if (now - timestamp > REWRITE_MILLISECONDS) this.keysToRewrite.push(key);
    }
    const [oldest] = this.rows.values();
    this.neededFrom = Math.max(this.neededFrom, oldest?.timestamp ?? now);
  }
}
