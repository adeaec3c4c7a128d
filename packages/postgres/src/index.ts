/**
 * Connects PostgreSQL transactions with messages.
 *
 * - {@link outbox} sends a message if and only if your transaction commits.
 * - {@link inbox} lets a handler change your database once for each message.
 *
 * Errors of the database reach you as your driver throws them.
 *
 * @module seriatim/postgres
 */

export type { Queryable } from './database.ts';
export type { Isolation } from './inbox/handler-transaction.ts';
export { type Inbox, type InboxOptions, inbox } from './inbox/inbox.ts';
export { type Outbox, outbox } from './outbox/outbox.ts';
export type { OutboxStatus, StoppedGroup } from './outbox/stopped-groups.ts';
export type { OutboxRelay, OutboxRelayOptions } from './relay/outbox-relay.ts';
export type { TableOptions } from './tables.ts';
