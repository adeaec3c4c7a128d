/**
 * Every command of the meta shard, by its name in the log. To add one, write its function and
 * export it here: its fields are the function's second parameter, its answers the function's
 * result.
 *
 * Each function changes the tables in the same way on every replica. A command may be applied twice
 * without harm: a second `reserveProducerIds` only leaves an id unused.
 */

export * from '../membership/commands.ts';
export * from './access-commands.ts';
export { groupsMoved, moveGroups, renewMove } from './move-commands.ts';
export * from './node-commands.ts';
export * from './repair-commands.ts';
export * from './route-commands.ts';
export {
  alterSubscription,
  createSubscription,
  deleteSubscription,
  pauseSubscription,
  resetSubscription,
} from './subscription-commands.ts';
export * from './topic-commands.ts';
export * from './writer-commands.ts';
