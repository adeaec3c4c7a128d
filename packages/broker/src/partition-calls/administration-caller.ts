/** Calls the administration of partitions, and answers such calls of other nodes. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import {
  type AdministrationCaller,
  type PartitionAdministration,
  REQUEST_SUBSCRIPTION,
} from '../contracts/subscription.ts';
import { answerAdministration, remoteAdministration } from './administration-codec.ts';
import { type CallPorts, callLeader } from './leader-call.ts';

/** Answers the calls of other nodes. A partition that does not lead refuses them itself. */
export function serveAdministration(ports: CallPorts): void {
  ports.calls.handle(REQUEST_SUBSCRIPTION, (_from, body, deadline) =>
    answerAdministration(body, deadline, (shard) => ports.partitions.get(shard)?.administration),
  );
}

/**
 * Calls the partition on this node if this node leads it; otherwise asks the leader once. Rejects
 * with NOT_LEADER if the leader changes before it answers. Never retries: a step may be repeated,
 * but an operator's action may not.
 */
export class LeaderAdministration implements AdministrationCaller {
  readonly #ports: CallPorts;

  constructor(ports: CallPorts) {
    this.#ports = ports;
  }

  leader(shard: ShardId): NodeId | undefined {
    return this.#ports.leaders.leader(shard)?.node;
  }

  /** Looks up who leads now, so use the result at once and for one call only. */
  at(shard: ShardId): PartitionAdministration {
    const { node, partitions } = this.#ports;
    const own = this.leader(shard) === node ? partitions.get(shard)?.administration : undefined;
    return own ?? remoteAdministration(shard, (parts, deadline) => this.#ask(shard, parts, deadline));
  }

  async #ask(shard: ShardId, parts: readonly Uint8Array[], deadline: number): Promise<Uint8Array> {
    if (this.leader(shard) !== this.#ports.node) {
      return callLeader(this.#ports, shard, REQUEST_SUBSCRIPTION, parts, deadline);
    }
    throw new RefusalError(
      'NOT_LEADER',
      `shard ${shard} is led here, but its replica is not open; try again`,
    );
  }
}
