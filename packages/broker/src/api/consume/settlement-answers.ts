import { type ErrorCode, RefusalError } from '@seriatim/protocol';

/**
 * Most rows of a stream after the last one that the consumer knows to be decided. A partition
 * refuses rows above its own limit, but refused rows are remembered until all earlier ones are
 * decided. If the client sends still more, its stream ends with OVERLOADED.
 */
export const UNDECIDED_ROWS_MAX = 1_048_576;

/** One answer to a consumer's settlements. */
export interface SettledRows {
  /** Every row up to here is durable, or was refused. */
  readonly settledRows: number;
  readonly refusedRows: readonly number[];
  readonly refusedCodes: readonly ErrorCode[];
}

/** Rows of one partition that are not decided, ascending. */
interface OpenRows {
  readonly numbers: number[];
  /** Index of the first such row in `numbers`. */
  first: number;
}

/** The memory of decided rows is freed once there are this many. */
const DROP_ROWS = 4_096;

/**
 * Tracks which settlement rows of a consumer's stream are decided. Rows are numbered across the
 * stream. Each one belongs to a partition, which decides its rows in order. The consumer learns one
 * number, up to which all rows are decided, and which rows were refused.
 */
export class SettlementAnswers {
  readonly #open = new Map<number, OpenRows>();
  #taken = 0;
  #told = 0;
  #refused: { readonly row: number; readonly code: ErrorCode }[] = [];
  /** Refused rows that the consumer knows of, although earlier rows are still undecided. */
  readonly #toldRefused = new Set<number>();

  get hasUndecidedRows(): boolean {
    return this.#settled() < this.#taken;
  }

  /** The number of the newest row that the node has received. */
  get lastRow(): number {
    return this.#taken;
  }

  /**
   * Gives the next row its number and leaves the decision to this partition. Throws OVERLOADED, as
   * {@link refuseNext} does, if too many rows are undecided.
   */
  take(partition: number): number {
    const row = this.#next();
    this.#rowsOf(partition).numbers.push(row);
    return row;
  }

  /** Numbers the next row and refuses it. */
  refuseNext(code: ErrorCode): void {
    this.#refused.push({ row: this.#next(), code });
  }

  /** The partition has decided all of its rows up to `row`. `refused` may also name later ones. */
  decided(partition: number, row: number, refused: readonly number[], codes: readonly ErrorCode[]): void {
    refused.forEach((number, at) => {
      this.#refused.push({ row: number, code: codes[at] ?? 'INTERNAL' });
    });
    const open = this.#rowsOf(partition);
    while (open.first < open.numbers.length && (open.numbers[open.first] as number) <= row) open.first++;
    if (open.first === open.numbers.length) {
      open.numbers.length = 0;
      open.first = 0;
    } else if (open.first >= DROP_ROWS) {
      open.numbers.splice(0, open.first);
      open.first = 0;
    }
  }

  /** Refuses all open rows of a partition, because nobody will decide them. */
  abandon(partition: number, code: ErrorCode): void {
    const open = this.#rowsOf(partition);
    const known = new Set(this.#refused.map(({ row }) => row));
    for (const row of open.numbers.slice(open.first)) {
      if (!known.has(row) && !this.#toldRefused.has(row)) this.#refused.push({ row, code });
    }
    open.numbers.length = 0;
    open.first = 0;
  }

  /** Returns what the consumer does not know yet; null if there is nothing new. */
  tell(): SettledRows | null {
    const settledRows = this.#settled();
    if (settledRows === this.#told && this.#refused.length === 0) return null;
    const refused = this.#refused.sort((a, b) => a.row - b.row);
    this.#refused = [];
    this.#told = settledRows;
    for (const row of this.#toldRefused) if (row <= settledRows) this.#toldRefused.delete(row);
    for (const { row } of refused) if (row > settledRows) this.#toldRefused.add(row);
    return {
      settledRows,
      refusedRows: refused.map(({ row }) => row),
      refusedCodes: refused.map(({ code }) => code),
    };
  }

  #next(): number {
    if (this.#taken - this.#told >= UNDECIDED_ROWS_MAX) {
      const message = `${UNDECIDED_ROWS_MAX} settlement rows of this stream wait to be decided, the limit is reached; wait for answers`;
      throw new RefusalError('OVERLOADED', message);
    }
    return ++this.#taken;
  }

  #settled(): number {
    let settled = this.#taken;
    for (const { numbers, first } of this.#open.values()) {
      if (first < numbers.length) settled = Math.min(settled, (numbers[first] as number) - 1);
    }
    return settled;
  }

  #rowsOf(partition: number): OpenRows {
    let rows = this.#open.get(partition);
    if (rows === undefined) {
      rows = { numbers: [], first: 0 };
      this.#open.set(partition, rows);
    }
    return rows;
  }
}
