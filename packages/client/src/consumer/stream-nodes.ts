import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { Backoff } from '../runtime/backoff.ts';
import { CreditAccount } from './credit.ts';
import type { Demand } from './demand.ts';
import type { NodeStream } from './node-stream.ts';

/** What the consumer keeps about a node, across the streams to it. */
export interface StreamNode {
  readonly address: string;
  readonly account: CreditAccount;
  /** The node has one of `streams` equal parts of the credit. */
  readonly shares: { streams: number };
  readonly backoff: Backoff;
  stream: NodeStream | null;
  /** Monotonic milliseconds before which no stream is opened. */
  retryAt: number;
  /** True if the current stream has received an event. */
  heard: boolean;
}

/** The nodes to which a consumer has streams, or had them. They share its credit. */
export class StreamNodes implements Iterable<StreamNode> {
  readonly #cluster: ClusterConnection;
  readonly #nodes = new Map<string, StreamNode>();
  readonly #demand: Demand;
  readonly #creditBytes: number;

  constructor(cluster: ClusterConnection, demand: Demand, creditBytes: number) {
    this.#cluster = cluster;
    this.#demand = demand;
    this.#creditBytes = creditBytes;
    const nodes = this.#nodes;
    demand.onChange = () => {
      for (const { account } of nodes.values()) account.check();
    };
  }

  [Symbol.iterator](): IterableIterator<StreamNode> {
    return this.#nodes.values();
  }

  /** True if at least one open stream has received something. */
  get up(): boolean {
    for (const { stream, heard } of this) if (stream !== null && heard) return true;
    return false;
  }

  /** The node that has this stream now. */
  withStream(stream: NodeStream): StreamNode | undefined {
    const node = this.#nodes.get(stream.address);
    return node?.stream === stream ? node : undefined;
  }

  /** Finds a node, or adds it. */
  at(address: string): StreamNode {
    let node = this.#nodes.get(address);
    if (node === undefined) {
      const shares = { demand: this.#demand, bytes: this.#creditBytes, streams: this.#nodes.size + 1 };
      node = {
        address,
        shares,
        account: new CreditAccount(shares),
        backoff: new Backoff(this.#cluster.backoff, this.#cluster.clock),
        stream: null,
        retryAt: 0,
        heard: false,
      };
      this.#nodes.set(address, node);
    }
    return node;
  }

  /** Ends every stream at once. */
  cancel(): void {
    for (const node of this.#nodes.values()) {
      node.stream?.cancel();
      node.stream = null;
    }
  }

  /**
   * Divides the credit by the number of partitions that each node leads, so that all partitions
   * move equally fast. Forgets the other nodes, if they have no stream and no messages here.
   */
  share(wanted: ReadonlyMap<string, number>): void {
    for (const address of wanted.keys()) this.at(address);
    for (const [address, { stream, account }] of this.#nodes) {
      if (stream === null && !wanted.has(address) && !account.waits) this.#nodes.delete(address);
    }
    const weightOf = ({ address }: StreamNode): number => wanted.get(address) ?? 1;
    const all = [...this].reduce((sum, node) => sum + weightOf(node), 0);
    for (const node of this) node.shares.streams = all / weightOf(node);
  }
}
