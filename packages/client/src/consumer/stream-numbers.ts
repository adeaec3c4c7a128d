/** From this feature level, every node takes the `stream_number` of an `open`. */
const STREAM_NUMBERS_LEVEL = 10;
/** How often to ask if a cluster of a lower level has been upgraded. */
const ASK_MILLISECONDS = 60_000;

/** The generation rises when the client meets a new cluster, which can have a lower level. */
interface NumberedCluster {
  readonly identity: { readonly generation: number };
  readonly clock: { now(): number };
}

/** Numbers a consumer's streams, so that a node can refuse one that its replacement overtook. */
export class StreamNumbers {
  readonly #cluster: NumberedCluster;
  #known = { generation: 0, featureLevel: 0, at: 0 };
  #last = 0;

  constructor(cluster: NumberedCluster) {
    this.#cluster = cluster;
  }

  /** True if it is time to ask for the cluster's level. */
  get needsLevel(): boolean {
    if (this.#level >= STREAM_NUMBERS_LEVEL) return false;
    return this.#level === 0 || this.#cluster.clock.now() >= this.#known.at + ASK_MILLISECONDS;
  }

  /** The number of the next stream, or 0 for a cluster that would refuse it. */
  next(): number {
    return this.#level >= STREAM_NUMBERS_LEVEL ? ++this.#last : 0;
  }

  /** `generation` is from before the question. A cluster's level never falls, but a node can lag. */
  learn(featureLevel: number, generation: number): void {
    const { identity, clock } = this.#cluster;
    if (generation === identity.generation && featureLevel >= this.#level)
      this.#known = { generation, featureLevel, at: clock.now() };
  }

  /** 0: not known for the current cluster. */
  get #level(): number {
    return this.#known.generation === this.#cluster.identity.generation ? this.#known.featureLevel : 0;
  }
}
