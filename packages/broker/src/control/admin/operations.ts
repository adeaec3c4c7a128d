import { type OperationInfo, RefusalError } from '@seriatim/protocol';
import { pinOf, routeOf, type TopicId } from '../../contracts/cluster.ts';
import { tooManyMoves } from '../../meta/commands/moves.ts';
import type { Operation } from '../../meta/model.ts';
import type { MetaState } from '../../meta/state.ts';
import type { ControlContext } from '../context.ts';
import type { OperationJobs } from '../leader/operation-jobs.ts';
import type { RouteAssigner } from '../route-assigner.ts';
import { laterStage } from './later-stage.ts';

type Context = Pick<ControlContext, 'clock' | 'state' | 'submitChecked' | 'waits' | 'token'> & {
  readonly jobs: OperationJobs;
  readonly assigner: Pick<RouteAssigner, 'wake'>;
};

/** Work on several partitions or nodes, which the meta leader drives until it is done. */
export class OperationAdmin {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /** The newest first. */
  list(): readonly OperationInfo[] {
    const { state, jobs } = this.#context;
    return state
      .operations()
      .map((operation) => ({
        id: operation.id,
        kind: operation.kind,
        about: aboutOf(operation, state),
        startedMs: operation.startedAt,
        endedMs: operation.endedAt,
        ...progressOf(operation),
        waitsFor: operation.state === 'running' ? jobs.hindrances(operation) : [],
      }))
      .reverse();
  }

  /**
   * Moves groups to another partition of their topic. Resolves when no operation moves them any
   * more, with the number of those that are there. Rejects with NOT_READY if a node does not know
   * moves, and with DEADLINE if it still moves them.
   */
  async moveGroups(topic: TopicId, groups: readonly string[], to: number, deadline: number): Promise<number> {
    const { assigner, state } = this.#context;
    const placeOf = (group: string): number | undefined => routeOf(state, topic, group)?.partition;
    let moved = 0;
    await assigner.wake(topic, groups, deadline);
    for (let left = groups; left.length > 0; ) {
      const isFirstRound = left === groups;
      const moving = this.#move(topic, left, to, deadline);
      await (isFirstRound ? moving : laterStage(moving));
      // These may have gone to sleep before the move began, or after it.
      const asleep = left.filter((group) => placeOf(group) === undefined);
      moved += left.filter((group) => placeOf(group) === to).length;
      await laterStage(assigner.wake(topic, asleep, deadline));
      moved += asleep.filter((group) => placeOf(group) === to).length;
      left = asleep.filter((group) => (placeOf(group) ?? to) !== to);
    }
    return moved;
  }

  async #move(topic: TopicId, groups: readonly string[], to: number, deadline: number): Promise<void> {
    const { clock, state, submitChecked, token, waits } = this.#context;
    // Callers try again, and each command with its names would stay in the log.
    const refusal = tooManyMoves(state.moves(topic));
    if (refusal !== null) throw new RefusalError(refusal.code, refusal.message);
    const stamp = { token: token(), time: clock.wallTime() };
    await submitChecked({ type: 'moveGroups', topic, groups, to, ...stamp }, deadline);
    const asked = new Set(groups);
    const isMoving = (id: number): boolean => {
      const move = state.operation(id);
      const runs = move?.kind === 'moveGroups' && move.state === 'running';
      return runs && move.groups.some((group) => asked.has(group));
    };
    // Other requests may move some of the groups too. Look at each move until it has none left.
    let moves = state.moves(topic).map(({ id }) => id);
    const haveMoved = (): true | undefined => {
      moves = moves.filter(isMoving);
      return moves.length === 0 || undefined;
    };
    const late = () => 'the groups still move; list the operations to see what they wait for';
    await waits.until(deadline, haveMoved, late);
  }

  /**
   * Keeps a group in a partition, and resolves when it is there, or when a later call has changed
   * its pin. Null: it may move again. Rejects like {@link moveGroups}.
   */
  async pinGroup(topic: TopicId, group: string, partition: number | null, deadline: number): Promise<void> {
    const { state, submitChecked } = this.#context;
    await submitChecked({ type: 'pinGroup', topic, group, partition }, deadline);
    if (partition === null) return;
    await laterStage(this.#context.assigner.wake(topic, [group], deadline));
    const isWanted = (): boolean => {
      const record = state.topicById(topic);
      return record !== undefined && pinOf(record, group) === partition;
    };
    // An earlier move may still take it elsewhere. A later pin may take the place of this one.
    while (isWanted() && (routeOf(state, topic, group)?.partition ?? partition) !== partition) {
      await laterStage(this.moveGroups(topic, [group], partition, deadline));
    }
  }
}

/** What an operation is about, for people. */
function aboutOf(operation: Operation, state: MetaState): string {
  switch (operation.kind) {
    case 'replaceReplicas':
      return `node ${operation.node}`;
    case 'moveReplica': {
      const { name, shard, from, to } = operation;
      const partition = state.shardOwner(shard)?.partition.partition ?? '?';
      return `${name}/${partition}, ${from === null ? '' : `from node ${from} `}to node ${to}`;
    }
    case 'moveGroups':
      return `${operation.name}, to partition ${operation.to}`;
    case 'createSubscription':
    case 'resetSubscription':
    case 'deleteSubscription': {
      const topic = state.topicById(operation.topic);
      return topic === undefined ? operation.name : `${operation.name} of ${topic.name}`;
    }
    default:
      return operation.name;
  }
}

function progressOf(operation: Operation): { readonly done: number; readonly total: number } {
  switch (operation.kind) {
    case 'moveGroups':
      return { done: operation.moved, total: operation.moved + operation.groups.length };
    case 'replaceReplicas': {
      const { replacements } = operation;
      return { done: replacements.filter(({ done }) => done).length, total: replacements.length };
    }
    default:
      return { done: 0, total: 0 };
  }
}
