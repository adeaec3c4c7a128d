/**
 * The two commands that move groups to another partition. The old partition *seals* them: it takes
 * no more appends to them, and answers with their records. Then the new partition *installs* them
 * with these records. So sequences continue, and a late retry still gets its receipt.
 *
 * The layout after version and kind, where `v` is a varint and `bytes` a length v and that many
 * bytes:
 * - 5 seal: v groups, each (bytes name, v route epoch); v idsMax can follow
 * - 6 install: v route epoch, v fences, each (v producer, v epoch); v groups, each (v group number,
 *   bytes name, bytes record)
 *
 * Each command may be applied twice. See GroupRecords.write for the layout of a record. If the
 * group has timers, marks or ids, the list of timers and then the marks follow within the record.
 * A 0 and the ids (ids/moved-ids.ts) can follow the marks. These may be only the first ids, see
 * ids/id-pieces.ts.
 */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { RefusalError } from '@seriatim/protocol';
import type { GroupRoute, SealedGroups, SealedIds } from '../../contracts/move.ts';
import type { StayStatus } from '../../contracts/partition.ts';
import { beginCommand, type GroupEnd } from './command.ts';
import type { CommandTarget } from './command-target.ts';
import { groupAt, nameKey } from './former-groups.ts';
import { FIRST_GROUP, type GroupNumber } from './group-key.ts';
import { GROUP_PARTS } from './group-parts.ts';
import { MOVED_ID_BYTES } from './ids/moved-ids.ts';
import type { StayView } from './stay-view.ts';

/** Kind: groups leave, see above. */
export const COMMAND_SEAL = 5;
/** Kind: groups arrive, see above. */
export const COMMAND_INSTALL = 6;

/** An answer to a seal takes no further group at this size. Only timers and ids fill it. */
const SEALED_BYTES = 12 * 1024 * 1024;

/** What a seal command says. */
export interface Seal {
  readonly routes: readonly GroupRoute[];
  /** Ids of each group that it prepares for the move. A repeat of the command takes the next. */
  readonly idsMax: number;
}

/** A group that arrives. */
export interface Arrival {
  readonly group: GroupNumber;
  readonly name: Uint8Array;
  readonly record: Uint8Array;
}

/** What an install command says. */
export interface Installation {
  readonly routeEpoch: number;
  /** Producers that are fenced in the old partition, and the lowest epochs that are accepted. */
  readonly fences: readonly (readonly [producerId: number, epoch: number])[];
  readonly groups: readonly Arrival[];
}

/** The command's bytes. */
export function encodeSeal(
  routes: readonly GroupRoute[],
  idsMax: number = Number.POSITIVE_INFINITY,
): Uint8Array {
  const writer = beginCommand(COMMAND_SEAL, 16 + routes.length * 48);
  writer.varint(routes.length);
  for (const { group, routeEpoch } of routes) {
    writer.string(group);
    writer.varint(routeEpoch);
  }
  if (Number.isFinite(idsMax)) writer.varint(idsMax);
  return writer.copy();
}

/** Throws a DecodeError for bytes that end early. */
export function decodeSeal(data: Uint8Array): Seal {
  const reader = new ByteReader(data, 2);
  const routes = Array.from({ length: reader.count() }, () => ({
    group: reader.string(),
    routeEpoch: reader.varint(),
  }));
  return { routes, idsMax: reader.done ? Number.POSITIVE_INFINITY : reader.varint() };
}

/** The command's bytes. */
export function encodeInstall({ routeEpoch, fences, groups }: Installation): Uint8Array {
  const writer = beginCommand(COMMAND_INSTALL, 16 + fences.length * 8 + groups.length * 256);
  writer.varint(routeEpoch);
  writer.varint(fences.length);
  for (const [producerId, epoch] of fences) writer.varint(producerId).varint(epoch);
  writer.varint(groups.length);
  for (const { group, name, record } of groups) writer.varint(group).delimited(name).delimited(record);
  return writer.copy();
}

/** Throws a DecodeError for bytes that end early. */
export function decodeInstall(data: Uint8Array): Installation {
  const reader = new ByteReader(data, 2);
  const routeEpoch = reader.varint();
  const fences = Array.from({ length: reader.count() }, () => [reader.varint(), reader.varint()] as const);
  const groups = Array.from({ length: reader.count() }, () => ({
    group: reader.varint() as GroupNumber,
    name: reader.delimited(),
    record: reader.delimited(),
  }));
  return { routeEpoch, fences, groups };
}

/** Applies a seal command. If a group has no record here, no append may begin it any more. */
export function applySeal(state: CommandTarget, { routes, idsMax }: Seal): void {
  const { names, records, former } = state;
  const leaving = partlySealed(state, routes);
  for (const { group, routeEpoch } of routes) {
    const name = Buffer.from(group, 'utf8');
    const known = names.find(name, 0, name.length);
    if (known >= 0 && records.routeEpoch(known) <= routeEpoch) {
      former.add(known, nameKey(name));
      names.unlist(known);
      for (const { move } of GROUP_PARTS) move?.seal?.(state, known);
      leaving.push(known);
    }
    if (groupAt(state, name, routeEpoch) < 0) {
      state.highestForgotten = Math.max(state.highestForgotten, routeEpoch);
    }
  }
  state.ids.seal(leaving, (group) => records.routeEpoch(group), idsMax);
  const sealed = routes.map(({ group }) => group);
  state.listeners.notify((listener) => listener.sealed?.(sealed));
}

/** The groups that need a further seal command for the rest of their ids. */
export function partlySealed(state: CommandTarget, routes: readonly GroupRoute[]): GroupNumber[] {
  return routes.flatMap(({ group, routeEpoch }) => {
    const stay = groupAt(state, Buffer.from(group, 'utf8'), routeEpoch);
    return state.ids.isPartlySealed(stay, routeEpoch) ? stay : [];
  });
}

/**
 * Applies an install command. Leaves out groups whose route epoch is not valid here any more: the
 * command may come late, when they have moved on or ended.
 */
export function applyInstall(state: CommandTarget, { routeEpoch, fences, groups }: Installation): void {
  const { former, names, records, timers } = state;
  const withTimers: GroupNumber[] = [];
  const read = (group: GroupNumber, reader: ByteReader): void => {
    for (const { move } of GROUP_PARTS) move?.read(state, group, reader, routeEpoch);
    if (timers.has(group)) withTimers.push(group);
  };
  for (const [producerId, epoch] of fences) state.fences.raise(producerId, epoch);
  for (const { group, name, record } of groups) {
    const known = names.find(name, 0, name.length);
    const hasLeft = former.of(nameKey(name)).some((stay) => records.routeEpoch(stay) >= routeEpoch);
    if (hasLeft) continue;
    if (known >= 0) {
      // It arrived before, in a lower epoch that was never used. Its record may be out of date.
      const isUnused = records.lastOffset(known) < 0 && records.routeEpoch(known) < routeEpoch;
      if (isUnused) read(known, new ByteReader(record));
    } else if (routeEpoch > state.highestForgotten) {
      state.addGroup(group, name, 0, name.length);
      read(group, new ByteReader(record));
    }
  }
  for (const group of withTimers) state.timersChanged(group);
}

/** Applies a dropTimers command. */
export function applyDropTimers({ former, records, timers }: CommandTarget, ends: readonly GroupEnd[]): void {
  for (const { group, routeEpoch } of ends) {
    if (former.has(group) && records.routeEpoch(group) === routeEpoch) timers.take(group);
  }
}

/**
 * What the new partition needs to know of sealed groups: of the first ones, as far as they fit.
 * If a group has more than `idsMax` ids, they follow in pieces.
 */
export function sealedRecords(
  state: CommandTarget,
  partition: number,
  routes: readonly GroupRoute[],
  isNeeded: (group: GroupNumber) => boolean,
  idsMax: number = Number.POSITIVE_INFINITY,
): SealedGroups {
  const writer = new ByteWriter(1024 + routes.length * 256);
  for (const _ of state.fences.write(writer));
  const groups: string[] = [];
  const ids: SealedIds[] = [];
  for (const { group, routeEpoch } of routes) {
    const number = groupAt(state, Buffer.from(group, 'utf8'), routeEpoch);
    const idBytes = MOVED_ID_BYTES * state.ids.countOf(number);
    if (writer.length + idBytes >= SEALED_BYTES && groups.length > 0) break;
    groups.push(group);
    for (const { routeEpoch: origin, block } of state.ids.movedOf(number))
      ids.push({ group, routeEpoch, origin, count: block.count });
    const record = new ByteWriter(256);
    const hasPieces = state.ids.countOf(number) > idsMax;
    const departure = { partition, hasPieces, isNeeded: number >= 0 && isNeeded(number) };
    const last = GROUP_PARTS.findLastIndex(({ move }) => move?.has(state, number));
    for (const { move } of GROUP_PARTS.slice(0, last + 1)) move?.write(state, number, record, departure);
    writer.delimited(record.view());
  }
  return { groups, records: writer.copy(), ids };
}

/** The install command for groups that another partition has sealed. `numbers`: one for each. */
export function installationOf(
  state: CommandTarget,
  routeEpoch: number,
  { groups, records }: SealedGroups,
  numbers: readonly GroupNumber[],
): Installation {
  const reader = new ByteReader(records);
  const fences = Array.from({ length: reader.count() }, () => [reader.varint(), reader.varint()] as const);
  return {
    routeEpoch,
    fences: fences.filter(([producerId, epoch]) => epoch > state.fences.epoch(producerId)),
    groups: groups.map((name, at) => ({
      group: numbers[at] ?? FIRST_GROUP,
      name: Buffer.from(name, 'utf8'),
      record: reader.delimited(),
    })),
  };
}

/** Throws if a group could not be installed, because its route epoch is too low here. */
export function requireInstalled(
  { names, records }: CommandTarget,
  routeEpoch: number,
  groups: readonly string[],
): void {
  for (const group of groups) {
    const name = Buffer.from(group, 'utf8');
    const known = names.find(name, 0, name.length);
    if (known >= 0 && records.routeEpoch(known) >= routeEpoch) continue;
    const message = `epoch ${routeEpoch} is too low for group ${JSON.stringify(group)}; take a higher one`;
    throw new RefusalError('STALE_ROUTE', message);
  }
}

/** What this replica knows of a group in one epoch of its route. See {@link StayStatus}. */
export function stayOf(state: CommandTarget, stays: readonly StayView[], routeEpoch: number): StayStatus {
  const newest = stays.at(-1);
  const isOver =
    newest?.isFormer === false
      ? routeEpoch < newest.routeEpoch
      : routeEpoch <= Math.max(state.highestForgotten, newest?.routeEpoch ?? 0);
  const stay = stays.find((one) => one.routeEpoch === routeEpoch);
  return stay ? { isOver, earlier: stay.earlier, lastSequence: stay.lastSequence } : { isOver, earlier: [] };
}
