import type { ClusterConnection } from '../connection/cluster-connection.ts';
import type { NodeLink } from '../connection/node-link.ts';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import { Backoff } from '../runtime/backoff.ts';
import { CreditAccount } from './credit.ts';
import type { Demand } from './demand.ts';
import type { NodeStream } from './node-stream.ts';

/** What the consumer keeps about a node, across the streams to it. */
export interface StreamNode {
  readonly id: number;
  readonly account: CreditAccount;
  /** The node has one of `streams` equal parts of the credit. */
  readonly shares: { streams: number };
  readonly backoff: Backoff;
  stream: NodeStream | null;
  /** Monotonic milliseconds before which no stream is opened. */
  retryAt: number;
  /** True if the current stream has received an event. */
  heard: boolean;
  /** The address that the newest stream has dialled. */
  dialled: string;
  /** When the newest stream was opened, in monotonic milliseconds. */
  openedAt: number;
  /** The last failure since a stream of this node received something. */
  error: SeriatimError | null;
}

/** The nodes to which a consumer has streams, or had them. They share its credit. */
export class StreamNodes implements Iterable<StreamNode> {
  readonly #cluster: ClusterConnection;
  readonly #nodes = new Map<number, StreamNode>();
  readonly #demand: Demand;
  readonly #creditBytes: number;
  /** Since when no stream works, in monotonic milliseconds; null while one does. */
  #downSince: number | null = null;
  /** The last failure since a stream received something. */
  lastError: SeriatimError | null = null;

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

  /** Notes whether any stream works. Returns for how many milliseconds none has worked. */
  noteState(): number {
    const now = this.#cluster.clock.now();
    this.#downSince = this.up ? null : (this.#downSince ?? now);
    return now - (this.#downSince ?? now);
  }

  /** The node's stream received something. */
  succeeded(node: StreamNode): void {
    node.heard = true;
    node.error = null;
    node.backoff.succeeded();
    this.#cluster.link(node.dialled).succeeded();
    this.lastError = null;
    this.#downSince = null;
  }

  /** True if the stream of some node works. */
  get up(): boolean {
    return [...this].some(({ stream, heard }) => stream !== null && heard);
  }

  /** Says why no message comes from a partition that `leader` leads. */
  troubleOf(leader: number | undefined): SeriatimError {
    if (leader === undefined) return new SeriatimError('NO_LEADER', 'no leader is known');
    return this.#nodes.get(leader)?.error ?? new SeriatimError('DEADLINE', `node ${leader} is silent`);
  }

  /**
   * Gives an error if the cluster is closed or refuses the credentials, or after `limit` ms without
   * a stream; 0: no limit.
   */
  fatalError(topic: string, limit: number): SeriatimError | null {
    if (this.#cluster.closed) return new SeriatimError('CLOSED', 'the client is closed');
    // Without a known leader, the consumer opens no stream that could get this refusal.
    const { lockedOut } = this.#cluster;
    if (lockedOut !== null && [...this].every(({ stream }) => stream === null))
      return toSeriatimError(lockedOut, { topic });
    if (limit === 0 || this.noteState() < limit) return null;
    const { code = 'DEADLINE', message = 'no node could be asked' } = this.lastError ?? {};
    return new SeriatimError(code, `no stream for ${limit} ms: ${message}`, { cause: this.lastError });
  }

  /** The node that has this stream now. */
  withStream(stream: NodeStream): StreamNode | undefined {
    for (const node of this) if (node.stream === stream) return node;
    return undefined;
  }

  /**
   * Chooses the link for the node's next stream: the advertised address where that works, and
   * otherwise a node that relays. It avoids the address through which the last stream failed.
   */
  linkTo({ id, dialled, heard, error }: StreamNode): NodeLink {
    const direct = this.#cluster.view.address(id);
    // One broken connection is no reason to leave an address that worked.
    if (heard && dialled === direct) return this.#cluster.link(direct);
    // A node that only starts or stops would refuse a relayed stream too.
    const answered = dialled === direct && (error?.code === 'NOT_READY' || error?.code === 'SHUTTING_DOWN');
    return this.#cluster.pick(direct, heard || answered ? undefined : dialled);
  }

  /** As {@link linkTo}, also for a node that had no stream yet. */
  linkToId(id: number): NodeLink {
    return this.linkTo(this.#nodes.get(id) ?? this.#add(id));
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
   * advance equally fast. Forgets the other nodes, if they have no stream and no messages here.
   */
  share(wanted: ReadonlyMap<number, number>): void {
    for (const id of wanted.keys()) if (!this.#nodes.has(id)) this.#add(id);
    for (const [id, { stream, account }] of this.#nodes) {
      if (stream === null && !wanted.has(id) && !account.waits) this.#nodes.delete(id);
    }
    const weightOf = ({ id }: StreamNode): number => wanted.get(id) ?? 1;
    const all = [...this].reduce((sum, node) => sum + weightOf(node), 0);
    for (const node of this) node.shares.streams = all / weightOf(node);
  }

  #add(id: number): StreamNode {
    const shares = { demand: this.#demand, bytes: this.#creditBytes, streams: 1 };
    const account = new CreditAccount(shares);
    const backoff = new Backoff(this.#cluster.backoff, this.#cluster.clock);
    const unopened = { stream: null, retryAt: 0, heard: false, dialled: '', openedAt: 0, error: null };
    const node = { id, shares, account, backoff, ...unopened };
    this.#nodes.set(id, node);
    return node;
  }
}
