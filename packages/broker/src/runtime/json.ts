/**
 * JSON in the meta log, in its images and between nodes. Our own encoder wrote it, and a checksum
 * or the cluster's secret proves that, so it is parsed and trusted. Only versions and types are
 * checked: a node that is too old must say so.
 */
import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';

/**
 * Bytes that this node can't read. In the log or an image they stop the shard with this message; a
 * peer that sent them is refused.
 */
export class MetaFormatError extends RefusalError {
  constructor(message: string) {
    super('INVALID_REQUEST', message);
    this.name = 'MetaFormatError';
  }
}

/**
 * Throws {@link MetaFormatError} unless `found`, a version byte, is from 1 to `newest`. Every build
 * reads all earlier versions.
 */
export function checkVersion(what: string, found: number | undefined, newest: number): void {
  if (found !== undefined && found >= 1 && found <= newest) return;
  throw new MetaFormatError(
    `${what} has version ${found ?? 'none'}, this build reads 1 to ${newest}: upgrade this node`,
  );
}

/** UTF-8 JSON of a value. */
export const toJson = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));

/** The object that {@link toJson} wrote; `what` names it in a {@link MetaFormatError}. */
export function parseJson<T extends object>(bytes: Uint8Array, what: string): T {
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  } catch (error) {
    throw new MetaFormatError(`${what} is not JSON: ${String(error)}`);
  }
  if (typeof value === 'object' && value !== null) return value as T;
  throw new MetaFormatError(`${what} must be an object`);
}

/** What a peer answered. If this node can't read it, the outcome of the request is unknown. */
export function parseAnswer<T extends object>(from: NodeId, bytes: Uint8Array): T {
  try {
    return parseJson<T>(bytes, `answer of node ${from}`);
  } catch (cause) {
    throw new RefusalError('INTERNAL', String(cause), { outcome: 'unknown', cause });
  }
}
