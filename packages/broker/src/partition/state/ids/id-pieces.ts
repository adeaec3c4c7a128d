/**
 * The ids that don't fit into the answer to a seal follow in pieces. See decision 020.
 *
 * Command 46 adds one piece in the new partition. `v` is a varint, and
 * `bytes` a length v and that many bytes. After version and kind: bytes group's name, v its route
 * epoch here, v origin, v count, v from (see IdGap), and bytes with the rows as they are in memory.
 */
import { ByteReader } from '@seriatim/bytes';
import { RefusalError } from '@seriatim/protocol';
import type { IdGap, IdPiece, SealedIds } from '../../../contracts/move.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { beginCommand } from '../command.ts';
import type { CommandTarget } from '../command-target.ts';
import { groupAt } from '../former-groups.ts';
import { IdBlock } from './moved-ids.ts';

/** Kind: further ids of an installed group arrive. */
export const COMMAND_INSTALL_IDS = 46;

/** The command's bytes. The piece has the route epoch of the new partition. */
export function encodeInstallIds({ group, routeEpoch, origin, count, from, records }: IdPiece): Uint8Array {
  const writer = beginCommand(COMMAND_INSTALL_IDS, 512 + records.length)
    .string(group)
    .varint(routeEpoch);
  return writer.varint(origin).varint(count).varint(from).delimited(records).view();
}

/** Throws a DecodeError for bytes that end early. */
export function decodeInstallIds(data: Uint8Array): IdPiece {
  const reader = new ByteReader(data, 2);
  return {
    group: reader.string(),
    routeEpoch: reader.varint(),
    origin: reader.varint(),
    count: reader.varint(),
    from: reader.varint(),
    records: reader.delimited(),
  };
}

/** A piece counts only if it continues the ids that are here. So it may come twice, or late. */
export function applyInstallIds(state: CommandTarget, piece: IdPiece): void {
  const block = blockOf(state, piece);
  if (block?.count !== piece.from) return;
  const group = groupAt(state, Buffer.from(piece.group, 'utf8'), piece.routeEpoch);
  const longer = block.extended(IdBlock.of(piece.records), piece.count);
  longer.index();
  const stays = state.ids
    .movedOf(group)
    .map((ids) => (ids.block === block ? { ...ids, block: longer } : ids));
  state.ids.setMoved(group, stays);
}

/** What a group that was installed in `routeEpoch` lacks. Expired or deleted ids leave no gap. */
export function idGap(state: CommandTarget, routeEpoch: number, ids: SealedIds): IdGap | null {
  const from = blockOf(state, { ...ids, routeEpoch })?.count ?? ids.count;
  return from < ids.count ? { ...ids, from } : null;
}

/** The first ids of a gap, from the partition that has sealed them. */
export function idPiece(state: CommandTarget, gap: IdGap): IdPiece {
  const block = blockOf(state, gap);
  if (block?.count !== gap.count)
    throw new RefusalError('NOT_READY', 'the sealed ids have expired or were deleted; seal the group again');
  return { ...gap, records: block.bytes(gap.from, SIZES.pieceIds) };
}

function blockOf(state: CommandTarget, { group, routeEpoch, origin }: SealedIds): IdBlock | undefined {
  const stay = groupAt(state, Buffer.from(group, 'utf8'), routeEpoch);
  return state.ids.movedOf(stay).find((ids) => ids.routeEpoch === origin)?.block;
}
