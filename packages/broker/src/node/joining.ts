/**
 * How a node comes to take part in its cluster. It forms the cluster, joins it, returns to it, or
 * returns after it has lost its data.
 */
import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import type { Configuration, ReplicaId } from '@seriatim/raft';
import type { ReplicaPlacement } from '../contracts/cluster.ts';
import type { NodeContext } from '../contracts/context.ts';
import { firstMetaConfiguration } from '../control/member/formation.ts';
import { formCluster } from '../control/member/forming.ts';
import { askReplacement } from '../control/member/rejoin.ts';
import type { Logger } from '../runtime/log.ts';
import type { NodeConfig } from './config/config.ts';
import type { NodeStorage } from './disk/open-storage.ts';
import { restoreHint } from './disk/set-aside-watch.ts';
import type { KnownMembers } from './known-members.ts';
import type { Links } from './peers.ts';

interface Context extends Pick<NodeContext, 'clock' | 'calls' | 'token'> {
  readonly config: NodeConfig;
  readonly storage: NodeStorage;
  readonly links: Links;
  readonly members: KnownMembers;
  readonly log: Logger;
  /** Says on the readiness page what the node waits for. */
  readonly tell: (state: string) => void;
}

/** What a node knows once it takes part in its cluster. */
export interface ClusterPart {
  readonly clusterId: string;
  /** The node runs for the first time, in a cluster that was just formed or restored. */
  readonly isNew: boolean;
  /** This node's replica of the meta shard. */
  readonly metaReplica: ReplicaId;
  /** Where the meta replicas are, as far as known before the meta state says so. */
  readonly metaMembers: readonly ReplicaPlacement[];
  /**
   * Members that a new meta replica starts with. If there are none, it waits as a learner until the
   * leader contacts it.
   */
  readonly metaConfiguration: Configuration;
}

/**
 * Resolves when the node may take part; its links are being opened then. Rejects with SHUTTING_DOWN
 * when `signal` aborts.
 */
export async function takePart(context: Context, signal: AbortSignal): Promise<ClusterPart> {
  const { config, clock, storage, links, members, calls, log } = context;
  const node = config.nodeId as NodeId;
  const configured = config.peers.map((peer) => peer.id as NodeId);
  const found = storage.recovered.find((shard) => shard.shard === META_SHARD);
  if (storage.identity().type === 'lost') await tellOfLoss(context);
  const formed = await formCluster(
    {
      clock,
      node,
      configured,
      own: storage.identity(),
      metaReplica: found?.replica,
      withoutMajority: config.withoutMajority,
      membership: () => members.current,
      ask: (peer) => members.ask(peer),
      drawClusterId: context.token,
      onDecision: (decision) => {
        if (decision.type === 'notMember') return tellHowToJoin(context);
        log.info({ decision }, 'forming');
        // The text about lost data matters more, so it stays.
        if (decision.type === 'wait' && storage.identity().type !== 'lost')
          context.tell(`the node waits for node ${decision.waitsFor.join(' and node ')}; its log says why`);
      },
    },
    signal,
  );
  if (formed.type === 'lostIdentity') {
    await storage.startOver();
    await tellOfLoss(context);
  }
  const { joinedBoot, isRestored = false } = storage.store.identity.current;
  await storage.takePart(formed.clusterId, formed.bootNumber);
  links.formed(formed.clusterId);
  members.connect();
  const { clusterId } = formed;
  if (formed.type === 'started') {
    const founders = members.current?.founders ?? configured;
    return {
      clusterId,
      isNew: founders.includes(node) && joinedBoot === Number(isRestored),
      metaReplica: found?.replica ?? (node as number as ReplicaId),
      metaMembers: founders.map((id) => ({ node: id, replica: id as number as ReplicaId })),
      metaConfiguration: firstMetaConfiguration(founders),
    };
  }
  const replacement = await askReplacement(
    {
      clock,
      node,
      calls,
      peers: () => members.peers(),
      token: context.token(),
      onWait: (reason) => log.info({ reason }, 'waiting for new replicas'),
    },
    signal,
  );
  return {
    clusterId,
    isNew: false,
    metaReplica: replacement.replica,
    metaMembers: replacement.members,
    metaConfiguration: { voters: [], outgoing: [], learners: [], learnersNext: [] },
  };
}

/**
 * Says that this node has lost its data, and how to use the old data again. If no other node knows
 * the cluster, the old data is all there is. Only people can know that.
 */
async function tellOfLoss({ storage, log, tell }: Context): Promise<void> {
  const waits = 'this node is new or lost its data: it waits for new replicas and takes no part in decisions';
  const isAside = (await storage.setAside()).length > 0;
  const state = isAside
    ? `${waits}. Its old data is set aside. Only if no other node has the cluster's data: ${restoreHint(storage.directory)}`
    : waits;
  log.warn(state);
  tell(state);
}

function tellHowToJoin({ config, log, tell }: Context): void {
  const state = `this node waits to be added: seriatim node add ${config.nodeId} --peer ${config.advertise.peer}. If you have done that, check its peers and its cluster secret. A node that was removed waits like this too`;
  log.warn(state);
  tell(state);
}
