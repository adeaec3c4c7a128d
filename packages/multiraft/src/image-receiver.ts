/** Receives state images for replicas that fell behind the log. */
import type { Index, RaftStatus, SnapshotMeta } from '@seriatim/raft';
import type { Checkpoints } from './checkpoints.ts';
import {
  encodeImageFrame,
  type ImageChunk,
  type ImageEnd,
  type ImageFrame,
  type ImageInquiry,
  type ImageOffer,
} from './image-codec.ts';
import type { Clock, ImageWriter, LogPosition, LogStore, NodeId, PeerTransport, ShardId } from './ports.ts';
import type { ShardRunner } from './shard-runner.ts';
import type { Intake } from './types.ts';

/** A transfer is given up after this much time without a frame. */
const SILENCE_MILLISECONDS_MAX = 30_000;
/** A replica without a state asks for an image at most this often. */
const REQUEST_MILLISECONDS = 1_000;

interface Transfer {
  readonly offer: ImageOffer;
  readonly node: NodeId;
  readonly runner: ShardRunner;
  readonly writer: ImageWriter;
  /** Number of the chunk that must come next. */
  expected: number;
  /** How many chunks are written, and the last record that the writer has. */
  written: { readonly count: number; readonly last: LogPosition | null } | null;
  heardAt: number;
  /** All chunks came; the writer is completing. */
  ending: boolean;
  over: boolean;
  /** Resolves when all writes so far are done; the next one follows it. */
  tail: Promise<void>;
}

/** What the receiver needs of its host. */
export interface ImageReceiverHost {
  readonly clock: Clock;
  readonly transport: PeerTransport;
  readonly store: LogStore;
  readonly checkpoints: Checkpoints;
  readonly intake?: Intake | undefined;
  find(shard: ShardId): ShardRunner | undefined;
}

/**
 * All incoming transfers of a node, one per shard. An image is installed only when it is whole and
 * durable.
 */
export class ImageReceiver {
  readonly #host: ImageReceiverHost;
  readonly #transfers = new Map<ShardId, Transfer>();
  /** Images that are complete in the store but not yet taken by the core: it may lack a leader. */
  readonly #complete = new Map<ShardId, SnapshotMeta>();
  /** When each replica that lost its state last asked for an image. */
  readonly #requestedAt = new Map<ShardId, number>();

  constructor(host: ImageReceiverHost) {
    this.#host = host;
  }

  /** Asks `node` for an image. It just sent a message for this shard, so it has a replica. */
  request(node: NodeId, runner: ShardRunner): void {
    const { id: shard, replica: from } = runner;
    const now = this.#host.clock.now();
    const isDue = now - (this.#requestedAt.get(shard) ?? Number.NEGATIVE_INFINITY) >= REQUEST_MILLISECONDS;
    if (!isDue || this.isReceiving(shard)) return;
    this.#requestedAt.set(shard, now);
    this.#send(node, { type: 'request', shard, from, index: runner.status().commit });
  }

  /** True while an image comes in, until it is installed. */
  isReceiving(shard: ShardId): boolean {
    return this.#transfers.has(shard) || this.#complete.has(shard);
  }

  offer(from: NodeId, offer: ImageOffer): void {
    const runner = this.#host.find(offer.shard);
    const { checkpoints, store, clock } = this.#host;
    if (runner === undefined || runner.replica !== offer.to || runner.restoring) {
      this.#answer(from, offer, false);
      return;
    }
    const status = runner.status();
    if (!isNews(status, offer.meta.index)) {
      confirm(runner, offer);
      this.#answer(from, offer, true);
      return;
    }
    if (this.isReceiving(offer.shard) || offer.term < status.term || checkpoints.isRunning(offer.shard)) {
      const stale = this.#transfers.get(offer.shard);
      // The sender started again, or there is a later leader: the old transfer will not continue.
      const superseded = stale !== undefined && (stale.node === from || stale.offer.term < offer.term);
      if (superseded && !stale.ending) this.#drop(stale);
      if (checkpoints.isRunning(offer.shard)) checkpoints.hurry(runner);
      this.#answer(from, offer, false);
      return;
    }
    checkpoints.hold(offer.shard);
    const transfer: Transfer = {
      offer,
      node: from,
      runner,
      writer: store.receiveImage(offer.shard, offer.to, offer.meta),
      expected: 0,
      written: null,
      heardAt: clock.now(),
      ending: false,
      over: false,
      tail: Promise.resolve(),
    };
    this.#transfers.set(offer.shard, transfer);
  }

  chunk(from: NodeId, frame: ImageChunk): void {
    const transfer = this.#expect(from, frame.transfer);
    if (transfer === undefined) return;
    const { shard } = transfer.offer;
    if (frame.type === 'records' && this.#host.intake?.takesRecords(shard, frame.chunk.length) === false) {
      this.#drop(transfer);
      return;
    }
    if (frame.number !== transfer.expected) {
      this.#drop(transfer);
      return;
    }
    transfer.expected += 1;
    const count = transfer.expected;
    // The transport never changes a frame's memory, so the writer may still use it later.
    this.#then(transfer, async () => {
      if (frame.type === 'chunk') await transfer.writer.add(frame.chunk);
      else await transfer.writer.addRecords(frame.chunk);
      transfer.written = { count, last: await transfer.writer.lastRecord() };
      this.#acknowledge(transfer);
    });
  }

  end(from: NodeId, frame: ImageEnd): void {
    const transfer = this.#expect(from, frame.transfer);
    if (transfer === undefined || transfer.ending) return;
    if (frame.count !== transfer.expected) {
      this.#drop(transfer);
      return;
    }
    transfer.ending = true;
    const { runner, writer, offer } = transfer;
    this.#then(transfer, async () => {
      if (!isNews(runner.status(), offer.meta.index)) {
        await writer.abort();
        confirm(runner, offer);
      } else {
        await writer.complete();
        this.#complete.set(offer.shard, offer.meta);
      }
      this.#close(transfer);
      this.#answer(from, offer, true);
      this.#install(offer.shard);
    });
  }

  /**
   * The sender heard nothing for a while. It learns here if this transfer can't continue. Otherwise
   * the acknowledgements may be lost, and the sender would wait for them until it gives up.
   */
  inquiry(from: NodeId, frame: ImageInquiry): void {
    const transfer = this.#expect(from, frame.transfer);
    if (transfer === undefined) return;
    if (frame.count !== transfer.expected) this.#drop(transfer);
    else this.#acknowledge(transfer);
  }

  /** Gives up silent transfers, and tries again to install complete images. */
  tick(): void {
    const now = this.#host.clock.now();
    for (const transfer of this.#transfers.values()) {
      if (transfer.ending || transfer.over) continue;
      if (now - transfer.heardAt > SILENCE_MILLISECONDS_MAX) this.#drop(transfer);
      else this.#yieldToCheckpoint(transfer);
    }
    for (const shard of this.#complete.keys()) this.#install(shard);
  }

  /** Gives up the transfer of a replica that closes. Resolves when its writer has stopped. */
  async abandon(runner: ShardRunner): Promise<void> {
    if (this.#complete.delete(runner.id)) this.#host.checkpoints.release(runner.id);
    const transfer = this.#transfers.get(runner.id);
    if (transfer === undefined) return;
    this.#drop(transfer);
    await transfer.tail;
  }

  /**
   * Installs a complete image. Its entries are committed, so every later leader has them too. The
   * image may therefore be installed in the name of the current leader, whoever sent it. Until then
   * no checkpoint may replace it with an older state.
   */
  #install(shard: ShardId): void {
    const meta = this.#complete.get(shard);
    const runner = this.#host.find(shard);
    if (meta === undefined) return;
    if (runner === undefined || runner.appliedMeta.index >= meta.index) {
      this.#complete.delete(shard);
      this.#requestedAt.delete(shard);
      this.#host.checkpoints.release(shard);
      return;
    }
    const status = runner.status();
    const mayInstall = status.leader !== 0 || status.awaitsImage;
    const follows = status.role === 'follower' || status.role === 'learner';
    if (isNews(status, meta.index) && mayInstall && follows) runner.installImage(meta);
  }

  /**
   * Interrupts a transfer for a checkpoint that is due. Otherwise the replica's old entries would
   * keep the node's journal growing, perhaps for hours. The next transfer resumes this one.
   */
  #yieldToCheckpoint(transfer: Transfer): void {
    const { runner } = transfer;
    if (runner.awaitsImage || !this.#host.store.checkpointDue(runner.id)) return;
    this.#drop(transfer);
    void transfer.tail.then(() => this.#host.checkpoints.hurry(runner));
  }

  #find(from: NodeId, id: number): Transfer | undefined {
    for (const transfer of this.#transfers.values()) {
      if (transfer.offer.transfer !== id || transfer.node !== from || transfer.over) continue;
      transfer.heardAt = this.#host.clock.now();
      return transfer;
    }
    return undefined;
  }

  /**
   * Finds the transfer of a frame. If it is unknown or over, the sender is told that it failed. The
   * sender then starts again if the follower still needs an image.
   */
  #expect(from: NodeId, id: number): Transfer | undefined {
    const transfer = this.#find(from, id);
    if (transfer === undefined) this.#send(from, { type: 'result', transfer: id, ok: false });
    return transfer;
  }

  #then(transfer: Transfer, run: () => Promise<void>): void {
    transfer.tail = transfer.tail
      .then(() => (transfer.over ? undefined : run()))
      .catch(() => {
        // A disk fault ends the node elsewhere. After any other error the leader tries again.
        this.#drop(transfer);
      });
  }

  #drop(transfer: Transfer): void {
    if (transfer.over) return;
    transfer.over = true;
    transfer.tail = transfer.tail.then(() => transfer.writer.abort()).catch(() => undefined);
    transfer.tail = transfer.tail.then(() => {
      this.#transfers.delete(transfer.offer.shard);
      this.#host.checkpoints.release(transfer.offer.shard);
    });
    this.#answer(transfer.node, transfer.offer, false);
  }

  /** Ends a successful transfer. Checkpoints stay on hold until its image is installed. */
  #close(transfer: Transfer): void {
    transfer.over = true;
    this.#transfers.delete(transfer.offer.shard);
    if (!this.#complete.has(transfer.offer.shard)) this.#host.checkpoints.release(transfer.offer.shard);
  }

  #acknowledge({ node, offer: { transfer }, written }: Transfer): void {
    if (written === null) return;
    if (written.last !== null) this.#send(node, { type: 'stored', transfer, last: written.last });
    this.#send(node, { type: 'acknowledged', transfer, count: written.count });
  }

  #answer(to: NodeId, offer: ImageOffer, ok: boolean): void {
    this.#send(to, { type: 'result', transfer: offer.transfer, ok });
  }

  #send(to: NodeId, frame: ImageFrame): void {
    this.#host.transport.send(to, 'bulk', encodeImageFrame(frame));
  }
}

/** True when an image at `index` is newer than what the replica has. */
function isNews({ commit, awaitsImage }: RaftStatus, index: Index): boolean {
  return awaitsImage ? index >= commit : index > commit;
}

/**
 * The replica already has what the image holds, so its core confirms that to the leader. An earlier
 * confirmation may be lost. The leader can't ask for it again, because its log no longer reaches
 * back that far.
 */
function confirm(runner: ShardRunner, { from, to, term, meta }: ImageOffer): void {
  runner.receive({ type: 'snapshotRequest', from, to, term, meta });
}
