/** Moving groups to another partition of their topic. */
import type { Index } from '@seriatim/raft';
import { pinOf, type TopicId } from '../../contracts/cluster.ts';
import type { MetaTables } from '../meta-tables.ts';
import { DONE, type Done, type MoveGroupsOperation, type Refused, refused, type Stamp } from '../model.ts';

/** Moves of a topic that run at the same time. Each keeps the names of its groups. */
const MOVES_MAX = 16;

/**
 * Begins to move groups. Leaves out those that have no route, are there already, are pinned to
 * another partition, or are moved by another operation.
 */
export function moveGroups(
  tables: MetaTables,
  command: {
    readonly topic: TopicId;
    readonly groups: readonly string[];
    readonly to: number;
  } & Stamp,
  index: Index,
): Done | Refused {
  if (tables.operationOf('moveGroups', command.token) !== undefined) return DONE;
  const topic = tables.topics.get(command.topic);
  const routes = tables.routes.get(command.topic);
  const { to } = command;
  if (topic === undefined || routes === undefined) {
    return refused('UNKNOWN_TOPIC', `topic ${command.topic} does not exist`);
  }
  if (topic.partitions[to] === undefined) {
    return refused('UNKNOWN_PARTITION', `topic "${topic.name}" has no partition ${to}`);
  }
  const moves = tables.moves(topic.id);
  const refusal = tooManyMoves(moves);
  if (refusal !== null) return refusal;
  const underWay = new Set(moves.flatMap((move) => move.groups));
  const groups = [...new Set(command.groups)].filter((group) => {
    const row = routes.named(group);
    const mayMove = (pinOf(topic, group) ?? to) === to && !underWay.has(group);
    return row >= 0 && routes.partition(row) !== to && mayMove;
  });
  const begun = { ...tables.newOperation(command), topic: topic.id, name: topic.name };
  tables.putOperation({ ...begun, kind: 'moveGroups', to, groups, moved: 0, routeEpoch: index });
  return DONE;
}

/**
 * Gives the groups of a running move a higher route epoch, because a partition refused the last.
 */
export function renewMove(
  tables: MetaTables,
  { operation: id }: { readonly operation: number },
  index: Index,
): Done {
  const operation = tables.running(id);
  if (operation?.kind === 'moveGroups') tables.putOperation({ ...operation, routeEpoch: index });
  return DONE;
}

/**
 * Lets the routes of groups lead to their new partition, which has installed them in this epoch.
 * Changes nothing if the move has another epoch by now. A route with a higher epoch is newer than
 * the move: the group ended and began again, so it has to be moved once more.
 */
export function groupsMoved(
  tables: MetaTables,
  command: { readonly operation: number; readonly routeEpoch: number; readonly groups: readonly string[] },
): Done {
  const operation = tables.running(command.operation);
  if (operation?.kind !== 'moveGroups' || operation.routeEpoch !== command.routeEpoch) return DONE;
  const { routeEpoch, to } = operation;
  const installed = new Set(command.groups);
  const routes = tables.routes.get(operation.topic);
  const groups = operation.groups.filter((group) => {
    if (!installed.has(group)) return true;
    const row = routes?.named(group) ?? -1;
    if (routes === undefined || row < 0) return false;
    if (routes.epoch(row) > routeEpoch) return true;
    routes.move(row, to, routeEpoch);
    return false;
  });
  const count = operation.moved + operation.groups.length - groups.length;
  tables.putOperation({ ...operation, groups, moved: count });
  return DONE;
}

/** Why a topic with these running moves takes no other one; null: it does. */
export function tooManyMoves({ length }: readonly MoveGroupsOperation[]): Refused | null {
  if (length < MOVES_MAX) return null;
  const message = `${length} moves of groups of this topic run, the limit is ${MOVES_MAX}; try again later`;
  return refused('OVERLOADED', message);
}
