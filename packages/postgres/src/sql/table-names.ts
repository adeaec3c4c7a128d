import { quotedName } from '../tables.ts';

/** The quoted names of an outbox's tables. */
export interface TableNames {
  /** The messages that wait. */
  readonly messages: string;
  /** The groups that have a send under way, or whose last attempt has failed. */
  readonly groups: string;
  /** One row: the lease of the relay that sends. */
  readonly relay: string;
}

export const tableNames = (schema: string | undefined, table: string): TableNames => ({
  messages: quotedName(schema, table),
  groups: quotedName(schema, `${table}_groups`),
  relay: quotedName(schema, `${table}_relay`),
});

/** A condition: the two relations have the same topic and group. */
export const sameGroup = (one: string, other: string): string =>
  `${one}.topic = ${other}.topic and ${one}.message_group = ${other}.message_group`;

/**
 * A query for the `ctid` of each row of `group` that the JSON array `keys` names. `offset 0` forces
 * one look-up for each key, because the statistics of a queue are often far from the truth. The
 * limit only lowers the estimated cost, so that the server does not compile each statement.
 */
export const rowsNamed = ({ messages }: TableNames, group: string, keys: string): string => `
  select located.ctid from json_to_recordset(${keys}) as named (number bigint, id uuid), lateral (
    select ctid from ${messages} m
    where ${sameGroup('m', group)} and m.number = named.number and m.id = named.id offset 0
  ) located limit (select null::integer)`;
