import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import type { MetaCommand } from '../../meta/execute.ts';
import { hasMembers, isSameSet, type Membership, wantedMembers } from '../../meta/membership.ts';
import type { ControlContext } from '../context.ts';
import { fillingNodes } from './filling.ts';
import { chooseVoters, nextChange, type PlannedChange, type PlannedNode } from './plan.ts';

/** A node gets replicas after it has been up for this long. */
const UP_MILLISECONDS = 2_000;
/** A moving partition gives up a replica whose node has been down for this long. */
const DOWN_MILLISECONDS = 60_000;
const CALL_MILLISECONDS = 5_000;

/** Spreads replicas and meta voters over the active nodes, and removes the nodes that leave. */
export class NodeBalancer {
  readonly #context: ControlContext;
  readonly #seen = new Map<NodeId, { readonly isUp: boolean; readonly since: number }>();
  readonly #full = new Set<NodeId>();
  /** The states of the nodes when planning last found nothing to do. */
  #idleWith = '';

  constructor(context: ControlContext) {
    this.#context = context;
    const changed = (): void => {
      this.#idleWith = '';
    };
    context.state.onChange(changed);
    context.leaders.onChange(changed);
    context.state.onLeadershipChange(() => this.#seen.clear());
  }

  /** Makes the next changes. Only the meta leader calls this. */
  async round(): Promise<void> {
    const { clock, state, token } = this.#context;
    const { membership } = state;
    if (membership === null) return;
    const nodes = this.#nodes((id) => this.#health(id));
    const change = this.#nextChange(nodes);
    const stamp = { token: token(), time: clock.wallTime() };
    if (change !== undefined) await this.#submit({ ...change, ...stamp });
    this.#watchDisks();
    await this.#arrangeMeta(membership, nodes);
  }

  /** True when nothing moves or is filled, and nothing will move while the same nodes are up. */
  isSettled(): boolean {
    const { state } = this.#context;
    if (fillingNodes(this.#context).length > 0) return false;
    if (state.membership === null) return true;
    const nodes = this.#nodes((id) => (this.#isUp(id) ? 'up' : 'down'));
    const voters = this.#voters();
    return (
      state.replicaMoves().length === 0 &&
      this.#nextChange(nodes) === undefined &&
      this.#hasWantedMembers() &&
      isSameSet(voters, chooseVoters(nodes, voters, state.placedTopics()))
    );
  }

  /** Asks the targets of moves, and the nodes that were full, whether they have room. */
  #watchDisks(): void {
    const { ask, clock, state } = this.#context;
    for (const node of new Set([...this.#full, ...state.replicaMoves().map(({ to }) => to)])) {
      ask(node, { type: 'room' }, clock.now() + CALL_MILLISECONDS).then(
        ({ done }) => (done ? this.#full.delete(node) : this.#full.add(node)),
        () => this.#full.delete(node),
      );
    }
  }

  async #arrangeMeta({ version, members }: Membership, nodes: readonly PlannedNode[]): Promise<void> {
    const { ask, clock, node, state } = this.#context;
    const voters = chooseVoters(nodes, this.#voters(), state.placedTopics());
    if (members.some(({ id, votes }) => votes !== voters.includes(id))) {
      return this.#submit({ type: 'setMetaVoters', version, voters });
    }
    const empty = members.find((one) => one.state === 'leaving' && !one.votes && !state.hasReplicas(one.id));
    const wanted = wantedMembers(state, META_SHARD);
    if (wanted === null || (empty === undefined && this.#hasWantedMembers())) return;
    const question = { type: 'converge', shard: META_SHARD, ...wanted } as const;
    const { done } = await ask(node, question, clock.now() + CALL_MILLISECONDS);
    if (done && empty !== undefined) await this.#submit({ type: 'forgetNode', version, node: empty.id });
  }

  #nextChange(nodes: readonly PlannedNode[]): PlannedChange | undefined {
    const { leaders, state } = this.#context;
    const key = JSON.stringify(nodes);
    if (key === this.#idleWith) return undefined;
    const change = nextChange({
      nodes,
      topics: state.placedTopics(),
      moving: new Map(state.replicaMoves().map(({ shard, to }) => [shard, to])),
      isLed: (shard) => leaders.leader(shard) !== undefined,
    });
    if (change === undefined) this.#idleWith = key;
    return change;
  }

  #hasWantedMembers(): boolean {
    const { shard: metaShard, state } = this.#context;
    const found = metaShard()?.status().configuration;
    return found !== undefined && hasMembers(found, wantedMembers(state, META_SHARD));
  }

  /** The nodes that vote in the meta shard now. */
  #voters(): readonly NodeId[] {
    const { shard: metaShard, state } = this.#context;
    return (metaShard()?.status().configuration.voters ?? []).flatMap(
      (replica) => state.metaNode(replica) ?? [],
    );
  }

  #nodes(healthOf: (node: NodeId) => PlannedNode['health']): readonly PlannedNode[] {
    const { state } = this.#context;
    return (state.membership?.members ?? []).map((member) => {
      const { machine, zone } = state.node(member.id) ?? {};
      return {
        id: member.id,
        machine,
        zone,
        isActive: member.state === 'active',
        health: healthOf(member.id),
        isFull: this.#full.has(member.id),
      };
    });
  }

  #isUp(node: NodeId): boolean {
    return this.#context.alive(node) && this.#context.state.node(node) !== undefined;
  }

  #health(node: NodeId): PlannedNode['health'] {
    const now = this.#context.clock.now();
    const isUp = this.#isUp(node);
    const known = this.#seen.get(node);
    const since = known?.isUp === isUp ? known.since : now;
    this.#seen.set(node, { isUp, since });
    if (now - since < (isUp ? UP_MILLISECONDS : DOWN_MILLISECONDS)) return 'unsure';
    return isUp ? 'up' : 'down';
  }

  async #submit(command: MetaCommand): Promise<void> {
    const { clock, onEvent, submit } = this.#context;
    await submit(command, clock.now() + CALL_MILLISECONDS);
    onEvent(`placement changes: ${JSON.stringify({ ...command, token: undefined, time: undefined })}`);
  }
}
