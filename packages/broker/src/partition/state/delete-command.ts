/**
 * Commands 29 and 37 of a partition's log: each deletes one stay of a group. `v` is a
 * varint. `text` and `bytes` are a length v and that many bytes. After version and kind:
 * - v group number, v route epoch
 * - v marks, each (text source, v position)
 * - v subscriptions, each the bytes of a group action command, or of a steps command with one
 */
import { ByteReader } from '@seriatim/bytes';
import type { Entry } from '@seriatim/raft';
import type { SendMark } from '../../contracts/deletion.ts';
import { applyStanding, applySteps } from './apply-subscription.ts';
import { beginCommand, commandKind } from './command.ts';
import type { CommandTarget } from './command-target.ts';
import { type GroupNumber, keyOfGroup } from './group-key.ts';
import { COMMAND_STEPS, decodeSteps } from './steps/step-command.ts';
import { decodeStanding } from './subscription-command.ts';

/** Kind: a stay of a group loses its messages, states, replies, timers and reasons. */
export const COMMAND_DELETE_CONTENTS = 37;
/** Kind: it loses its ids too. Leaders write it only at feature level 10. */
export const COMMAND_DELETE_GROUP = 29;

/** In place of a position: the last send that this partition has committed before the command. */
export const ALL_SENDS_SO_FAR = 0;

/** What a deleteContents or deleteGroup command says. */
export interface StayDeletion {
  /** False: the command has the kind {@link COMMAND_DELETE_GROUP}. */
  readonly keepsIds: boolean;
  readonly group: GroupNumber;
  readonly routeEpoch: number;
  /** The group refuses the sends up to these marks, as if it had them already. */
  readonly marks: readonly SendMark[];
  /** For each subscription, the command that settles the group and clears its state. */
  readonly actions: readonly Uint8Array[];
}

/** The command's bytes. */
export function encodeDeleteGroup({ keepsIds, group, routeEpoch, marks, actions }: StayDeletion): Uint8Array {
  const kind = keepsIds ? COMMAND_DELETE_CONTENTS : COMMAND_DELETE_GROUP;
  const writer = beginCommand(kind).varint(group).varint(routeEpoch).varint(marks.length);
  for (const { source, position } of marks) writer.string(source).varint(position);
  writer.varint(actions.length);
  for (const action of actions) writer.delimited(action);
  return writer.copy();
}

/** The actions are views of `data`. Throws a DecodeError for bytes that end early. */
export function decodeDeleteGroup(data: Uint8Array): StayDeletion {
  const reader = new ByteReader(data, 2);
  const readMark = (): SendMark => ({ source: reader.string(), position: reader.varint() });
  return {
    keepsIds: commandKind(data) === COMMAND_DELETE_CONTENTS,
    group: reader.varint() as GroupNumber,
    routeEpoch: reader.varint(),
    marks: Array.from({ length: reader.count() }, readMark),
    actions: Array.from({ length: reader.count() }, () => reader.delimited()),
  };
}

/** The group keeps its name, its sequence, its writers and its ids, so it still knows each repeat. */
export function applyDeleteGroup(state: CommandTarget, deletion: StayDeletion, entry: Entry): void {
  const { deleted, names, records, steps, subscriptions, timers } = state;
  const { group, routeEpoch, marks, actions } = deletion;
  if (!names.has(group) || records.routeEpoch(group) !== routeEpoch) return;
  const end = records.lastOffset(group) + 1;
  if (end > state.lowWatermark) deleted.add(group, end);
  subscriptions.forgetReasons([keyOfGroup(group)], Buffer.from(names.view(group)).toString('utf8'));
  for (const action of actions) {
    if (commandKind(action) === COMMAND_STEPS) applySteps(state, decodeSteps(action), entry);
    else applyStanding(state, decodeStanding(action));
  }
  for (const { source, position } of marks)
    steps.marks.raise(source, group, position === ALL_SENDS_SO_FAR ? steps.lastPosition : position);
  if (!deletion.keepsIds) state.ids.drop(group);
  state.replies.deleteGroup(group, names.view(group), state.lowWatermark);
  timers.take(group);
  state.timersChanged(group);
  deleted.recent.add(state.nameOf(keyOfGroup(group)), routeEpoch, records.lastSequence(group));
  state.listeners.notify((listener) => listener.changed?.([group]));
}
