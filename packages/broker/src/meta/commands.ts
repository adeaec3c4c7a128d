/**
 * Every command of the meta shard, by its name in the log. To add one, write its function and
 * export it here: its fields are the function's second parameter, its answers the function's
 * result.
 *
 * Each function changes the tables in the same way on every replica. A command may be applied twice
 * without harm: a second `reserveProducerIds` only leaves an id unused.
 */

export * from './commands/access.ts';
export * from './commands/backups.ts';
export * from './commands/fences.ts';
export * from './commands/members.ts';
export * from './commands/missed-deletions.ts';
export { groupsMoved, moveGroups, renewMove } from './commands/moves.ts';
export * from './commands/nodes.ts';
export * from './commands/relays.ts';
export * from './commands/repairs.ts';
export * from './commands/routes.ts';
export {
  alterSubscription,
  createSubscription,
  deleteSubscription,
  pauseSubscription,
  resetSubscription,
} from './commands/subscriptions.ts';
export { deleteTopic, discardEmits } from './commands/topic-deletion.ts';
export * from './commands/topics.ts';
export * from './commands/writers.ts';
