import type { Buffer } from 'node:buffer';
import {
  CONSUME_EVENT_KIND_ATTACHED,
  CONSUME_EVENT_KIND_LEADER_CHANGED,
  type ConsumeEvent,
  type ConsumeOpen,
  decodeConsumeResponse,
  encodeConsumeRequest,
} from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import type { BrokerConnection } from '../contracts/ports.ts';
import { RESUME_MILLISECONDS } from './lease.ts';

/** For how long a closing consumer tries to leave new leaders. */
const TRY_MILLISECONDS = 500;
/** How long a stream waits for its node to become the leader. */
const ATTACH_MILLISECONDS = 100;

/** How a consumer reaches a partition's leader. */
export interface LeaderAccess {
  readonly topic: string;
  leaderOf(partition: number): number | undefined;
  connectionTo(node: number): BrokerConnection;
  /** An `open` that names no lease. */
  openFor(node: number): ConsumeOpen;
}

/**
 * The partitions of a consumer whose leader has changed, and that no stream has reached since. A
 * new leader has the consumer's session in its list, and holds groups back until the session comes,
 * or the time for resuming ends. So a consumer that closes must leave these leaders too.
 */
export class NewLeaders {
  readonly #cluster: ClusterConnection;
  readonly #access: LeaderAccess;
  readonly #partitions = new Set<number>();
  /** When the last change was reported, in monotonic milliseconds. */
  #changedAt = 0;
  #isCancelled = false;
  #cancelStream: () => void = () => {};

  constructor(cluster: ClusterConnection, access: LeaderAccess) {
    this.#cluster = cluster;
    this.#access = access;
  }

  changed(partition: number): void {
    this.#partitions.add(partition);
    this.#changedAt = this.#cluster.clock.now();
  }

  reached(partition: number): void {
    this.#partitions.delete(partition);
  }

  /** Call it when the consumer has left its streams. It never rejects. */
  async leave(): Promise<void> {
    const { clock } = this.#cluster;
    const remaining = Math.min(TRY_MILLISECONDS, this.#changedAt + RESUME_MILLISECONDS - clock.now());
    if (this.#partitions.size === 0 || remaining <= 0) return;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        cancelTimer();
        resolve();
      };
      const cancelTimer = clock.schedule(remaining, end, 'pause');
      // A failure loses nothing: the leader only waits a little longer.
      this.#leaveAll().then(end, end);
    });
    this.cancel();
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#cancelStream();
  }

  async #leaveAll(): Promise<void> {
    while (!this.#isCancelled && !this.#cluster.closed) {
      const leaders = new Set([...this.#partitions].map((partition) => this.#access.leaderOf(partition)));
      for (const node of leaders) if (node !== undefined && !this.#isCancelled) await this.#visit(node);
      if (this.#partitions.size === 0) return;
      await this.#cluster.refresh(this.#access.topic);
    }
  }

  /** Opens a stream without credit, and leaves it when the node's partitions are attached. */
  #visit(node: number): Promise<void> {
    const isLedThere = (partition: number): boolean => this.#access.leaderOf(partition) === node;
    return new Promise((resolve) => {
      const ended = (): void => {
        cancelTimer();
        resolve();
      };
      let hasLeft = false;
      const leave = (): void => {
        if (!hasLeft) call.send(encodeConsumeRequest({ leave: true }), true);
        hasLeft = true;
      };
      const response = (bytes: Buffer): void => {
        for (const { kind, partition } of eventsOf(bytes)) {
          if (kind === CONSUME_EVENT_KIND_LEADER_CHANGED) this.#partitions.add(partition);
          if (kind === CONSUME_EVENT_KIND_ATTACHED) this.#partitions.delete(partition);
        }
        if (![...this.#partitions].some(isLedThere)) leave();
      };
      const cancelTimer = this.#cluster.clock.schedule(ATTACH_MILLISECONDS, leave, 'pause');
      const call = this.#access.connectionTo(node).consume({ response, ended });
      this.#cancelStream = () => {
        call.cancel();
        ended();
      };
      call.send(encodeConsumeRequest({ open: this.#access.openFor(node) }));
    });
  }
}

function eventsOf(response: Buffer): readonly ConsumeEvent[] {
  try {
    return decodeConsumeResponse(response).events;
  } catch (error) {
    if (error instanceof RangeError) return [];
    throw error;
  }
}
