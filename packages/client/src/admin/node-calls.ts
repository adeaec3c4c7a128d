import type { ListNodesResponse } from '@seriatim/protocol';
import { callOptions } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import { type Check, text } from '../contracts/arguments.ts';
import { uint32 } from '../contracts/request-checks.ts';

/**
 * Changes the nodes of a running cluster. A call only begins a change; {@link list} shows its
 * progress. Calls throw NODE_CONFLICT if the change is not safe now, or UNKNOWN_NODE.
 */
export interface NodeCalls {
  /** The nodes with their roles, versions and moves. */
  list(options?: CallOptions): Promise<ListNodesResponse>;

  /** Lets a node join. `peerAddress` is where other nodes reach it, as host:port. */
  add(id: number, peerAddress: string, options?: CallOptions): Promise<void>;

  /** Drains a node, and removes it when it is empty. The node may be down. */
  remove(id: number, options?: CallOptions): Promise<void>;

  /** Moves all replicas off a node. */
  drain(id: number, options?: CallOptions): Promise<void>;

  /** Makes a node active again that is drained, or not yet removed. */
  cancelDrain(id: number, options?: CallOptions): Promise<void>;
}

/** Checks the id of a node that must exist. */
export const knownNode: Check<number> = uint32('UNKNOWN_NODE');

/** Makes the calls of `cluster.admin.nodes`. */
export function nodeCalls(sender: RequestSender): NodeCalls {
  return {
    async list(options = {}) {
      return sender.call('ListNodes', {}, callOptions(options));
    },

    async add(id, peerAddress, options = {}) {
      const request = { id: uint32()(id, 'id'), peerAddress: text(peerAddress, 'peerAddress') };
      await sender.call('AddNode', request, callOptions(options));
    },

    async remove(id, options = {}) {
      return sender.remove('RemoveNode', { id: knownNode(id, 'id') }, callOptions(options), 'UNKNOWN_NODE');
    },

    async drain(id, options = {}) {
      await sender.call('DrainNode', { id: knownNode(id, 'id'), cancel: false }, callOptions(options));
    },

    async cancelDrain(id, options = {}) {
      await sender.call('DrainNode', { id: knownNode(id, 'id'), cancel: true }, callOptions(options));
    },
  };
}
