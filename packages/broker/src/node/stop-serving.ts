import type { Clock } from '@seriatim/multiraft';
import { handOverLeaderships } from './hand-over.ts';
import type { OpenNode } from './wiring.ts';

/** Parts of the time for stopping: handing leaderships over, and answering what is under way. */
const HAND_OVER_PART = 0.4;
const FINISH_PART = 0.3;
/** Workers finish their tasks first. If that takes long, the hand-over gets less time. */
const WORKERS_PART = 0.5;
const WORKERS_AND_HAND_OVER_PART = 0.7;

/**
 * The first part of an orderly stop: the node gives its work to other nodes. `finishCalls` ends the
 * clients' streams, and waits for their calls for at most the given time.
 */
export async function stopServing(
  node: OpenNode,
  clock: Clock,
  finishCalls: (milliseconds: number) => Promise<void>,
): Promise<void> {
  const { api, config, host, log, workers } = node;
  const total = config.shutdownMilliseconds;
  const end = clock.now() + total * WORKERS_AND_HAND_OVER_PART;
  // The balancer still counts this node as alive, and would give it leaderships.
  node.declineLeaderships();
  await workers.stop(total * WORKERS_PART);
  const left = await handOverLeaderships(host, clock, Math.min(total * HAND_OVER_PART, end - clock.now()));
  if (left > 0) log.warn({ shards: left }, 'no other node took over these leaderships');
  api.close();
  const milliseconds = total * FINISH_PART;
  await Promise.all([finishCalls(milliseconds), api.relay.finish(milliseconds)]);
}
