import type { ClusterConnection } from '../connection/cluster-connection.ts';
import type { IdentitySource } from './identity-source.ts';
import type { ProducerConfig } from './producer-config.ts';
import type { ProducerLanes } from './producer-lanes.ts';

/** Time between two sweeps. A lane is stale if nothing has used it since the last sweep. */
const SWEEP_MILLISECONDS = 10 * 60_000;
/** Fewer stale lanes are not worth a new producer id. */
const STALE_LANES_MIN = 100_000;

/**
 * Forgets stale lanes, so that a producer's memory follows its active groups.
 *
 * A named producer asks the broker for a forgotten sequence. Without a name, the group begins at
 * sequence 1 again, which is safe only under a new id. Each id takes one of the 64 writers that an
 * active group remembers. So that producer waits until many lanes, and at least half, are stale.
 */
export class LaneSweeper {
  readonly #cluster: ClusterConnection;
  readonly #lanes: ProducerLanes;
  readonly #identities: IdentitySource;
  readonly #needsNewId: boolean;
  #cancelTimer: (() => void) | undefined;

  constructor(
    cluster: ClusterConnection,
    config: ProducerConfig,
    lanes: ProducerLanes,
    identities: IdentitySource,
  ) {
    this.#cluster = cluster;
    this.#lanes = lanes;
    this.#identities = identities;
    this.#needsNewId = config.idempotent && config.producerName === null;
    this.#schedule();
  }

  close(): void {
    this.#cancelTimer?.();
  }

  #schedule(): void {
    // The timer must not keep an unused producer in memory.
    const reference = new WeakRef(this);
    this.#cancelTimer = this.#cluster.clock.background?.(SWEEP_MILLISECONDS, () => {
      const sweeper = reference.deref();
      if (sweeper !== undefined) void sweeper.#sweep();
    });
  }

  async #sweep(): Promise<void> {
    if (this.#cluster.closed) return;
    this.#schedule();
    if (!this.#needsNewId || (await this.#renewId())) this.#lanes.forgetStale();
    this.#lanes.forgetEmptyTopics();
    this.#lanes.clearUsed();
  }

  /** Takes a new id if enough lanes are stale. Returns true if it got one. */
  async #renewId(): Promise<boolean> {
    const { stale, total } = this.#lanes.count();
    if (stale < Math.max(STALE_LANES_MIN, total / 2)) return false;
    return (await this.#identities.renew(this.#identities.current)) === null;
  }
}
