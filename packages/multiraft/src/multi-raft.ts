/** The host of all replicas on a node. */
import { decodeOr } from '@seriatim/bytes';
import type { Message, ReplicaId } from '@seriatim/raft';
import { applyUnread } from './apply-unread.ts';
import { Checkpoints } from './checkpoints.ts';
import { type DiskHealth, DiskStall } from './disk-stall.ts';
import { EntryCache } from './entry-cache.ts';
import { decodeHeartbeat } from './heartbeat-codec.ts';
import { ticks, validateHostConfig } from './host-config.ts';
import { decodeImageFrame } from './image-codec.ts';
import { ImageTransfers } from './image-transfers.ts';
import { loadImage } from './load-image.ts';
import { LostStates } from './lost-states.ts';
import { decodeRaftFrame, type RaftFrame } from './message-codec.ts';
import { Outbox } from './outbox.ts';
import {
  type Clock,
  FRAME_HEARTBEAT,
  FRAME_IMAGE,
  FRAME_RAFT,
  type LogStore,
  type NodeId,
  type PeerState,
  type ShardId,
} from './ports.ts';
import { Pulse } from './pulse.ts';
import { Quiescence } from './quiescence.ts';
import { replayLog } from './replay.ts';
import type { RunnerHost } from './runner-host.ts';
import { ShardRunner } from './shard-runner.ts';
import { SilentNodes } from './silent-nodes.ts';
import { Throttle } from './throttle.ts';
import type { HostConfig, HostOptions, Shard, ShardHost, ShardSpec } from './types.ts';

/** Each shard is asked once in this many ticks whether it needs a checkpoint. */
const CHECKPOINT_REVIEW_TICKS = 40;
/** Ticks between two checks of the image transfers and of the disk. */
const HOUSEKEEPING_TICKS = 4;
/** The part of an election timeout after which the silence of a node counts. */
const SUSPICION_PART = 0.75;

/**
 * Drives all replicas of one node: one timer, one flush of the store, one frame per node pair,
 * channel and turn. In a turn of the event loop each replica that has something to do is processed
 * once. A fault in one replica closes only that replica.
 */
export class MultiRaft implements ShardHost, RunnerHost {
  readonly config: HostConfig;
  readonly clock: Clock;
  readonly store: LogStore;
  readonly cache: EntryCache;
  readonly throttle: Throttle;
  readonly random: () => number;
  readonly #options: HostOptions;
  readonly #runners = new Map<ShardId, ShardRunner>();
  /** Shards that are being opened. */
  readonly #opening = new Map<ShardId, ShardSpec>();
  /** Nodes that refuse connections. */
  readonly #refusing = new Set<NodeId>();
  /** Nodes whose replicas nobody waits for: see {@link isRefused}. */
  #gone: ReadonlySet<NodeId> = new Set();
  readonly #silent: SilentNodes;
  /** The silent nodes that the listeners know of. */
  #toldSilent: ReadonlySet<NodeId>;
  readonly #healthListeners: (() => void)[] = [];
  readonly #outbox: Outbox;
  readonly #stall: DiskStall;
  readonly #checkpoints: Checkpoints;
  readonly #images: ImageTransfers;
  readonly #lostStates: LostStates;
  readonly #quiescence: Quiescence;
  readonly #pulse: Pulse;
  readonly #heartbeatTicks: number;
  /** Shards whose checkpoints are to be reviewed next. */
  #reviews: Iterator<ShardRunner> = this.#runners.values();
  #awake: ShardRunner[] = [];
  #turnPlanned = false;
  #ticksPassed = 0;
  #garbageFrames = 0;
  #stopped = false;

  constructor(options: HostOptions) {
    const { config, clock, transport, store, intake } = options;
    validateHostConfig(config);
    this.config = Object.freeze({ ...config });
    this.clock = clock;
    this.store = store;
    this.cache = new EntryCache(config.cacheBytesMax);
    this.throttle = new Throttle(clock, config.catchUpBytesPerSecondMax);
    this.random = options.random;
    this.#options = options;
    this.#heartbeatTicks = ticks(config.heartbeatMilliseconds, config);
    this.#stall = new DiskStall(clock);
    this.#outbox = new Outbox(transport, () => this.#stall.flushMilliseconds());
    const onFault = (runner: ShardRunner, error: unknown): void => this.fault(runner, error);
    this.#checkpoints = new Checkpoints(clock, store, onFault, options.background);
    const shared = { clock, transport, store, checkpoints: this.#checkpoints, throttle: this.throttle };
    const isReceiving = (shard: ShardId): boolean => this.#images.receiver.isReceiving(shard);
    const find = (shard: ShardId): ShardRunner | undefined => this.#runners.get(shard);
    this.#images = new ImageTransfers({ ...shared, intake, random: options.random, isReceiving, find });
    this.#lostStates = new LostStates({ clock, store, isReceiving, onFault });
    this.#quiescence = new Quiescence({
      transport,
      random: options.random,
      heartbeatTicks: this.#heartbeatTicks,
      idleTicks: ticks(config.quiescenceMilliseconds, config),
      // One heartbeat before the first replica may campaign.
      silenceTicks: ticks(config.electionTimeoutMilliseconds - config.heartbeatMilliseconds, config),
      find,
      onAnswer: (node, sentAt) => {
        this.#silent.answered(node, sentAt);
        this.#reviewSilence();
      },
    });
    this.#silent = new SilentNodes({
      peers: options.peers,
      heartbeatTicks: this.#heartbeatTicks,
      electionTimeoutTicks: ticks(config.electionTimeoutMilliseconds, config),
      ask: (node) => this.#quiescence.probe(node),
    });
    this.#toldSilent = this.#silent.nodes;
    transport.onFrame((from, _channel, frame) => this.#receive(from, frame));
    transport.onPeerState((node, state) => this.#peerState(node, state));
    this.#pulse = new Pulse({
      clock,
      transport,
      tickMilliseconds: config.tickMilliseconds,
      pauseMilliseconds: config.pauseMilliseconds,
      onTicks: (count) => this.#tick(count),
      onPause: () => this.#resume(),
    });
  }

  /** Frames of peers that could not be read since the start; each was ignored whole. */
  get garbageFrames(): number {
    return this.#garbageFrames;
  }

  /** Replicas here that are quiescent now. */
  get quiescent(): number {
    return this.#runners.size - this.#quiescence.ticking.size;
  }

  /** True while a replica applies entries from before the node's start. */
  get isReplaying(): boolean {
    if ([...this.#opening.values()].some(({ recovered }) => recovered?.unread !== undefined)) return true;
    return [...this.#runners.values()].some((runner) => runner.replaying);
  }

  /** The nodes that have stopped answering: see {@link SilentNodes}. A change gives a new set. */
  get silentNodes(): ReadonlySet<NodeId> {
    return this.#silent.nodes;
  }

  /** The state of this node's disk, compared with those of other nodes. */
  get diskHealth(): DiskHealth {
    return this.#stall.health;
  }

  /** Calls `listener` when {@link silentNodes} or {@link diskHealth} has changed. */
  onHealthChange(listener: () => void): void {
    this.#healthListeners.push(listener);
  }

  /**
   * For how long a node has not answered; 0 while it probably does. It counts a little before the
   * node is silent, because an election can be over by then.
   */
  silenceMilliseconds(node: NodeId): number {
    const milliseconds = this.#silent.unansweredTicks(node) * this.config.tickMilliseconds;
    return milliseconds < SUSPICION_PART * this.config.electionTimeoutMilliseconds ? 0 : milliseconds;
  }

  /**
   * Opens a replica. When this resolves, its state machine has loaded the newest image. Later
   * entries follow.
   */
  async open(spec: ShardSpec): Promise<Shard> {
    if (this.#stopped) throw new Error(`shard ${spec.shard} can't be opened: the host was stopped`);
    if (this.#runners.has(spec.shard) || this.#opening.has(spec.shard)) {
      throw new Error(`shard ${spec.shard} is open already on this node`);
    }
    this.#opening.set(spec.shard, spec);
    try {
      const image = spec.recovered?.image ?? null;
      if (image !== null) await loadImage(this, spec, image, () => !this.#stopped);
      let replayed = await replayLog(this.store, spec, () => !this.#stopped);
      try {
        replayed = await applyUnread(this, replayed, () => !this.#stopped);
      } catch (error) {
        return this.#closedRunner(spec, error);
      }
      const runner = new ShardRunner(this, replayed);
      if (this.#stopped) runner.close();
      else {
        this.#runners.set(spec.shard, runner);
        this.#quiescence.ticking.add(runner);
        this.#lostStates.opened(runner);
      }
      this.wake(runner);
      return runner;
    } catch (error) {
      if (!this.#stopped) this.store.noteFault?.(spec.shard);
      throw error;
    } finally {
      this.#opening.delete(spec.shard);
    }
  }

  /** An entry that can't be applied closes its replica, and the node starts with the others. */
  #closedRunner(spec: ShardSpec, error: unknown): ShardRunner {
    const runner = new ShardRunner(this, { ...spec, recovered: null });
    if (this.#stopped) runner.close();
    else this.fault(runner, error);
    return runner;
  }

  async close(shard: ShardId): Promise<void> {
    const runner = this.#runners.get(shard);
    if (runner === undefined) return;
    this.#runners.delete(shard);
    runner.close();
    this.#quiescence.forget(runner);
    await this.#settle(runner);
  }

  get(shard: ShardId): Shard | undefined {
    return this.#runners.get(shard);
  }

  shards(): Iterable<Shard> {
    return this.#runners.values();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#pulse.stop();
    const runners = [...this.#runners.values()];
    this.#runners.clear();
    for (const runner of runners) runner.close();
    await Promise.all(runners.map((runner) => this.#settle(runner)));
  }

  cachedBytes(): number {
    return this.cache.bytes;
  }

  pauses(): { readonly count: number; readonly lastMilliseconds: number } {
    return this.#pulse.pauses;
  }

  /** @internal */
  wake(runner: ShardRunner): void {
    if (runner.waiting) return;
    runner.waiting = true;
    this.#awake.push(runner);
    if (this.#turnPlanned) return;
    this.#turnPlanned = true;
    this.#options.clock.soon(() => {
      this.#turnPlanned = false;
      this.#turn();
    });
  }

  /** @internal */
  touched(runner: ShardRunner): void {
    this.#quiescence.touched(runner);
  }

  /** @internal */
  unconfirmedTicks(runner: ShardRunner): number {
    return this.#quiescence.unconfirmedTicks(runner);
  }

  /** @internal */
  send(runner: ShardRunner, message: Message): void {
    const node = runner.spec.locate(message.to);
    if (node !== undefined && node !== this.#options.node) this.#outbox.add(node, runner.id, message);
  }

  /** @internal */
  wantImage(runner: ShardRunner, to: ReplicaId): void {
    this.#images.sender.start(runner, to, runner.spec.locate(to));
  }

  /** @internal */
  writeStarted(): void {
    this.#stall.writeStarted();
  }

  /** @internal */
  writeEnded(): void {
    this.#stall.writeEnded();
  }

  /** @internal */
  isRefused(node: NodeId): boolean {
    return this.#gone.has(node);
  }

  /** @internal */
  ticksToBeat(): number {
    return (this.#heartbeatTicks - (this.#ticksPassed % this.#heartbeatTicks)) % this.#heartbeatTicks;
  }

  /** @internal */
  mayHavePaused(): boolean {
    return this.#pulse.mayHavePaused();
  }

  /** @internal */
  fault(runner: ShardRunner, error: unknown): void {
    if (runner.closed) return;
    if (this.#runners.get(runner.id) === runner) this.#runners.delete(runner.id);
    runner.close();
    this.#quiescence.forget(runner);
    void this.#settle(runner);
    this.store.noteFault?.(runner.id);
    this.#options.onShardFault(runner.id, error instanceof Error ? error : new Error(String(error)));
  }

  async #settle(runner: ShardRunner): Promise<void> {
    await this.#images.abandon(runner);
    await this.#checkpoints.settled(runner.id);
  }

  /** Processes each replica that is awake once. What they wake comes in the next turn. */
  #turn(): void {
    this.clock.work?.begin('replication');
    const awake = this.#awake;
    this.#awake = [];
    for (const runner of awake) {
      runner.waiting = false;
      try {
        runner.process();
      } catch (error) {
        this.fault(runner, error);
      }
    }
    this.#outbox.flush();
    // The promises that the turn has settled belong to all kinds of work.
    this.clock.work?.begin('other');
  }

  #tick(count: number): void {
    this.clock.work?.begin('replication');
    this.#ticksPassed += count;
    this.#quiescence.tick(count);
    for (const runner of this.#quiescence.ticking) {
      try {
        if (runner.tick(count)) this.wake(runner);
      } catch (error) {
        this.fault(runner, error);
      }
    }
    this.throttle.serve();
    this.#reviewCheckpoints(count);
    if (this.#ticksPassed % HOUSEKEEPING_TICKS < count) this.#keepHouse();
    // In the timer's own turn, so that the heartbeats of all shards leave in one frame.
    this.#turn();
    if (this.#ticksPassed % this.#heartbeatTicks < count) this.#beat();
  }

  #beat(): void {
    this.#quiescence.beat();
    this.#silent.beat(this.#ticksPassed);
    this.#reviewSilence();
  }

  /** Includes quiescent shards: their old entries may keep journal files from being deleted. */
  #reviewCheckpoints(count: number): void {
    let left = Math.ceil((this.#runners.size * count) / CHECKPOINT_REVIEW_TICKS);
    for (; left > 0; left -= 1) {
      const next = this.#reviews.next();
      if (next.done === true) this.#reviews = this.#runners.values();
      else this.#checkpoints.review(next.value);
    }
  }

  #keepHouse(): void {
    this.#images.tick();
    this.#lostStates.tick();
    const before = this.#stall.health;
    this.#stall.review();
    if (this.#stall.health !== before) this.#tellHealth();
    if (this.#stall.health === 'well') return;
    for (const runner of this.#runners.values()) {
      if (runner.soft.role === 'leader') this.#handOver(runner);
    }
  }

  /** Prefers the voter with the longest log among those whose disk is much faster. */
  #handOver(runner: ShardRunner): void {
    const candidates = runner
      .status()
      .progress.filter(({ replica, learner, active, state }) => {
        const node = runner.spec.locate(replica);
        return (
          !learner && active && state === 'replicate' && node !== undefined && this.#stall.isFaster(node)
        );
      })
      .sort((a, b) => b.match - a.match);
    candidates.some(({ replica }) => runner.transferAtOnce(replica) === null);
  }

  /** The process was paused. Handles what came in meanwhile, then tells every core. */
  #resume(): void {
    this.#turn();
    this.#stall.paused();
    this.#quiescence.paused();
    for (const runner of [...this.#quiescence.ticking]) runner.paused();
    this.#turn();
  }

  #receive(from: NodeId, frame: Uint8Array): void {
    if (this.#stopped) return;
    switch (frame[0]) {
      case FRAME_RAFT:
        this.clock.work?.begin('replication');
        this.#read(decodeRaftFrame, frame, (messages) => this.#receiveMessages(from, messages));
        return;
      case FRAME_HEARTBEAT:
        // Handle earlier messages first: a replica with messages to handle is not idle.
        this.#turn();
        this.#read(decodeHeartbeat, frame, (heartbeat) => this.#quiescence.receive(from, heartbeat));
        return;
      case FRAME_IMAGE:
        this.#read(decodeImageFrame, frame, (image) => this.#images.receive(from, image));
      // Frames of other kinds are the broker's.
    }
  }

  /** Decodes a frame and hands on its content. An unreadable frame is ignored and counted. */
  #read<T>(decode: (frame: Uint8Array) => T, frame: Uint8Array, receive: (content: T) => void): void {
    const content = decodeOr(decode, frame, () => null);
    if (content === null) this.#garbageFrames += 1;
    else receive(content);
  }

  #receiveMessages(from: NodeId, { flushMilliseconds, items }: RaftFrame): void {
    this.#stall.heard(from, flushMilliseconds);
    for (const { shard, message } of items) {
      const runner = this.#runners.get(shard);
      if (runner === undefined) continue;
      runner.senders.set(message.from, from);
      if (message.type === 'appendRequest' && this.#options.intake?.takesAppend(runner, message) === false)
        continue;
      runner.receive(message);
      if (runner.awaitsImage) this.#images.receiver.request(from, runner);
    }
  }

  #peerState(node: NodeId, state: PeerState): void {
    if (state === 'refused') this.#refusing.add(node);
    else this.#refusing.delete(node);
    if (state === 'up') this.#silent.connected(node);
    this.#reviewGone();
    this.#reviewSilence();
  }

  #reviewSilence(): void {
    if (this.#silent.nodes === this.#toldSilent) return;
    this.#toldSilent = this.#silent.nodes;
    this.#reviewGone();
    this.#tellHealth();
  }

  /**
   * The followers of a silent leader campaign without a further timeout. A deaf leader would
   * otherwise delay them twice: it sends heartbeats until it steps down.
   */
  #reviewGone(): void {
    const gone = new Set([...this.#refusing, ...(this.#silent.areAll ? [] : this.#silent.nodes)]);
    if (gone.size === this.#gone.size && [...gone].every((node) => this.#gone.has(node))) return;
    this.#gone = gone;
    for (const runner of this.#runners.values()) runner.noteRefusedNodes();
  }

  #tellHealth(): void {
    for (const listener of this.#healthListeners) listener();
  }
}
