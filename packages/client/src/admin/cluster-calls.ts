import {
  type DescribeClusterResponse,
  type GetCapabilitiesResponse,
  type Overview,
  REQUEST_TYPES,
  type RecoverClusterRequest,
  type RecoveredShardInfo,
} from '@seriatim/protocol';
import { CALL_OPTIONS, callOptions, optionsReader, present } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import { fields, flag, list, optional, text } from '../contracts/arguments.ts';
import { knownNode } from './node-calls.ts';
import { narrowedBy, oneName } from './places.ts';
import type { NewRepair } from './repair-calls.ts';

/** Describes, upgrades and recovers the cluster as a whole. */
export interface ClusterCalls {
  /** Gives the nodes and the partitions, with their leaders. */
  get(options?: CallOptions): Promise<DescribeClusterResponse>;

  /** Findings, nodes, topics, subscriptions and causes, as they were up to a few seconds ago. */
  overview(only?: Pick<NewRepair, 'topic' | 'subscription'>, options?: CallOptions): Promise<Overview>;

  /** Gives the cluster's feature level, and the request types that it supports. */
  capabilities(options?: CallOptions): Promise<GetCapabilitiesResponse>;

  /** Tells whether the node that answers supports a request type. */
  supports(request: keyof typeof REQUEST_TYPES, options?: CallOptions): Promise<boolean>;

  /**
   * Raises the feature level and returns it. After this, no node can be downgraded. Check the
   * result: a node of an earlier version raises nothing, and returns its own level.
   *
   * Level 11 turns on `retainUnread` for all subscriptions but those of SQS queues. If one would
   * hold its topic back, the call names it in a CONFIRMATION_NEEDED, unless `acceptBacklogs` is true.
   */
  finishUpgrade(options?: CallOptions & { readonly acceptBacklogs?: boolean | undefined }): Promise<number>;

  /**
   * Lists the shards that have no majority without the lost nodes. With `acceptDataLoss` it also
   * recovers them, **which can lose acknowledged messages**.
   */
  recover(request: RecoverClusterRequest, options?: CallOptions): Promise<readonly RecoveredShardInfo[]>;
}

const RECOVERY = fields<RecoverClusterRequest>({
  lostNodes: list(knownNode),
  acceptDataLoss: (value, field) => flag(value ?? false, field),
});
const finishOptions = optionsReader<NonNullable<Parameters<ClusterCalls['finishUpgrade']>[0]>>({
  ...CALL_OPTIONS,
  acceptBacklogs: optional(flag),
});
const ONLY = fields<Partial<Pick<NewRepair, 'topic' | 'subscription'>>>(
  { topic: oneName, subscription: oneName },
  ['cause', 'resolution', 'retrying', 'trial', 'groupsPerSecond', 'groupsMax'],
);
const onlyIn = narrowedBy((given = {}) => ONLY(given, 'only'), 'topic', 'subscription');

/** Makes the calls of `cluster.admin.cluster`. */
export function clusterCalls(sender: RequestSender): ClusterCalls {
  const capabilities: ClusterCalls['capabilities'] = async (options = {}) =>
    sender.call('GetCapabilities', {}, callOptions(options));

  return {
    async get(options = {}) {
      const description = await sender.majorityView(
        'DescribeCluster',
        { nodesOnly: false },
        callOptions(options),
        ({ nodes }) => nodes.map(({ alive }) => alive),
      );
      sender.cluster.learn(description);
      return description;
    },

    async overview(only, options = {}) {
      const { topic = '', subscription: name = '' } = onlyIn(only);
      const answer = await sender.majorityView(
        'GetOverview',
        { topic, name },
        callOptions(options),
        ({ overview }) => overview?.nodes.map(({ answers }) => answers) ?? [],
      );
      return present(answer.overview, 'the overview');
    },

    capabilities,

    async supports(request, options = {}) {
      text(request, 'request');
      return (await capabilities(options)).requestTypes.includes(REQUEST_TYPES[request]);
    },

    async finishUpgrade(options = {}) {
      const { acceptBacklogs, ...call } = finishOptions(options);
      const request = acceptBacklogs ? { acceptBacklogs } : {};
      return (await sender.call('FinishUpgrade', request, call)).featureLevel;
    },

    async recover(request, options = {}) {
      const recovery = RECOVERY(request, 'request');
      // A retry would not list the shards that the first attempt has recovered.
      const asked = recovery.acceptDataLoss
        ? sender.once('RecoverCluster', recovery, callOptions(options))
        : sender.call('RecoverCluster', recovery, callOptions(options));
      return (await asked).shards;
    },
  };
}
