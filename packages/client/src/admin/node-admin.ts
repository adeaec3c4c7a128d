import type {
  ListNodesResponse,
  RecoverClusterRequest,
  RecoveredShardInfo,
  SmallCalls,
} from '@seriatim/protocol';
import { ClusterClient, callOptions } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import { fields, flag, list, text } from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import { uint32 } from '../contracts/request-checks.ts';

const knownNode = uint32('UNKNOWN_NODE');
const RECOVERY = fields<RecoverClusterRequest>({
  lostNodes: list(knownNode),
  acceptDataLoss: (value, field) => flag(value ?? false, field),
});

/**
 * Changes the nodes of a running cluster. A call only begins a change; {@link listNodes} shows its
 * progress. Calls throw NODE_CONFLICT if the change is not safe now, or UNKNOWN_NODE.
 */
export class NodeAdmin extends ClusterClient {
  /** The nodes with their roles, versions and moves. */
  async listNodes(options: CallOptions = {}): Promise<ListNodesResponse> {
    return this.call('ListNodes', {}, callOptions(options));
  }

  /** Lets a node join. `peerAddress` is where other nodes reach it, as host:port. */
  async addNode(id: number, peerAddress: string, options: CallOptions = {}): Promise<void> {
    const request = { id: uint32()(id, 'id'), peerAddress: text(peerAddress, 'peerAddress') };
    await this.call('AddNode', request, callOptions(options));
  }

  /** Moves all replicas off a node. */
  async drainNode(id: number, options: CallOptions = {}): Promise<void> {
    await this.call('DrainNode', { id: knownNode(id, 'id'), cancel: false }, callOptions(options));
  }

  /** Makes a node active again that is drained, or not yet removed. */
  async cancelDrain(id: number, options: CallOptions = {}): Promise<void> {
    await this.call('DrainNode', { id: knownNode(id, 'id'), cancel: true }, callOptions(options));
  }

  /** Drains a node, and removes it when it is empty. The node may be down. */
  async removeNode(id: number, options: CallOptions = {}): Promise<void> {
    return this.remove('RemoveNode', { id: knownNode(id, 'id') }, callOptions(options), 'UNKNOWN_NODE');
  }

  /**
   * Raises the feature level and returns it. After this, no node can be downgraded. Check the
   * result: a node of an earlier version raises nothing, and returns its own level.
   */
  async finishUpgrade(options: CallOptions = {}): Promise<number> {
    return (await this.call('FinishUpgrade', {}, callOptions(options))).featureLevel;
  }

  /**
   * Lists the shards that have no majority without the lost nodes. With `acceptDataLoss` it also
   * recovers them, **which can lose acknowledged messages**.
   */
  async recover(
    request: RecoverClusterRequest,
    options: CallOptions = {},
  ): Promise<readonly RecoveredShardInfo[]> {
    const recovery = RECOVERY(request, 'request');
    // A retry would not list the shards that the first attempt has recovered.
    const asked = recovery.acceptDataLoss
      ? this.once('RecoverCluster', recovery, callOptions(options))
      : this.call('RecoverCluster', recovery, callOptions(options));
    return (await asked).shards;
  }

  /** During an upgrade some nodes don't know these calls yet. Then the next node is asked. */
  protected override async call<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
  ): Promise<SmallCalls[Name][1]> {
    for (let left = 2 * this.cluster.view.candidates.length; left > 0; left--) {
      try {
        return await super.call(name, request, options);
      } catch (error) {
        if (!(error instanceof SeriatimError && error.code === 'UNSUPPORTED')) throw error;
      }
    }
    throw new SeriatimError('UNSUPPORTED', 'these nodes run an earlier version; upgrade them first');
  }
}
