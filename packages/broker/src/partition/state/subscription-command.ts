/**
 * Commands 7 to 10 of a partition's log: the progress of subscriptions. `v` is a varint. `text` and
 * `bytes` are a length v and that many bytes. The layout after version and kind:
 * - 7 position: v time, u8 pin (0) or drop (1), v subscription, v generation, v operation, v floor,
 *   v done; optionally u8 1 if a reset clears the states, else 0; then optionally v removed, v end
 *   of the history
 * - 8 progress: v time, v subscription, v generation, *standing*
 * - 9 group action: v time, v subscription, v generation, u8 action, v head before, text who, text
 *   why, bytes replacement, *standing* of one row
 * - 10 sessions: v subscription, v generation, v attached, each text; v gone, each text; then
 *   optionally v token epoch (see SessionRegister).
 *
 * A *standing* is: v floor, v done, v lost, v rows, then each row:
 * - v key (group number + 1, or 0 without a group), v route epoch, v settled sequence, v next
 *   offset
 * - v flags · 2, plus 1 if the next line follows
 * - v failures, v delay, v dead letters, text reason
 * - if the flags have {@link STREAK_FOLLOWS}: v time of the first failure, v crashes
 * - if they also have {@link POSTPONED_FOLLOWS}: v postponed milliseconds
 *
 * After the rows, there may be u8 1: see {@link CommandHead.sparesOperators}.
 */
import { ByteReader, type ByteWriter } from '@seriatim/bytes';
import { ownBytes } from '@seriatim/multiraft';
import { beginCommand, commandKind } from './command.ts';
import type { GroupKey } from './group-key.ts';
import { ShardFault } from './shard-fault.ts';
import { FLAGS_FAILED, type Row, type Streak, type SubscriptionRows } from './subscription-rows.ts';

/** Kind: creates, resets or deletes a subscription in this partition. */
export const COMMAND_POSITION = 7;
/** Kind: what is settled. */
export const COMMAND_PROGRESS = 8;
/** Kind: what an operator does to a group. */
export const COMMAND_GROUP_ACTION = 9;
/** Kind: consumers that came and went. */
export const COMMAND_SESSIONS = 10;

/** A flag that a row has only in a command. */
export const STREAK_FOLLOWS = 512;
/** Another such flag. Needs feature level 11. */
export const POSTPONED_FOLLOWS = 8192;
/** The flags that a row has only in a command. */
export const FLAGS_OF_COMMAND: number = STREAK_FOLLOWS | POSTPONED_FOLLOWS;

const PIN = 0;
const DROP = 1;

/** Names of group actions by their number in command 9; as ListSubscriptionActions tells them. */
export const ACTION_NAMES = [
  'pause',
  'resume',
  'rewind',
  'resolve-retry',
  'resolve-skip',
  'resolve-discard',
  'resolve-replace',
  'set-state',
  'discard-sends',
  'delete',
  // These need feature level 11.
  'cancel-timer',
  'cancel',
] as const;

export interface Position {
  readonly type: 'pin' | 'drop';
  readonly time: number;
  readonly subscription: number;
  readonly generation: number;
  readonly operation: number;
  readonly floor: number;
  readonly done: number;
  readonly clearsState?: boolean | undefined;
  /** See SubscriptionProgress.removedBeforeStart. Above 0, it needs feature level 11. */
  readonly removed?: number | undefined;
  /** See SubscriptionProgress.historyEnd. Above 0, it needs feature level 11. */
  readonly historyEnd?: number | undefined;
}

/** Totals of a whole subscription. */
export interface Totals {
  readonly floor: number;
  readonly done: number;
  readonly lost: number;
}

/** Names what a command is about. */
export interface CommandHead {
  readonly time: number;
  readonly subscription: number;
  readonly generation: number;
  /** See SubscriptionProgress.trimActions. Needs feature level 11. Only for encoding. */
  readonly sparesOperators?: boolean | undefined;
}

export interface ActionHead extends CommandHead {
  /** Place in {@link ACTION_NAMES}. */
  readonly action: number;
  readonly headBefore: number;
  readonly who: string;
  readonly why: string;
  /** Empty: none. */
  readonly replacement: Uint8Array;
}

export interface Sessions {
  readonly subscription: number;
  readonly generation: number;
  readonly attached: readonly string[];
  readonly gone: readonly string[];
  /** Of the dispatcher that proposes the command; 0: not given. */
  readonly tokenEpoch: number;
}

export function encodePosition(position: Position): Uint8Array {
  const writer = beginCommand(COMMAND_POSITION);
  writer.varint(position.time);
  writer.u8(position.type === 'pin' ? PIN : DROP);
  writer.varint(position.subscription);
  writer.varint(position.generation);
  writer.varint(position.operation);
  writer.varint(position.floor);
  writer.varint(position.done);
  const { clearsState, removed = 0, historyEnd = 0 } = position;
  const hasHistory = removed > 0 || historyEnd > 0;
  if (clearsState || hasHistory) writer.u8(clearsState ? 1 : 0);
  if (hasHistory) writer.varint(removed).varint(historyEnd);
  return writer.copy();
}

export function decodePosition(data: Uint8Array): Position {
  const reader = new ByteReader(data, 2);
  const time = reader.varint();
  const type = reader.u8();
  if (type !== PIN && type !== DROP) throw new ShardFault(`position command of type ${type}`);
  return {
    time,
    type: type === PIN ? 'pin' : 'drop',
    subscription: reader.varint(),
    generation: reader.varint(),
    operation: reader.varint(),
    floor: reader.varint(),
    done: reader.varint(),
    clearsState: !reader.done && reader.u8() === 1,
    ...(!reader.done && { removed: reader.varint(), historyEnd: reader.varint() }),
  };
}

/** Encodes a progress command with the rows of `keys`. Each key must have a row. */
export function encodeProgress(
  head: CommandHead,
  totals: Totals,
  rows: SubscriptionRows,
  keys: readonly GroupKey[],
): Uint8Array {
  const writer = beginCommand(COMMAND_PROGRESS);
  writeHead(writer, head);
  writeStanding(writer, totals, rows, keys);
  // Only such a row can add an action.
  if (head.sparesOperators && keys.some((key) => (rows.flagsOf(key) & FLAGS_FAILED) !== 0)) writer.u8(1);
  return writer.copy();
}

function writeStanding(
  writer: ByteWriter,
  totals: Totals,
  rows: SubscriptionRows,
  keys: readonly GroupKey[],
): void {
  for (const value of [totals.floor, totals.done, totals.lost, keys.length]) writer.varint(value);
  for (const key of keys) {
    const row = rows.find(key);
    const more = rows.hasMore(row) || rows.details.get(key) !== undefined;
    const streak = more ? rows.streaks.get(key) : undefined;
    const hasPostponed = streak !== undefined && streak.postponed > 0;
    const follows = (streak === undefined ? 0 : STREAK_FOLLOWS) | (hasPostponed ? POSTPONED_FOLLOWS : 0);
    const flags = rows.flags(row) | follows;
    writer.varint(key);
    writer.varint(rows.routeEpoch(row));
    writer.varint(rows.settled(row));
    writer.varint(rows.next(row));
    writer.varint(flags * 2 + (more ? 1 : 0));
    if (!more) continue;
    writer.varint(rows.failures(row));
    writer.varint(rows.delay(row));
    writer.varint(rows.deadLetters(row));
    writer.string(rows.details.get(key)?.reason ?? '');
    if (streak !== undefined) writeStreak(writer, streak, hasPostponed);
  }
}

/** Encodes an operator's action. `rows` has the group's new row. */
export function encodeAction(
  head: ActionHead,
  totals: Totals,
  rows: SubscriptionRows,
  key: GroupKey,
): Uint8Array {
  const writer = beginCommand(COMMAND_GROUP_ACTION);
  writeHead(writer, head);
  writer.u8(head.action);
  writer.varint(head.headBefore);
  writer.string(head.who);
  writer.string(head.why);
  writer.delimited(head.replacement);
  writeStanding(writer, totals, rows, [key]);
  if (head.sparesOperators) writer.u8(1);
  return writer.copy();
}

export function encodeSessions(sessions: Sessions): Uint8Array {
  const writer = beginCommand(COMMAND_SESSIONS);
  writer.varint(sessions.subscription);
  writer.varint(sessions.generation);
  for (const list of [sessions.attached, sessions.gone]) {
    writer.varint(list.length);
    for (const session of list) writer.string(session);
  }
  if (sessions.tokenEpoch > 0) writer.varint(sessions.tokenEpoch);
  return writer.copy();
}

export function decodeSessions(data: Uint8Array): Sessions {
  const reader = new ByteReader(data, 2);
  const subscription = reader.varint();
  const generation = reader.varint();
  const attached: string[] = [];
  for (let left = reader.varint(); left > 0; left--) attached.push(reader.string());
  const gone: string[] = [];
  for (let left = reader.varint(); left > 0; left--) gone.push(reader.string());
  return { subscription, generation, attached, gone, tokenEpoch: reader.done ? 0 : reader.varint() };
}

/** What a progress or group action command says. */
export interface Standing {
  readonly head: CommandHead;
  /** Null in a progress command. */
  readonly action: ActionHead | null;
  readonly totals: Totals;
  /** A reader at the number of rows. Rows are applied as they are read, so they need no objects. */
  readonly rows: ByteReader;
}

export function decodeStanding(data: Uint8Array): Standing {
  const kind = commandKind(data);
  if (kind !== COMMAND_PROGRESS && kind !== COMMAND_GROUP_ACTION)
    throw new ShardFault(`command kind ${kind} has no standing`);
  const reader = new ByteReader(data, 2);
  const head = readHead(reader);
  const action = kind === COMMAND_GROUP_ACTION ? readAction(reader, head) : null;
  return { head, action, totals: readTotals(reader), rows: reader };
}

/** Reads a standing's rows up to that of `key`. Null: the standing has no such row. */
export function findRow(
  { rows: reader }: Standing,
  key: GroupKey,
): Pick<Row, 'routeEpoch' | 'settled' | 'flags'> | null {
  for (let left = reader.varint(); left > 0; left--) {
    const found = reader.varint();
    const routeEpoch = reader.varint();
    const settled = reader.varint();
    reader.varint();
    const packed = reader.varint();
    const flags = Math.floor(packed / 2);
    if (found === key) return { routeEpoch, settled, flags: flags & ~FLAGS_OF_COMMAND };
    if (packed % 2 === 0) continue;
    for (let field = 0; field < 3; field++) reader.varint();
    reader.delimited();
    if ((flags & STREAK_FOLLOWS) !== 0) readStreak(reader, (flags & POSTPONED_FOLLOWS) !== 0);
  }
  return null;
}

export function writeStreak(writer: ByteWriter, streak: Streak, hasPostponed: boolean): void {
  writer.varint(streak.since).varint(streak.crashes);
  if (hasPostponed) writer.varint(streak.postponed);
}

export function readStreak(reader: ByteReader, hasPostponed: boolean): Streak {
  return { since: reader.varint(), crashes: reader.varint(), postponed: hasPostponed ? reader.varint() : 0 };
}

function readHead(reader: ByteReader): CommandHead {
  return { time: reader.varint(), subscription: reader.varint(), generation: reader.varint() };
}

/** Reads the part of command 9 between its head and its standing. */
function readAction(reader: ByteReader, head: CommandHead): ActionHead {
  const action = reader.u8();
  if (ACTION_NAMES[action] === undefined) throw new ShardFault(`group action ${action} is not known here`);
  return {
    ...head,
    action,
    headBefore: reader.varint(),
    who: reader.string(),
    why: reader.string(),
    replacement: ownBytes(reader.delimited()),
  };
}

function readTotals(reader: ByteReader): Totals {
  return { floor: reader.varint(), done: reader.varint(), lost: reader.varint() };
}

function writeHead(writer: ByteWriter, head: CommandHead): void {
  writer.varint(head.time);
  writer.varint(head.subscription);
  writer.varint(head.generation);
}
