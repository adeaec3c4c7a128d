/** Limits and times of the connections between nodes. */
import type { ConnectionLimits } from '../net/connection-table.ts';

/** Limits of each link, and of the port that accepts links. */
export interface PeerLimits {
  /**
   * Largest frame in both directions (32 MiB). The sender refuses a larger one; a reader that gets
   * one closes the connection.
   */
  readonly frameBytesMax: number;
  /**
   * Most bytes waiting to be sent on a link; above it frames are dropped (control 4 MiB, bulk 64
   * MiB).
   */
  readonly queueBytesMax: { readonly control: number; readonly bulk: number };
  /** Pauses between attempts to connect double from the first to the last (50 to 500). */
  readonly reconnectMilliseconds: { readonly min: number; readonly max: number };
  /** The side that dials gives up when the link is not open after this time (2,000). */
  readonly connectMilliseconds: number;
  /**
   * An accepted connection must have proved itself within this time (60,000). A full port closes
   * the longest idle one sooner.
   */
  readonly proofMilliseconds: number;
  /** Each side of a link looks this often whether bytes arrive (500). */
  readonly progressMilliseconds: number;
  /** A side closes the link after this many looks without any bytes (6). */
  readonly looksWithoutProgressMax: number;
  /** Accepted connections; one that has proved itself is never closed for a newcomer (1,024). */
  readonly connections: ConnectionLimits;
}

/** Limits of a link with default settings. */
export const defaultPeerLimits: PeerLimits = {
  frameBytesMax: 32 * 1024 * 1024,
  queueBytesMax: { control: 4 * 1024 * 1024, bulk: 64 * 1024 * 1024 },
  reconnectMilliseconds: { min: 50, max: 500 },
  connectMilliseconds: 2_000,
  proofMilliseconds: 60_000,
  progressMilliseconds: 500,
  looksWithoutProgressMax: 6,
  connections: { connectionsMax: 1_024, descriptorMax: Number.POSITIVE_INFINITY },
};
