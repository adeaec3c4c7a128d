import type { NodeId, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { PartitionView } from '../../contracts/cluster.ts';
import type { MetaCommand } from '../../meta/execute.ts';
import { isBelowFloor } from '../../meta/levels.ts';
import { type PartitionRecord, placedPartitions } from '../../meta/model.ts';
import { pauseUnless, Waiters } from '../../runtime/deadline.ts';
import type { ControlContext } from '../context.ts';
import { LeaderBalancer, type LeaderTransfer } from './leader-balancer.ts';
import { LoadSurvey } from './load-survey.ts';
import type { NodeBalancer } from './node-balancer.ts';
import type { TrafficBalancer } from './traffic-balancer.ts';
import { UnsteadyNodes } from './unsteady-nodes.ts';

type Context = Pick<
  ControlContext,
  'node' | 'clock' | 'state' | 'leaders' | 'submit' | 'ask' | 'alive' | 'fitness' | 'cluster' | 'onEvent'
> & {
  readonly traffic: TrafficBalancer;
  readonly nodes: NodeBalancer;
};

/**
 * Longest pauses between rounds: while some leader is not on its preferred node, and while all are.
 */
const ROUND_MILLISECONDS = 200;
const SETTLED_MILLISECONDS = 1_000;
/**
 * Shortest pause between two rounds: each walks all restless partitions, and a thousand of them may
 * change leaders within a second.
 */
const PAUSE_MILLISECONDS_MIN = 20;
/** Time that one question or command of a round may take. */
const CALL_MILLISECONDS = 5_000;

/**
 * What the meta leader does on its own, besides driving operations. It records the cluster's id and
 * members, sets the first feature level, and spreads replicas, leaders and traffic. Every round
 * looks at the replicated state, so a new leader needs nothing from the old one.
 */
export class Controller {
  readonly #context: Context;
  readonly #balancer = new LeaderBalancer();
  readonly #unsteady: UnsteadyNodes;
  readonly #changes = new Waiters();
  /** The partitions whose leaders may be in the wrong place. A round looks at no others. */
  readonly #restless = new Set<ShardId>();
  /** Exists only while this node leads meta. */
  #survey: LoadSurvey | null = null;
  #hasChanged = false;

  constructor(context: Context) {
    this.#context = context;
    this.#unsteady = new UnsteadyNodes(context);
    const changed = (): void => {
      this.#hasChanged = true;
      this.#changes.wake();
    };
    context.state.onLeadershipChange(changed);
    context.state.onChange(changed);
    context.leaders.onChange(changed);
    context.leaders.onChange((shard) => this.#watch(shard));
    context.state.watchPlacement((shard) => this.#watch(shard));
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, onEvent, state } = this.#context;
    signal.addEventListener('abort', () => this.#changes.wake());
    while (!signal.aborted) {
      this.#hasChanged = false;
      let pause = Number.POSITIVE_INFINITY;
      if (state.leadership.confirmed) {
        await this.#round().catch((error: unknown) => {
          if (!(error instanceof RefusalError)) throw error;
          onEvent(`meta controller: ${error.code} ${error.message}`);
        });
        await pauseUnless(clock, PAUSE_MILLISECONDS_MIN, signal);
        const isSettled = this.#balancer.spread && !this.#context.nodes.owesPlan && !state.hasUnconfirmedTerm;
        pause = isSettled ? SETTLED_MILLISECONDS : ROUND_MILLISECONDS;
      } else this.#survey = null;
      if (!this.#hasChanged && !signal.aborted) await this.#changes.wait(clock, pause);
    }
  }

  async #round(): Promise<void> {
    const { alive, ask, clock, cluster, fitness, onEvent, state, traffic } = this.#context;
    // A partition may wait to learn that the no-op of this term has overwritten a route.
    if (state.hasUnconfirmedTerm) await this.#submit({ type: 'confirmTerms', epoch: state.routeEpochMax });
    if (state.clusterId === '') {
      const nodes = [...cluster.nodes].sort((left, right) => left - right);
      await this.#submit({ type: 'form', clusterId: cluster.id, nodes });
    }
    const levels = state.nodes().map(({ featureLevel }) => featureLevel);
    const level = Math.min(state.firstLevel, ...levels);
    if (levels.length > 0 && levels.length >= state.metaReplicas.length && state.featureLevel === 0) {
      await this.#submit({ type: 'raiseFeatureLevel', level });
    }
    if (isBelowFloor(state)) return;
    await this.#context.nodes.round();
    await this.#unsteady.review();
    const isWell = (node: NodeId): boolean =>
      alive(node) && !fitness.isSilent(node) && !this.#unsteady.has(node);
    await this.#lookAtLoad(isWell);
    const transfers = this.#chooseTransfers(isWell);
    await Promise.all(
      transfers.map(async ({ shard, replica, from, to }) => {
        if (!(await this.#unsteady.mayLead(to))) return;
        const question = { type: 'transfer', shard, to: replica } as const;
        const { reason } = await ask(from, question, clock.now() + CALL_MILLISECONDS);
        onEvent(`leader of shard ${shard} from node ${from} to ${to}: ${reason}`);
      }),
    );
    await traffic.round();
  }

  /** Lets the next round look at a shard, if its leader may move. */
  #watch(shard: ShardId): void {
    const partition = this.#context.state.shardOwner(shard)?.partition;
    if (partition !== undefined && mayMove(partition)) {
      this.#restless.add(shard);
      return;
    }
    this.#restless.delete(shard);
    this.#balancer.forget(shard);
  }

  async #lookAtLoad(isWell: (node: NodeId) => boolean): Promise<void> {
    const { onEvent, state } = this.#context;
    this.#survey ??= new LoadSurvey(this.#context);
    if (!this.#survey.isDue) return;
    const widened = await this.#survey.look(isWell);
    for (const id of this.#survey.places.keys()) {
      const topic = state.topicById(id);
      for (const { shard } of topic === undefined ? [] : placedPartitions(topic)) this.#watch(shard);
    }
    if (widened === undefined) return;
    await this.#submit({ type: 'widenTopic', topic: widened });
    onEvent(`topic ${state.topicById(widened)?.name ?? widened} now uses all nodes`);
  }

  /** Looks at the restless partitions, and lets those rest whose leaders are where they belong. */
  #chooseTransfers(isWell: (node: NodeId) => boolean): readonly LeaderTransfer[] {
    const { clock, leaders, state } = this.#context;
    const spread: PartitionView[] = [];
    // These stay restless, because nothing reports the end of a gathering.
    const others: PartitionView[] = [];
    for (const shard of this.#restless) {
      const owner = state.shardOwner(shard);
      if (owner === undefined) continue;
      const { partition, topic } = owner;
      const place = this.#survey?.places.get(topic.id);
      if (place === undefined) spread.push(partition);
      else {
        const wanted = place === 'stay' ? leaders.leader(shard)?.node : place;
        others.push({ ...partition, replicas: partition.replicas.filter((one) => one.node === wanted) });
      }
    }
    const transfers = this.#balancer.round(clock.now(), [...others, ...spread], leaders, isWell);
    for (const one of spread) if (this.#balancer.isAtRest(one, leaders)) this.#restless.delete(one.shard);
    return transfers;
  }

  async #submit(command: MetaCommand): Promise<void> {
    const { clock, onEvent, submit } = this.#context;
    const answer = await submit(command, clock.now() + CALL_MILLISECONDS);
    if (answer.type === 'refused') onEvent(`meta controller: ${command.type} was refused: ${answer.message}`);
  }
}

/** A leader stays where it is while a replica of its partition moves. */
const mayMove = ({ leaving }: PartitionRecord): boolean => leaving === undefined;
