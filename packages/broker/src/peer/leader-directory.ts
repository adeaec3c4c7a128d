import { ByteReader, ByteWriter } from '@seriatim/bytes';
import {
  type Clock,
  FRAME_BROKER,
  type Leadership,
  type NodeId,
  type PeerTransport,
  type ShardId,
} from '@seriatim/multiraft';
import { NO_REPLICA, type ReplicaId } from '@seriatim/raft';
import type { LeaderDirectory } from '../contracts/cluster.ts';

/** Kind of a frame that tells which shards the sender leads. */
export const FRAME_LEADERS: number = FRAME_BROKER + 2;

/** Milliseconds of a round, which is the time between two full lists. */
const ANNOUNCE_MILLISECONDS = 1_000;
/** The claims of a node that is not up end after this many rounds without an announcement. */
const SILENT_ROUNDS_MAX = 3;
const HEAD_BYTES = 2;
const ROW_BYTES = 12;
/**
 * Second byte of a frame: its rows are all shards that the sender leads, or only one that changed.
 */
const ALL = 1;
const CHANGE = 2;
/** Stands for the term of a shard that the sender no longer leads. */
const NOT_LED = 0;

interface Claim {
  readonly node: NodeId;
  readonly term: number;
}
interface Own {
  readonly leadership: Leadership;
  readonly locate: (replica: ReplicaId) => NodeId | undefined;
}

/**
 * The {@link LeaderDirectory} of a node. If the node has a replica of a shard, its own Raft core
 * knows the leader. Otherwise the leader's node announces it: each change at once, and the full
 * list once a second, because frames may be lost.
 */
export class SharedLeaderDirectory implements LeaderDirectory {
  readonly #node: NodeId;
  readonly #transport: PeerTransport;
  readonly #clock: Clock;
  readonly #peers: () => Iterable<NodeId>;
  readonly #own = new Map<ShardId, Own>();
  readonly #heard = new Map<ShardId, Claim>();
  readonly #listeners = new Set<(shard: ShardId) => void>();
  /** The full list of this node; null after a change. */
  #ownList: Uint8Array | null = null;
  /** Each peer's last full list, until `#heard` changes. The same list again tells nothing. */
  readonly #heardLists = new Map<NodeId, Uint8Array>();
  readonly #up = new Set<NodeId>();
  /**
   * Rounds since the last announcement of each node that is not up. A frame can arrive after its
   * sender went down. The transport might never report that node again, so its claims must expire.
   */
  readonly #silentRounds = new Map<NodeId, number>();
  #cancel: (() => void) | null = null;

  /** `peers`: the other nodes, asked before each announcement. */
  constructor(node: NodeId, transport: PeerTransport, clock: Clock, peers: () => Iterable<NodeId>) {
    this.#node = node;
    this.#transport = transport;
    this.#clock = clock;
    this.#peers = peers;
    transport.onFrame((from, _channel, frame) => {
      if (frame[0] === FRAME_LEADERS) this.#onAnnouncement(from, frame);
    });
    transport.onPeerState((peer, state) => {
      this.#silentRounds.delete(peer);
      if (state === 'up') {
        this.#up.add(peer);
        this.#announceAll([peer]);
      } else {
        this.#up.delete(peer);
        this.#forget(peer);
      }
    });
  }

  /** Announces from now on once a second, until {@link stop}. */
  start(): void {
    this.#cancel = this.#clock.after(ANNOUNCE_MILLISECONDS, () => {
      this.start();
      this.#announceAll(this.#peers());
      this.#forgetSilentNodes();
    });
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  leader(shard: ShardId): Claim | undefined {
    const own = this.#own.get(shard);
    const heard = this.#heard.get(shard);
    if (own === undefined) return heard;
    const { leadership, locate } = own;
    if (leadership.leads) return { node: this.#node, term: leadership.term };
    if (heard !== undefined && heard.term > leadership.term) return heard;
    if (leadership.leader !== NO_REPLICA) {
      const node = locate(leadership.leader);
      if (node !== undefined) return { node, term: leadership.term };
    }
    return heard !== undefined && heard.term === leadership.term ? heard : undefined;
  }

  /** True if this node leads the shard, or its leader is up or has announced itself lately. */
  isConnected(shard: ShardId): boolean {
    return this.#heard.has(shard) || this.#own.get(shard)?.leadership.leads === true;
  }

  onChange(listener: (shard: ShardId) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** This node's replica of a shard has seen a change of leadership. */
  observed(shard: ShardId, leadership: Leadership, locate: Own['locate']): void {
    const led = this.#own.get(shard)?.leadership.leads ?? false;
    this.#own.set(shard, { leadership, locate });
    if (led || leadership.leads) this.#ownList = null;
    if (led !== leadership.leads) this.#send(this.#frame(CHANGE, [shard]), this.#peers());
    this.#tell(shard);
  }

  /** This node's replica is gone. */
  closed(shard: ShardId): void {
    const led = this.#own.get(shard)?.leadership.leads ?? false;
    this.#own.delete(shard);
    if (led) {
      this.#ownList = null;
      this.#send(this.#frame(CHANGE, [shard]), this.#peers());
    }
    this.#tell(shard);
  }

  #announceAll(to: Iterable<NodeId>): void {
    this.#ownList ??= this.#frame(ALL, this.#led());
    this.#send(this.#ownList, to);
  }

  #led(): readonly ShardId[] {
    const led: ShardId[] = [];
    for (const [shard, { leadership }] of this.#own) if (leadership.leads) led.push(shard);
    return led;
  }

  #frame(kind: number, shards: readonly ShardId[]): Uint8Array {
    const frame = new ByteWriter(HEAD_BYTES + shards.length * ROW_BYTES).u8(FRAME_LEADERS).u8(kind);
    for (const shard of shards) {
      const leadership = this.#own.get(shard)?.leadership;
      frame.u32(shard).f64(leadership?.leads === true ? leadership.term : NOT_LED);
    }
    return frame.view();
  }

  #send(frame: Uint8Array, to: Iterable<NodeId>): void {
    for (const node of to) if (node !== this.#node) this.#transport.send(node, 'control', [frame]);
  }

  #onAnnouncement(from: NodeId, frame: Uint8Array): void {
    const kind = frame[1];
    if ((kind !== ALL && kind !== CHANGE) || (frame.length - HEAD_BYTES) % ROW_BYTES !== 0) return;
    if (!this.#up.has(from)) this.#silentRounds.set(from, 0);
    const last = this.#heardLists.get(from);
    if (last !== undefined && Buffer.compare(last, frame) === 0) return;
    const led = new Map<ShardId, number>();
    const reader = new ByteReader(frame, HEAD_BYTES);
    while (!reader.done) led.set(reader.u32() as ShardId, reader.f64());
    for (const term of led.values()) if (!Number.isSafeInteger(term) || term < 0) return;
    if (kind === ALL) {
      for (const [shard, { node }] of this.#heard) if (node === from && !led.has(shard)) this.#drop(shard);
    }
    for (const [shard, term] of led) {
      const known = this.#heard.get(shard);
      if (term === NOT_LED) {
        if (known?.node === from) this.#drop(shard);
        continue;
      }
      if (known !== undefined && known.term >= term) continue;
      this.#heard.set(shard, { node: from, term });
      this.#heardLists.clear();
      this.#tell(shard);
    }
    if (kind === ALL) this.#heardLists.set(from, new Uint8Array(frame));
  }

  #forgetSilentNodes(): void {
    for (const [node, rounds] of this.#silentRounds) {
      if (rounds + 1 < SILENT_ROUNDS_MAX) {
        this.#silentRounds.set(node, rounds + 1);
      } else {
        this.#silentRounds.delete(node);
        this.#forget(node);
      }
    }
  }

  #forget(node: NodeId): void {
    for (const [shard, claim] of this.#heard) if (claim.node === node) this.#drop(shard);
  }

  #drop(shard: ShardId): void {
    this.#heard.delete(shard);
    this.#heardLists.clear();
    this.#tell(shard);
  }

  #tell(shard: ShardId): void {
    for (const listener of this.#listeners) listener(shard);
  }
}
