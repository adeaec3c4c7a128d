/** All commands of a partition's log. The file of each decoder describes the command's bytes. */
import type { Entry } from '@seriatim/raft';
import type { AppendHeader } from './append-header.ts';
import { applyAppend } from './apply-append.ts';
import { applyRemoveBefore } from './apply-retention.ts';
import { applyPosition, applyStanding, applySteps } from './apply-subscription.ts';
import { COMMAND_AWAIT_ROUTE, decodeAwaitRoute } from './await-route.ts';
import {
  COMMAND_APPEND,
  COMMAND_DROP_TIMERS,
  COMMAND_END,
  COMMAND_FORGET,
  COMMAND_OPEN_WRITER,
  COMMAND_REMOVE_BEFORE,
  commandKind,
  decodeForget,
  decodeOpenWriter,
  decodeRemoveBefore,
} from './command.ts';
import type { CommandTarget } from './command-target.ts';
import { COMMAND_COMPRESSED_APPEND } from './compressed-append.ts';
import {
  applyDeleteGroup,
  COMMAND_DELETE_CONTENTS,
  COMMAND_DELETE_GROUP,
  decodeDeleteGroup,
} from './delete-command.ts';
import { applyForgetReasons, COMMAND_FORGET_REASONS, decodeForgetReasons } from './forget-reasons.ts';
import {
  applyEnd,
  applyLastingSleep,
  applyLastingWake,
  applySleep,
  applySleepAgain,
  applyWake,
} from './group-life.ts';
import {
  applyDropTimers,
  applyInstall,
  applySeal,
  COMMAND_INSTALL,
  COMMAND_SEAL,
  decodeInstall,
  decodeSeal,
} from './group-move.ts';
import {
  applyCheckIds,
  applyExpireIds,
  applyReviewMovedIds,
  COMMAND_CHECK_IDS,
  COMMAND_EXPIRE_IDS,
  COMMAND_REVIEW_MOVED_IDS,
  decodeCheckIds,
  decodeExpireIds,
  decodeReviewMovedIds,
} from './ids/id-commands.ts';
import { applyInstallIds, COMMAND_INSTALL_IDS, decodeInstallIds } from './ids/id-pieces.ts';
import {
  COMMAND_CARRY_REPLIES,
  COMMAND_EXPIRE_REPLIES,
  COMMAND_REPLIED_STEPS,
  decodeReplyCopies,
  decodeReplyExpiry,
} from './replies/reply-command.ts';
import { ShardFault } from './shard-fault.ts';
import {
  COMMAND_LASTING_SLEEP,
  COMMAND_LASTING_WAKE,
  COMMAND_SLEEP,
  COMMAND_SLEEP_AGAIN,
  COMMAND_WAKE,
  decodeLastingWake,
  decodeSleep,
} from './sleep-command.ts';
import { COMMAND_CARRY_SENDS, decodeCarry } from './steps/carry-command.ts';
import {
  COMMAND_CARRY_STATES,
  COMMAND_DROP_STATES,
  COMMAND_FORWARDED,
  COMMAND_RELEASE_MARKS,
  COMMAND_RELEASE_MARKS_EXCEPT,
  COMMAND_STEPS,
  COMMAND_STUCK,
  decodeOutboxPosition,
  decodeReleaseMarks,
  decodeReleaseMarksExcept,
  decodeSteps,
  decodeValues,
} from './steps/step-command.ts';
import {
  COMMAND_GROUP_ACTION,
  COMMAND_POSITION,
  COMMAND_PROGRESS,
  COMMAND_SESSIONS,
  decodePosition,
  decodeSessions,
  decodeStanding,
} from './subscription-command.ts';

/** One kind of command. `Decoded` is what its bytes say. */
export interface CommandRow<Decoded = unknown> {
  /** The command's second byte. */
  readonly kind: number;
  readonly name: string;
  /** True if it carries users' data: messages, states or emits. A full disk does not take it. */
  readonly hasRecords: boolean;
  decode(entry: Entry, buffers: Pick<CommandTarget, 'appendHeader'>): Decoded;
  apply(state: CommandTarget, command: Decoded, entry: Entry): void;
}

/** Checks that a row's `apply` takes what its `decode` returns. */
const row = <Decoded>(command: CommandRow<Decoded>): CommandRow => command;

const decodeAppend: CommandRow<AppendHeader>['decode'] = ({ data }, { appendHeader }) => {
  appendHeader.read(data);
  return appendHeader;
};

export const COMMANDS: readonly CommandRow[] = [
  row({
    kind: COMMAND_APPEND,
    name: 'append',
    hasRecords: true,
    decode: decodeAppend,
    apply: applyAppend,
  }),
  row({
    kind: COMMAND_REMOVE_BEFORE,
    name: 'removeBefore',
    hasRecords: false,
    decode: ({ data }) => decodeRemoveBefore(data),
    apply: applyRemoveBefore,
  }),
  row({
    kind: COMMAND_OPEN_WRITER,
    name: 'openWriter',
    hasRecords: false,
    decode: ({ data }) => decodeOpenWriter(data),
    apply: (state, { producerId, epoch }) => state.fences.raise(producerId, epoch),
  }),
  row({
    kind: COMMAND_FORGET,
    name: 'forget',
    hasRecords: false,
    decode: ({ data }) => decodeForget(data),
    apply: (state, ends) => applyEnd(state, ends, 'forget'),
  }),
  row({
    kind: COMMAND_SEAL,
    name: 'seal',
    hasRecords: false,
    decode: ({ data }) => decodeSeal(data),
    apply: applySeal,
  }),
  row({
    kind: COMMAND_INSTALL,
    name: 'install',
    hasRecords: false,
    decode: ({ data }) => decodeInstall(data),
    apply: applyInstall,
  }),
  row({
    kind: COMMAND_POSITION,
    name: 'position',
    hasRecords: false,
    decode: ({ data }) => decodePosition(data),
    apply: applyPosition,
  }),
  row({
    kind: COMMAND_PROGRESS,
    name: 'progress',
    hasRecords: false,
    decode: ({ data }) => decodeStanding(data),
    apply: applyStanding,
  }),
  row({
    kind: COMMAND_GROUP_ACTION,
    name: 'groupAction',
    hasRecords: false,
    decode: ({ data }) => decodeStanding(data),
    apply: applyStanding,
  }),
  row({
    kind: COMMAND_SESSIONS,
    name: 'sessions',
    hasRecords: false,
    decode: ({ data }) => decodeSessions(data),
    apply: (state, sessions) => state.subscriptions.applySessions(sessions),
  }),
  row({
    kind: COMMAND_END,
    name: 'end',
    hasRecords: false,
    decode: ({ data }) => decodeForget(data),
    apply: (state, ends) => applyEnd(state, ends, 'end'),
  }),
  row({
    kind: COMMAND_SLEEP,
    name: 'sleep',
    hasRecords: false,
    decode: ({ index, data }) => decodeSleep(index, data),
    apply: applySleep,
  }),
  row({
    kind: COMMAND_WAKE,
    name: 'wake',
    hasRecords: false,
    decode: ({ index, data }) => decodeSleep(index, data),
    apply: applyWake,
  }),
  row({
    kind: COMMAND_SLEEP_AGAIN,
    name: 'sleepAgain',
    hasRecords: false,
    decode: ({ data }) => decodeForget(data),
    apply: applySleepAgain,
  }),
  row({
    kind: COMMAND_DROP_TIMERS,
    name: 'dropTimers',
    hasRecords: false,
    decode: ({ data }) => decodeForget(data),
    apply: applyDropTimers,
  }),
  row({
    kind: COMMAND_STEPS,
    name: 'steps',
    hasRecords: true,
    decode: ({ data }) => decodeSteps(data),
    apply: applySteps,
  }),
  row({
    kind: COMMAND_REPLIED_STEPS,
    name: 'repliedSteps',
    hasRecords: true,
    decode: ({ data }) => decodeSteps(data),
    apply: applySteps,
  }),
  row({
    kind: COMMAND_EXPIRE_REPLIES,
    name: 'expireReplies',
    hasRecords: false,
    decode: ({ data }) => decodeReplyExpiry(data),
    apply: (state, expiry) => state.replies.expire(expiry),
  }),
  row({
    kind: COMMAND_CARRY_REPLIES,
    name: 'carryReplies',
    hasRecords: true,
    decode: ({ data }) => decodeReplyCopies(data),
    apply: (state, copies, { index }) => state.replies.carry(copies, index),
  }),
  row({
    kind: COMMAND_CARRY_STATES,
    name: 'carryStates',
    hasRecords: true,
    decode: ({ data }) => decodeValues(data),
    apply: (state, values, entry) => state.steps.carryStates(values, entry),
  }),
  row({
    kind: COMMAND_DROP_STATES,
    name: 'dropStates',
    hasRecords: false,
    decode: ({ data }) => decodeValues(data),
    apply: (state, values) => state.steps.dropStates(values),
  }),
  row({
    kind: COMMAND_FORWARDED,
    name: 'forwarded',
    hasRecords: false,
    decode: ({ data }) => decodeOutboxPosition(data),
    apply: (state, { subscription, position }) => {
      state.steps.forwarded(subscription, position);
      state.listeners.notify((listener) => listener.forwarded?.());
    },
  }),
  row({
    kind: COMMAND_RELEASE_MARKS,
    name: 'releaseMarks',
    hasRecords: false,
    decode: ({ data }) => decodeReleaseMarks(data),
    apply: (state, releases) => {
      for (const { source, forwardedTo } of releases)
        state.steps.marks.release(source, { position: forwardedTo, exceptions: [] });
    },
  }),
  row({
    kind: COMMAND_CARRY_SENDS,
    name: 'carrySends',
    hasRecords: true,
    decode: ({ data }) => decodeCarry(data),
    apply: (state, command, entry) => {
      state.steps.carrySends(command, entry);
      state.listeners.notify((listener) => listener.sendsCarried?.(entry, command));
      state.listeners.notify((listener) => listener.forwarded?.());
    },
  }),
  row({
    kind: COMMAND_RELEASE_MARKS_EXCEPT,
    name: 'releaseMarksExcept',
    hasRecords: false,
    decode: ({ data }) => decodeReleaseMarksExcept(data),
    apply: (state, forwarded) => state.steps.marks.release(forwarded.source, forwarded),
  }),
  row({
    kind: COMMAND_STUCK,
    name: 'stuck',
    hasRecords: false,
    decode: ({ data }) => decodeOutboxPosition(data),
    apply: (state, { subscription, position }) => state.steps.stuck(subscription, position),
  }),
  row({
    kind: COMMAND_LASTING_SLEEP,
    name: 'lastingSleep',
    hasRecords: false,
    decode: ({ index, data }) => decodeSleep(index, data),
    apply: applyLastingSleep,
  }),
  row({
    kind: COMMAND_LASTING_WAKE,
    name: 'lastingWake',
    hasRecords: false,
    decode: ({ data }) => decodeLastingWake(data),
    apply: applyLastingWake,
  }),
  row({
    kind: COMMAND_DELETE_GROUP,
    name: 'deleteGroup',
    hasRecords: false,
    decode: ({ data }) => decodeDeleteGroup(data),
    apply: applyDeleteGroup,
  }),
  row({
    kind: COMMAND_DELETE_CONTENTS,
    name: 'deleteContents',
    hasRecords: false,
    decode: ({ data }) => decodeDeleteGroup(data),
    apply: applyDeleteGroup,
  }),
  row({
    kind: COMMAND_CHECK_IDS,
    name: 'checkIds',
    hasRecords: false,
    decode: ({ data }) => decodeCheckIds(data),
    apply: applyCheckIds,
  }),
  row({
    kind: COMMAND_EXPIRE_IDS,
    name: 'expireIds',
    hasRecords: false,
    decode: ({ data }) => decodeExpireIds(data),
    apply: applyExpireIds,
  }),
  row({
    kind: COMMAND_REVIEW_MOVED_IDS,
    name: 'reviewMovedIds',
    hasRecords: false,
    decode: ({ data }) => decodeReviewMovedIds(data),
    apply: applyReviewMovedIds,
  }),
  row({
    kind: COMMAND_AWAIT_ROUTE,
    name: 'awaitRoute',
    hasRecords: false,
    decode: ({ data }) => decodeAwaitRoute(data),
    apply: () => {},
  }),
  row({
    kind: COMMAND_FORGET_REASONS,
    name: 'forgetReasons',
    hasRecords: false,
    decode: ({ data }) => decodeForgetReasons(data),
    apply: applyForgetReasons,
  }),
  row({
    kind: COMMAND_COMPRESSED_APPEND,
    name: 'compressedAppend',
    hasRecords: true,
    decode: decodeAppend,
    apply: applyAppend,
  }),
  row({
    kind: COMMAND_INSTALL_IDS,
    name: 'installIds',
    hasRecords: false,
    decode: ({ data }) => decodeInstallIds(data),
    apply: applyInstallIds,
  }),
];

const BY_KIND = Array.from({ length: 256 }, (_, kind) => COMMANDS.find((command) => command.kind === kind));

/** Throws a ShardFault for a command that is unknown, or does not fit the state. */
export function applyCommand(state: CommandTarget, entry: Entry): void {
  const kind = commandKind(entry.data);
  const command = BY_KIND[kind];
  if (command === undefined) {
    throw new ShardFault(`command kind ${kind} at index ${entry.index} is not known here; upgrade this node`);
  }
  command.apply(state, command.decode(entry, state), entry);
}

/** See {@link CommandRow.hasRecords}. Never throws: only applying an entry may stop its shard. */
export function hasRecords({ type, data }: Entry): boolean {
  return type === 'command' && BY_KIND[data[1] ?? 0]?.hasRecords === true;
}
