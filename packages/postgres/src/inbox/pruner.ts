import { type Queryable, queryJson } from '../database.ts';
import { statementsOf } from '../sessions/statements.ts';
import { throttledWarning } from '../warnings.ts';
import type { InboxTable } from './inbox-table.ts';

const PRUNE_MILLISECONDS = 60_000;
/** Rows that one statement deletes. Further statements follow at once. */
const PRUNED_ROWS_MAX = 5_000;

/** Deletes an inbox's expired rows while it is in use. It has no timer, so it needs no close. */
export class Pruner {
  readonly #database: Queryable;
  readonly #table: InboxTable;
  readonly #pauseMilliseconds: number;
  readonly #warn: (error: unknown) => void;
  /** On the scale of `performance.now()`. Infinite while it prunes. */
  #dueAt = 0;

  constructor(database: Queryable, table: InboxTable, keepMilliseconds: number) {
    this.#pauseMilliseconds = Math.min(keepMilliseconds, PRUNE_MILLISECONDS);
    const warn = throttledWarning('SERIATIM_INBOX', `can't delete the expired rows of ${table.name}`);
    // The application may end its pool between two statements.
    this.#warn = (error) => {
      if (Object(database).ending !== true) warn(error);
    };
    this.#database = statementsOf(database, this.#warn);
    this.#table = table;
  }

  /** Never rejects. */
  async pruneIfDue(): Promise<void> {
    if (performance.now() < this.#dueAt) return;
    this.#dueAt = Number.POSITIVE_INFINITY;
    try {
      const statement = pruning(await this.#table.find(this.#database));
      let pruned = PRUNED_ROWS_MAX;
      while (pruned === PRUNED_ROWS_MAX) pruned = await queryJson<number>(this.#database, statement);
    } catch (error) {
      this.#warn(error);
    }
    this.#dueAt = performance.now() + this.#pauseMilliseconds;
  }
}

const pruning = (table: string): string => `with pruned as (
    delete from ${table} where ctid = any (array(
      select ctid from ${table} where expires_at < statement_timestamp()
      order by expires_at limit ${PRUNED_ROWS_MAX} for update skip locked))
    returning 1
  )
  select count(*)::text as result from pruned`;
