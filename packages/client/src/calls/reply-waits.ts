import type { Buffer } from 'node:buffer';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { replacedCluster } from '../contracts/error.ts';
import { ReplyLine } from './reply-line.ts';
import { ReplyWait, type WaitOrder } from './reply-wait.ts';

/** At a deadline, the node says why there is no reply. A silent node gets this much more time. */
const GRACE_MILLISECONDS = 500;
/** The least time between two looks at all deadlines. */
const SWEEP_PAUSE_MILLISECONDS = 50;

/**
 * All waits for replies of one cluster connection. It sorts them into lines, and has one timer for
 * all their deadlines.
 */
export class ReplyWaits {
  readonly #cluster: ClusterConnection;
  readonly #onRefused: (topic: string, subscription: string) => void;
  readonly #waits = new Set<ReplyWait>();
  readonly #lines = new Map<string, ReplyLine>();
  #sweepAt = Number.POSITIVE_INFINITY;
  #cancelSweep: () => void = () => {};

  /** `onRefused` is called if a subscription may no longer be able to answer calls. */
  constructor(cluster: ClusterConnection, onRefused: (topic: string, subscription: string) => void) {
    this.#cluster = cluster;
    this.#onRefused = onRefused;
    cluster.onClose(() => this.#close());
  }

  get size(): number {
    return this.#waits.size;
  }

  /** Resolves with the reply. Rejects with a CallError. */
  add(order: WaitOrder): Promise<Buffer> {
    const wait = new ReplyWait(order, this.#cluster.identity.generation, this.#remove);
    this.#waits.add(wait);
    if (order.deadline + GRACE_MILLISECONDS < this.#sweepAt) this.#sweepLater(order.deadline);
    if (this.#cluster.closed) this.#close();
    else if (order.signal?.aborted === true) wait.cancel();
    else this.#enqueue(wait);
    return wait.reply;
  }

  readonly #remove = (wait: ReplyWait): void => {
    this.#waits.delete(wait);
    if (this.#waits.size > 0) return;
    this.#cancelSweep();
    this.#sweepAt = Number.POSITIVE_INFINITY;
  };

  #enqueue(wait: ReplyWait): void {
    const { topic, subscription, receipt } = wait.order;
    const leader = this.#cluster.view.leader(topic, receipt.partition);
    const key = `${subscription}/${topic}/${leader}`;
    let line = this.#lines.get(key);
    if (line === undefined) {
      line = new ReplyLine(
        this.#cluster,
        { topic, subscription, leader },
        {
          again: (one) => this.#again(one),
          refused: () => this.#onRefused(topic, subscription),
          idle: () => this.#lines.delete(key),
        },
      );
      this.#lines.set(key, line);
    }
    line.add(wait);
  }

  #again(wait: ReplyWait): void {
    const { clock, identity } = this.#cluster;
    if (wait.isOver) return;
    if (wait.generation !== identity.generation) wait.fail(replacedCluster('unknown'));
    else if (clock.now() >= wait.order.deadline) wait.expire();
    else this.#enqueue(wait);
  }

  #sweepLater(deadline: number): void {
    const { clock } = this.#cluster;
    this.#cancelSweep();
    this.#sweepAt = deadline + GRACE_MILLISECONDS;
    const pause = Math.max(deadline - clock.now(), SWEEP_PAUSE_MILLISECONDS - GRACE_MILLISECONDS);
    this.#cancelSweep = clock.schedule(pause + GRACE_MILLISECONDS, () => this.#sweep(), 'limit');
  }

  #sweep(): void {
    const overdue = this.#cluster.clock.now() - GRACE_MILLISECONDS;
    let next = Number.POSITIVE_INFINITY;
    for (const wait of this.#waits) {
      if (wait.order.deadline <= overdue) wait.expire();
      else next = Math.min(next, wait.order.deadline);
    }
    if (this.#waits.size > 0) this.#sweepLater(next);
  }

  #close(): void {
    for (const wait of this.#waits) wait.fail({ code: 'CLOSED', message: 'the cluster was closed' });
    for (const line of this.#lines.values()) line.close();
    this.#lines.clear();
  }
}
