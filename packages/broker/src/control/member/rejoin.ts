/** A node that is new or has lost its disk asks the meta leader for new replica ids. */
import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { ReplicaId } from '@seriatim/raft';
import type { ReplicaPlacement } from '../../contracts/cluster.ts';
import type { NodeContext } from '../../contracts/context.ts';
import { encodeCommand } from '../../meta/command-codec.ts';
import { callPeer } from '../../peer/call.ts';
import { pauseUnless } from '../../runtime/deadline.ts';
import { META_COMMAND } from '../client.ts';

/** What {@link askReplacement} needs of its node. */
export interface RejoinOptions extends Pick<NodeContext, 'node' | 'clock' | 'calls'> {
  readonly peers: () => readonly NodeId[];
  /** A random word that no other request has. */
  readonly token: string;
  /** Told why it is not done yet. */
  readonly onWait: (reason: string) => void;
}

const CALL_MILLISECONDS = 2_000;
/** Between rounds of questions. */
const ROUND_MILLISECONDS = 500;

/**
 * This node's new meta replica, to be opened with an empty configuration; the other new replicas
 * have higher ids.
 */
export interface Replacement {
  readonly replica: ReplicaId;
  /** Where the meta replicas are, for {@link MetaState.tellMembers}. */
  readonly members: readonly ReplicaPlacement[];
}

/**
 * Asks one peer after the other until the meta leader has taken the command; ends with
 * SHUTTING_DOWN when `signal` aborts.
 */
export async function askReplacement(options: RejoinOptions, signal: AbortSignal): Promise<Replacement> {
  const { clock, node, peers, calls, token } = options;
  while (!signal.aborted) {
    for (const peer of peers()) {
      const command = { type: 'replaceReplicas', node, token, time: clock.wallTime() } as const;
      try {
        const deadline = clock.now() + CALL_MILLISECONDS;
        const { result } = await callPeer(calls, peer, META_COMMAND, encodeCommand(command), deadline);
        if (result.type === 'replica') return { replica: result.replica, members: result.members };
        options.onWait(result.type === 'refused' ? result.message : `node ${peer} answered ${result.type}`);
      } catch (error) {
        if (!(error instanceof RefusalError)) throw error;
        options.onWait(`node ${peer}: ${error.message}`);
      }
    }
    await pauseUnless(clock, ROUND_MILLISECONDS, signal);
  }
  throw new RefusalError('SHUTTING_DOWN', 'the node was stopped before it got new replicas');
}
