import type { ClientBase } from 'pg';

/**
 * Adds a message to the outbox. Call it inside the transaction that changes your data: the message
 * is sent only if that transaction commits.
 *
 * The statement locks the group until the transaction ends, and only then takes an id. So the rows
 * of one group always commit in the order of their ids. Other groups do not wait.
 */
export async function enqueue(transaction: ClientBase, group: string, value: string): Promise<void> {
  await transaction.query(
    `insert into outbox (message_group, value)
     select $1, $2 from pg_advisory_xact_lock(hashtextextended($1, 0))`,
    [group, value],
  );
}
