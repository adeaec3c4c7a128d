/**
 * Sends state images to followers that need entries the log no longer has. The older entries that
 * are still kept for readers go along, because such a follower may lead later and must serve them.
 */
import { type Index, NO_REPLICA, type ReplicaId } from '@seriatim/raft';
import type { Checkpoints } from './checkpoints.ts';
import {
  encodeImageFrame,
  type ImageAcknowledged,
  type ImageFrame,
  type ImageRequest,
  type ImageResult,
  type ImageStored,
} from './image-codec.ts';
import type { Clock, LogPosition, LogStore, NodeId, PeerTransport, ShardId } from './ports.ts';
import type { ShardRunner } from './shard-runner.ts';
import type { Throttle } from './throttle.ts';

/**
 * Most parts that were sent and not yet stored by the receiver: 1 MiB of the largest chunks, or
 * about 4 MiB of records.
 */
const WINDOW_PARTS = 16;
/**
 * Images that a node sends to voters at the same time; more wait for the core's next try. Learners
 * have as many places of their own, because their transfers are slow.
 */
const TRANSFERS_MAX = 4;
/** A transfer is given up after this much time without progress. */
const SILENCE_MILLISECONDS_MAX = 10_000;

/** After this long without an answer, the receiver is asked whether it still has the transfer. */
const INQUIRY_MILLISECONDS = 500;

interface Parts {
  readonly type: 'chunk' | 'records';
  readonly source: AsyncIterator<Uint8Array>;
  readonly imageIndex: Index;
}

interface Transfer {
  readonly id: number;
  readonly runner: ShardRunner;
  readonly to: ReplicaId;
  readonly node: NodeId;
  /**
   * Set when the receiver lost its state and asked for an image: the index that it must reach.
   * Null: the leader's core asked for the transfer.
   */
  readonly asked: Index | null;
  /** What is being sent: first the image's chunks, then the records up to its index. */
  parts: Parts | null;
  /** The last record that the receiver has; null: it told of none. */
  lastRecord: LogPosition | null;
  /** Cancels the wait of a throttled part. */
  leaveThrottle: (() => void) | null;
  /** A frame that the transport did not take yet. */
  unsent: ImageFrame | null;
  /** Where the next part is. `ended`: there is none. */
  next: 'unread' | 'reading' | 'throttled' | 'ended';
  sent: number;
  stored: number;
  progressAt: number;
  inquiredAt: number;
  over: boolean;
}

/** What the sender needs of its host. */
export interface ImageSenderHost {
  readonly clock: Clock;
  readonly transport: PeerTransport;
  readonly store: LogStore;
  readonly checkpoints: Checkpoints;
  readonly throttle: Throttle;
  readonly random: () => number;
  /** True while an image for the replica here comes in, until it is installed. */
  readonly isReceiving: (shard: ShardId) => boolean;
}

/**
 * All outgoing transfers of a node. At most {@link WINDOW_PARTS} parts of each wait for an
 * acknowledgement. If the transport is full, the next tick tries again.
 */
export class ImageSender {
  readonly #host: ImageSenderHost;
  readonly #transfers = new Map<number, Transfer>();

  constructor(host: ImageSenderHost) {
    this.#host = host;
  }

  /**
   * Begins a transfer. Its end is reported to the runner's core, which tries again after a failure.
   */
  start(
    runner: ShardRunner,
    to: ReplicaId,
    node: NodeId | undefined,
    asked: ImageRequest['index'] | null = null,
  ): void {
    for (const transfer of this.#transfers.values()) {
      if (transfer.runner === runner && transfer.to === to) return;
    }
    const alike = [...this.#transfers.values()].filter(
      (other) => isForLearner(other) === isForLearner({ runner, to }),
    );
    if (node === undefined || alike.length >= TRANSFERS_MAX) {
      runner.imageSent(to, false);
      return;
    }
    const transfer: Transfer = {
      id: Math.floor(this.#host.random() * Number.MAX_SAFE_INTEGER),
      runner,
      to,
      node,
      asked,
      parts: null,
      unsent: null,
      next: 'unread',
      lastRecord: null,
      leaveThrottle: null,
      sent: 0,
      stored: 0,
      progressAt: this.#host.clock.now(),
      inquiredAt: this.#host.clock.now(),
      over: false,
    };
    this.#transfers.set(transfer.id, transfer);
    this.#host.checkpoints.hold(runner.id);
    this.#open(transfer).catch(() => this.#finish(transfer, false));
  }

  /**
   * Sends an image to a replica that lost its state and asked for one. Any replica may send it, not
   * only the leader: without the other replica's vote there may be no leader.
   */
  request(node: NodeId, { from, index }: ImageRequest, runner: ShardRunner | undefined): void {
    if (runner !== undefined) this.start(runner, from, node, index);
  }

  acknowledged(from: NodeId, frame: ImageAcknowledged): void {
    const transfer = this.#transfers.get(frame.transfer);
    if (transfer === undefined || transfer.node !== from || frame.count > transfer.sent) return;
    if (frame.count > transfer.stored) {
      transfer.stored = frame.count;
      transfer.progressAt = this.#host.clock.now();
    }
    this.#pump(transfer);
  }

  stored(from: NodeId, frame: ImageStored): void {
    const transfer = this.#transfers.get(frame.transfer);
    if (transfer === undefined || transfer.node !== from) return;
    transfer.lastRecord = frame.last;
    transfer.runner.catchUp.noteStored(transfer.to, frame.last.index);
  }

  result(from: NodeId, frame: ImageResult): void {
    const transfer = this.#transfers.get(frame.transfer);
    if (transfer !== undefined && transfer.node === from) this.#finish(transfer, frame.ok);
  }

  /**
   * Continues the transfers that waited for the transport. Gives up those that are silent, closed,
   * or no longer wanted: this replica stopped leading, or the receiver was removed, or it is a
   * learner that declines.
   */
  tick(): void {
    if (this.#transfers.size === 0) return;
    const now = this.#host.clock.now();
    for (const transfer of this.#transfers.values()) {
      const { runner, progressAt, asked, to } = transfer;
      const idle = !waitsOnlyForThrottle(transfer) && now - progressAt > SILENCE_MILLISECONDS_MAX;
      const member = runner.status().progress.find(({ replica }) => replica === to);
      const isWanted = asked !== null || (member !== undefined && !(member.learner && member.declines));
      if (idle || runner.closed || !isWanted) this.#finish(transfer, false);
      else {
        this.#pump(transfer);
        this.#inquire(transfer, now);
      }
    }
  }

  /** The replica closes. */
  abandon(runner: ShardRunner): void {
    for (const transfer of this.#transfers.values()) {
      if (transfer.runner === runner) this.#finish(transfer, false);
    }
  }

  async #open(transfer: Transfer): Promise<void> {
    const { runner, to, asked } = transfer;
    const { store, checkpoints } = this.#host;
    let image = await store.image(runner.id);
    if (image === null || image.meta.index < Math.max(runner.status().first - 1, asked ?? 0)) {
      if (this.#host.isReceiving(runner.id)) {
        // A checkpoint would replace the image that is being received.
        this.#finish(transfer, false);
        return;
      }
      // No stored image is new enough for the log to follow it: write the current state first.
      await checkpoints.run(runner);
      image = await store.image(runner.id);
    }
    if (transfer.over) return;
    if (image === null || image.meta.index < Math.max(1, asked ?? 0)) {
      this.#finish(transfer, false);
      return;
    }
    transfer.parts = {
      type: 'chunk',
      source: image.chunks[Symbol.asyncIterator](),
      imageIndex: image.meta.index,
    };
    const { term, role } = runner.soft;
    const { meta } = image;
    transfer.unsent = {
      type: 'offer',
      transfer: transfer.id,
      shard: runner.id,
      // The receiver treats `from` as its leader, so only a leader may name itself.
      from: role === 'leader' ? runner.replica : NO_REPLICA,
      to,
      term,
      meta,
    };
    this.#pump(transfer);
  }

  #pump(transfer: Transfer): void {
    while (!transfer.over && transfer.unsent !== null) {
      if (!this.#host.transport.send(transfer.node, 'bulk', encodeImageFrame(transfer.unsent))) return;
      transfer.unsent = null;
    }
    const { parts } = transfer;
    if (transfer.over || transfer.next !== 'unread' || parts === null) return;
    // With its first acknowledgement, the receiver has told which records it kept.
    const window = parts.type === 'records' && transfer.stored === 0 ? 1 : WINDOW_PARTS;
    if (transfer.sent - transfer.stored >= window) return;
    transfer.next = 'reading';
    parts.source.next().then(
      (next) => {
        if (transfer.over) return;
        if (next.done === true) this.#endParts(transfer, parts);
        else this.#sendPart(transfer, parts, next.value);
      },
      () => this.#finish(transfer, false),
    );
  }

  #sendPart(transfer: Transfer, { type }: Parts, chunk: Uint8Array): void {
    const send = (): void => {
      if (waitsOnlyForThrottle(transfer)) transfer.progressAt = this.#host.clock.now();
      transfer.unsent = { type, transfer: transfer.id, number: transfer.sent, chunk };
      transfer.sent += 1;
      transfer.next = 'unread';
      this.#pump(transfer);
    };
    if (isForLearner(transfer)) {
      transfer.next = 'throttled';
      transfer.leaveThrottle = this.#host.throttle.take(chunk.length, send);
    } else send();
  }

  #endParts(transfer: Transfer, { type, imageIndex }: Parts): void {
    if (type === 'chunk') {
      // The records may take hours. Without checkpoints, the journal would grow all that time.
      this.#host.checkpoints.release(transfer.runner.id);
      transfer.parts = { type: 'records', source: this.#records(transfer, imageIndex), imageIndex };
      transfer.next = 'unread';
    } else {
      transfer.unsent = { type: 'end', transfer: transfer.id, count: transfer.sent };
      transfer.next = 'ended';
    }
    this.#pump(transfer);
  }

  /** The records behind the receiver's last one, if this log has the same entry. Otherwise all. */
  async *#records(transfer: Transfer, to: Index): AsyncGenerator<Uint8Array, void> {
    const { store } = this.#host;
    const { runner, lastRecord } = transfer;
    let after: LogPosition | undefined;
    if (lastRecord !== null) {
      const own = await store.read(runner.id, lastRecord.index, 1);
      if (own.type === 'entries' && own.entries[0]?.term === lastRecord.term) after = lastRecord;
    }
    yield* store.records(runner.id, to, after);
  }

  /**
   * Asks whether the receiver still has the transfer. Waiting would not help: frames are lost with
   * their connection, and a receiver that restarted knows no transfer. The question also keeps a
   * throttled transfer alive at the receiver.
   */
  #inquire(transfer: Transfer, now: number): void {
    if (transfer.over || transfer.unsent !== null || transfer.parts === null || transfer.next === 'reading')
      return;
    if (now - Math.max(transfer.progressAt, transfer.inquiredAt) < INQUIRY_MILLISECONDS) return;
    transfer.inquiredAt = now;
    const type = transfer.next === 'ended' ? 'end' : 'inquiry';
    const frame: ImageFrame = { type, transfer: transfer.id, count: transfer.sent };
    this.#host.transport.send(transfer.node, 'bulk', encodeImageFrame(frame));
  }

  #finish(transfer: Transfer, ok: boolean): void {
    if (transfer.over) return;
    transfer.over = true;
    this.#transfers.delete(transfer.id);
    if (transfer.parts?.type !== 'records') this.#host.checkpoints.release(transfer.runner.id);
    transfer.leaveThrottle?.();
    transfer.parts?.source.return?.().catch(() => undefined);
    transfer.runner.imageSent(transfer.to, ok);
  }
}

function isForLearner({ runner, to }: Pick<Transfer, 'runner' | 'to'>): boolean {
  return runner.status().configuration.learners.includes(to);
}

/** The receiver owes no answer, so this time is not its silence. */
function waitsOnlyForThrottle({ next, sent, stored }: Transfer): boolean {
  return next === 'throttled' && stored === sent;
}
