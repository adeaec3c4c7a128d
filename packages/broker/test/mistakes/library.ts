/** What the checks use of the broker. A mutant is a bundle of this file. */

export { commit, set, stored } from '../partition/leader/append/timing.ts';
export {
  consumer,
  nextLeader,
  pass,
  pin,
  produce,
  progress,
  subscribed,
  turn,
} from '../partition/leader/dispatch/subscribed.ts';
export { batchWithIds, idTopic } from '../partition/leader/ids/sending.ts';
export * as calls from '../partition/leader/replies/replying.ts';
export * as lasting from '../partition/sleep/lasting.ts';
export * as sleeping from '../partition/sleep/sleeping.ts';
export { PathNodes } from '../peer/path-nodes.ts';
