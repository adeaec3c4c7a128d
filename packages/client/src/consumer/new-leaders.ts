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
import type { NodeName } from '../connection/cluster-view.ts';
import type { BrokerConnection } from '../contracts/ports.ts';

/** For how long after a change of leader a closing consumer tries to leave the new leader. */
const TRY_MILLISECONDS = 500;
/** How long a stream waits for its node to become the leader. */
const ATTACH_MILLISECONDS = 100;

/** How a consumer reaches a partition's leader. */
export interface LeaderAccess {
  leaderOf(partition: number): NodeName | undefined;
  connectionTo(node: NodeName): BrokerConnection;
  /** An `open` that names no lease. */
  openFor(node: NodeName): ConsumeOpen;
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

  /** Call it when the consumer has left its streams. It reports no error. */
  async leave(): Promise<void> {
    const { clock } = this.#cluster;
    const left = this.#changedAt + TRY_MILLISECONDS - clock.now();
    if (this.#partitions.size === 0 || left <= 0) return;
    await new Promise<void>((resolve) => {
      const cancelTimer = clock.schedule(left, resolve, 'pause');
      void this.#leaveAll().then(cancelTimer).then(resolve);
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
      await this.#cluster.refresh();
    }
  }

  /** Opens a stream without credit, and leaves it as soon as it is attached. */
  #visit(node: NodeName): Promise<void> {
    return new Promise((resolve) => {
      const ended = (): void => {
        cancelTimer();
        resolve();
      };
      let hasLeft = false;
      const leave = (): void => {
        if (!hasLeft) call.send(request(null), true);
        hasLeft = true;
      };
      const response = (bytes: Buffer): void => {
        for (const { kind, partition } of eventsOf(bytes)) {
          if (kind === CONSUME_EVENT_KIND_LEADER_CHANGED) this.#partitions.add(partition);
          if (kind === CONSUME_EVENT_KIND_ATTACHED && this.#partitions.delete(partition)) leave();
        }
      };
      const cancelTimer = this.#cluster.clock.schedule(ATTACH_MILLISECONDS, leave, 'pause');
      const call = this.#access.connectionTo(node).consume({ response, ended });
      this.#cancelStream = () => {
        call.cancel();
        ended();
      };
      call.send(request(this.#access.openFor(node)));
    });
  }
}

/** The first request of a stream, or with null the last one. */
function request(open: ConsumeOpen | null): Buffer {
  return encodeConsumeRequest({ open, leave: open === null });
}

function eventsOf(response: Buffer): readonly ConsumeEvent[] {
  try {
    return decodeConsumeResponse(response).events;
  } catch (error) {
    if (error instanceof RangeError) return [];
    throw error;
  }
}
