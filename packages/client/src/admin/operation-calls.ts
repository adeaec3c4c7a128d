import type { OperationInfo } from '@seriatim/protocol';
import { callOptions } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';

/** Shows the operations that concern several partitions or nodes. */
export interface OperationCalls {
  /**
   * Operations that concern several partitions or nodes: running ones, and some that ended lately.
   */
  list(options?: CallOptions): Promise<readonly OperationInfo[]>;
}

/** Makes the calls of `cluster.admin.operations`. */
export function operationCalls(sender: RequestSender): OperationCalls {
  return {
    async list(options = {}) {
      return (await sender.majorityView('ListOperations', {}, callOptions(options))).operations;
    },
  };
}
