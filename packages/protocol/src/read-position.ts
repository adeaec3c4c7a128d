/** The text with which a reader continues. See `FetchRequest.position`. */

/** How far a reader of a group or of a partition has come. */
export interface ReadPosition {
  /** Set only for a reader of a partition. */
  readonly partition?: number | undefined;
  /** 0: it is not known, or the position is in a partition. */
  readonly routeEpoch: number;
  /** The last sequence of a group, or the next offset of a partition. */
  readonly passed: number;
  /** The time stamp of the message just before the position. 0 or 1: that message is gone. */
  readonly timestamp?: number | undefined;
  /** Differs between clusters and between topics, and after a restore or a recovery. */
  readonly history?: string | undefined;
}

const POSITION = /^(p?)(\d{1,16}):(\d{1,16})(?::(\d{1,16})(?::([0-9a-f]{1,32}))?)?$/;

/** Null: the text is no position. */
export function parsePosition(text: string): ReadPosition | null {
  const [, prefix, first, passed, timestamp, history] = POSITION.exec(text) ?? [];
  if (![first, passed, timestamp ?? 0].map(Number).every(Number.isSafeInteger)) return null;
  return {
    partition: prefix === 'p' ? Number(first) : undefined,
    routeEpoch: prefix === 'p' ? 0 : Number(first),
    passed: Number(passed),
    timestamp: timestamp === undefined ? undefined : Number(timestamp),
    history,
  };
}

/** The inverse of {@link parsePosition}. */
export function positionText({ partition, routeEpoch, passed, timestamp, history }: ReadPosition): string {
  const place = partition === undefined ? `${routeEpoch}:${passed}` : `p${partition}:${passed}`;
  if (timestamp === undefined) return place;
  return history ? `${place}:${timestamp}:${history}` : `${place}:${timestamp}`;
}
