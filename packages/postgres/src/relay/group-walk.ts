/** Reads the table group by group. A group that is left out costs the same at any size. */
import { Buffer } from 'node:buffer';
import { type Queryable, queryJson } from '../database.ts';
import type { OutboxTables } from '../outbox/outbox-tables.ts';
import type { Batch, GroupKey } from './batch.ts';
import { insideTransaction } from './relay-connection.ts';

export interface Page {
  readonly batches: readonly Batch[];
  /** The next page begins after this group. Null at the end of the table. */
  readonly last: GroupKey | null;
}

interface PageResult extends Pick<Page, 'last'> {
  /** The statement ran in a transaction that has written, so it might see uncommitted rows. */
  readonly isDirty: boolean;
  readonly batches: readonly (Omit<Batch, 'group' | 'markedAt'> & { readonly markAge: number | null })[];
}

/** Leaves out groups that wait for a retry. `leftOut` has names of topics and keys of groups. */
export async function readPage(
  database: Queryable,
  tables: OutboxTables,
  after: GroupKey | null,
  leftOut: readonly string[],
): Promise<Page> {
  const began = performance.now();
  const { batches, last, isDirty } = await queryJson<PageResult>(
    database,
    `select ${tables.calls.read} as result`,
    [after?.topic ?? '', after?.hex ?? '', `{${leftOut.map((key) => `${JSON.stringify(key)}:0`).join()}}`],
  );
  if (isDirty) throw insideTransaction();
  return {
    last,
    batches: batches.map((batch) => ({
      ...batch,
      group: Buffer.from(batch.hex, 'hex').toString(),
      markedAt: began - (batch.markAge ?? 0),
    })),
  };
}
