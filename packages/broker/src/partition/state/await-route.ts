/**
 * The command that holds a partition's log back until a route is committed in the meta shard. It
 * changes no state. After version and kind it has: v route epoch. See
 * docs/decisions/cluster/051-a-first-message-travels-with-its-route.md.
 */
import { ByteReader } from '@seriatim/bytes';
import type { Entry } from '@seriatim/raft';
import { beginCommand } from './command.ts';

/** Kind: the entries after this one need a route. */
export const COMMAND_AWAIT_ROUTE = 40;

/** The command's bytes. */
export function encodeAwaitRoute(routeEpoch: number): Uint8Array {
  return beginCommand(COMMAND_AWAIT_ROUTE, 16).varint(routeEpoch).copy();
}

/** Returns the route epoch. Throws a DecodeError for bytes that end early. */
export function decodeAwaitRoute(data: Uint8Array): number {
  return new ByteReader(data, 2).varint();
}

/** The epoch of the route that an entry waits for; null for all other entries. */
export function awaitedRoute({ type, data }: Entry): number | null {
  return type === 'command' && data[1] === COMMAND_AWAIT_ROUTE ? decodeAwaitRoute(data) : null;
}
