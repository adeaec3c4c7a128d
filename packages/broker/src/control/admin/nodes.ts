import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import {
  type AddNodeRequest,
  type ListNodesResponse,
  type RecoverClusterRequest,
  type RecoverClusterResponse,
  RefusalError,
} from '@seriatim/protocol';
import { FEATURE_LEVEL } from '../../meta/levels.ts';
import { type Member, memberOf, wantedMembers } from '../../meta/membership.ts';
import { heldReplicas, NODE_ID_MAX, type Operation, placedPartitions } from '../../meta/model.ts';
import { sendingAdvice } from '../../meta/sending-topic.ts';
import { addressSchema } from '../../net/address.ts';
import type { ControlContext } from '../context.ts';
import { whyGated } from '../earlier/gate.ts';
import { fillingNodes, majorityCheck } from '../leader/filling.ts';
import { countReplicas } from '../leader/plan.ts';
import { progressOfNodes } from './move-progress.ts';
import { recoverCluster } from './recovery.ts';

/** A listing waits this long for other nodes. Then it shows what this node knows. */
const LIST_MILLISECONDS = 1_000;

/** The service Nodes. Deadlines are monotonic milliseconds. */
export class MetaNodeAdmin {
  readonly #context: ControlContext;
  readonly #isSettled: () => boolean;

  /** `isSettled`: no replica is left to relocate. */
  constructor(context: ControlContext, isSettled: () => boolean) {
    this.#isSettled = isSettled;
    this.#context = context;
  }

  async list(): Promise<ListNodesResponse> {
    const { alive, catchUp, clock, fitness, leaders, state } = this.#context;
    const isCurrent = await catchUp(clock.now() + LIST_MILLISECONDS).then(
      () => true,
      () => false,
    );
    if (state.clusterId === '') throw new RefusalError('NOT_READY', 'this node is starting; try again');
    const copied = await this.#copiedByMove();
    // No `await` may follow: the answer must describe one state.
    const running = state.replicaMoves().map((move) => ({ move, copied: copied.get(move.id) ?? 0 }));
    const progressOf = progressOfNodes(state, running, clock.wallTime());
    const partitions = state.placedTopics().flatMap(placedPartitions);
    const held = countReplicas(partitions.map((one) => ({ replicas: heldReplicas(one) })));
    const voters = wantedMembers(state, META_SHARD)?.voters ?? [];
    const nodes = state.metaReplicas.map(({ node: id, replica }) => {
      const member = memberOf(state.membership, id);
      const record = state.node(id);
      const { clientAddress = '', version = '', featureLevel = 0, machine = '', zone = '' } = record ?? {};
      const role = voters.includes(replica) ? 'voter' : 'learner';
      return {
        id,
        address: clientAddress,
        peerAddress: member?.address ?? record?.peerAddress ?? '',
        alive: alive(id) && !fitness.isSilent(id),
        state: stateOf(member, record !== undefined, held.has(id)),
        role: leaders.leader(META_SHARD)?.node === id ? 'leader' : role,
        version,
        featureLevel,
        machine,
        zone,
        replicas: held.get(id) ?? 0,
        ledPartitions: partitions.filter(({ shard }) => leaders.leader(shard)?.node === id).length,
        ...progressOf(id),
      };
    });
    nodes.sort((a, b) => a.id - b.id);
    return { nodes, featureLevel: state.featureLevel, settled: isCurrent && this.#isSettled() };
  }

  async add({ id, peerAddress: address }: AddNodeRequest, deadline: number): Promise<void> {
    if (id < 1 || id > NODE_ID_MAX) {
      throw new RefusalError('INVALID_REQUEST', `node id ${id}; allowed are 1 to ${NODE_ID_MAX}`);
    }
    if (!addressSchema.safeParse(address).success) {
      throw new RefusalError('INVALID_REQUEST', 'the peer address must be host:port');
    }
    await this.#context.catchUp(deadline);
    await this.#context.submitChecked({ type: 'addNode', node: id as NodeId, address }, deadline);
  }

  async setState(id: number, state: Member['state'], deadline: number): Promise<void> {
    await this.#context.catchUp(deadline);
    if (state !== 'active') {
      this.#requireMajorities(id);
      this.#requireOthersFilled(id);
    }
    await this.#context.submitChecked({ type: 'setNodeState', node: id as NodeId, state }, deadline);
  }

  /** False if the cluster has this program's level. Throws NODE_CONFLICT if it can't get it now. */
  async hasUpgradeToFinish(deadline: number): Promise<boolean> {
    const { alive, catchUp, state } = this.#context;
    await catchUp(deadline);
    if (state.featureLevel === FEATURE_LEVEL) return false;
    for (const { node } of state.metaReplicas) {
      // A node that is down may come back with an earlier version.
      if (!alive(node)) throw new RefusalError('NODE_CONFLICT', `node ${node} is down; start it first`);
      if ((state.node(node)?.featureLevel ?? 0) >= FEATURE_LEVEL) continue;
      throw new RefusalError('NODE_CONFLICT', `node ${node} runs an earlier version; upgrade it first`);
    }
    return true;
  }

  /** Raises the cluster's feature level to that of this program, and returns it. */
  async finishUpgrade(deadline: number): Promise<number> {
    if (await this.hasUpgradeToFinish(deadline))
      await this.#context.submitChecked({ type: 'raiseFeatureLevel', level: FEATURE_LEVEL }, deadline);
    return FEATURE_LEVEL;
  }

  async recover(request: RecoverClusterRequest, deadline: number): Promise<RecoverClusterResponse> {
    if (this.#context.state.featureLevel === 0)
      throw new RefusalError('NOT_READY', whyGated(this.#context.state));
    return { shards: await recoverCluster(this.#context, request, deadline) };
  }

  /** A replica can't be copied without a majority, and it may hold the last copy of messages. */
  #requireMajorities(id: number): void {
    const hasMajority = majorityCheck(this.#context);
    for (const topic of this.#context.state.placedTopics()) {
      for (const { partition, shard, replicas } of placedPartitions(topic)) {
        if (replicas.every(({ node }) => node !== id) || hasMajority(shard)) continue;
        throw new RefusalError(
          'NODE_CONFLICT',
          `partition ${partition} of topic "${topic.name}" has no majority, so node ${id} may have its last safe replica; start the nodes that are down, or see: seriatim cluster recover --help${sendingAdvice(topic)}`,
        );
      }
    }
  }

  /**
   * A node that lost its disk lacks copies until it is filled, so no running node may leave before.
   * A node that is down may leave, because its replicas help nobody.
   */
  #requireOthersFilled(id: number): void {
    const filling = fillingNodes(this.#context).find((node) => node !== id);
    if (filling === undefined || !this.#context.alive(id as NodeId)) return;
    throw new RefusalError(
      'NODE_CONFLICT',
      `node ${filling} lost its data and is still being filled, so node ${id} is needed; wait with: seriatim node list --wait`,
    );
  }

  /** Asks the leaders how far the running moves are, from 0 to 1. */
  async #copiedByMove(): Promise<ReadonlyMap<Operation['id'], number>> {
    const { ask, clock, leaders, state } = this.#context;
    const answers = state.replicaMoves().map(async ({ id, shard }) => {
      const leader = leaders.leader(shard)?.node;
      if (leader === undefined) return [id, 0] as const;
      const question = { type: 'survey', shards: [shard] } as const;
      const answer = await ask(leader, question, clock.now() + LIST_MILLISECONDS).catch(() => null);
      return [id, answer?.replicas?.[0]?.copied ?? 0] as const;
    });
    return new Map(await Promise.all(answers));
  }
}

function stateOf(member: Member | undefined, hasStarted: boolean, hasReplicas: boolean): string {
  if (member === undefined || member.state === 'active') return hasStarted ? 'active' : 'joining';
  return member.state === 'draining' && !hasReplicas && !member.votes ? 'drained' : member.state;
}
