/** A projection with one row for each file. `history` shows each lost, repeated or swapped change. */
import type { Pool } from 'pg';
import type { ConsumedMessage } from 'seriatim';
import type { FileChange } from './file-changes.ts';

type Transaction = Pick<Pool, 'query'>;
type Message = Pick<ConsumedMessage, 'value'>;
/** By path. */
export type Files = Map<string, { history: number[]; content: string; changedAt: number }>;

export const CREATE_FILES = `create table files (
  path text primary key, history int[] not null, content text not null, changed_at timestamptz not null)`;

const OR_UPDATE = `on conflict (path) do update
  set history = files.history || excluded.history, content = excluded.content, changed_at = excluded.changed_at`;

const changeOf = ({ value }: Message): FileChange => JSON.parse(`${value}`);

export async function applyOne(message: Message, transaction: Transaction): Promise<void> {
  const { group, seq, after, at } = changeOf(message);
  await transaction.query(`insert into files values ($1, $2, $3, $4) ${OR_UPDATE}`, [
    group,
    [seq],
    after,
    at,
  ]);
}

export async function applyBatch(messages: readonly Message[], transaction: Transaction): Promise<void> {
  const changes = messages.map(changeOf);
  await transaction.query(
    `insert into files
     select path, array_agg(seq order by n), (array_agg(content order by n desc))[1], (array_agg(at order by n desc))[1]
     from unnest($1::text[], $2::int[], $3::text[], $4::timestamptz[])
       with ordinality as change (path, seq, content, at, n)
     group by path ${OR_UPDATE}`,
    (['group', 'seq', 'after', 'at'] as const).map((field) => changes.map((change) => change[field])),
  );
}

export async function readFiles(pool: Pool): Promise<Files> {
  const { rows } = await pool.query('table files');
  return new Map(
    rows.map(({ path, history, content, changed_at }) => [
      path,
      { history, content, changedAt: +changed_at },
    ]),
  );
}

/** The paths whose row is not what `changes` make it, or should not exist. */
export function wrongPaths(found: Files, changes: readonly FileChange[]): string[] {
  const wanted: Files = new Map();
  for (const { group, seq, after, at } of changes) {
    const history = [...(wanted.get(group)?.history ?? []), seq];
    wanted.set(group, { history, content: after, changedAt: Date.parse(at) });
  }
  const paths = new Set([...wanted.keys(), ...found.keys()]);
  return [...paths].filter((path) => JSON.stringify(found.get(path)) !== JSON.stringify(wanted.get(path)));
}
