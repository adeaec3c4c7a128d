/** What the checks use of the broker. A mutant is a bundle of this file. */
export {
  consumer,
  nextLeader,
  pass,
  produce,
  progress,
  subscribed,
  turn,
} from '../partition/leader/dispatch/subscribed.ts';
export { PathNodes } from '../peer/path-nodes.ts';
