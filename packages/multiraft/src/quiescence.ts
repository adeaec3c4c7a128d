/**
 * Lets idle shards cost nothing. When a leader and its followers hold the same log, all of it
 * applied, they agree that the shard is quiescent: its replicas are no longer ticked, and one
 * heartbeat per pair of nodes stands for those of all quiescent shards.
 *
 * What elections and reads rely on stays as it is. A heartbeat of the leader's node defers the
 * elections of its quiescent followers, and an answer of a follower's node confirms its quiescent
 * leaders. Whatever reaches a replica ends its agreement. The replica then makes up the ticks since
 * its node last heard the others, as if the shard's own heartbeats had stopped then.
 */

import { PartsWriter } from '@seriatim/bytes';
import { quorumValue } from '@seriatim/raft';
import {
  encodeHeartbeat,
  type HeartbeatStamp,
  NO_STAMP,
  type NodeHeartbeat,
  type QuiesceAgreed,
  type QuiescenceNotice,
  type QuiesceRequest,
} from './heartbeat-codec.ts';
import type { NodeId, PeerTransport, ShardId } from './ports.ts';
import type { ShardRunner } from './shard-runner.ts';

/** What a replica agreed with the nodes of the other members. */
export interface Agreement {
  /** Number of the leader's request; 0 on a follower. */
  readonly request: number;
  /** Nodes that were asked, and whether they agreed. */
  readonly partners: Map<NodeId, boolean>;
  /** Nodes that were silent: the shard is quiescent without them until they are heard again. */
  readonly silent: readonly NodeId[];
  /** Tick at which the replica became quiescent; null: some partner has not agreed yet. */
  since: number | null;
}

/** Another node. Ticks are those of this node. */
interface Peer {
  readonly node: NodeId;
  /** Names the newest frame that came from there. */
  heard: HeartbeatStamp;
  /** Tick at which it came. */
  heardAt: number;
  /**
   * Tick at which this node sent the newest frame that the other one answered. {@link NEVER}: none
   * was answered since a pause of this process.
   */
  answeredAt: number;
  /** Number of the last frame sent there. */
  sequence: number;
  /** Number of the last frame sent there before a pause: its answer may be old. */
  sequenceBeforePause: number;
  /** Replicas that rely on this node. */
  readonly relying: Set<ShardRunner>;
  /** Replicas that are quiescent without this node. */
  readonly without: Set<ShardRunner>;
  /** Agreements that ended here, with the number of the first frame that says so. */
  readonly ended: Map<ShardId, number>;
  /** Requests and answers for the next frame. What is lost is asked for again. */
  notices: QuiescenceNotice[];
}

const NEVER = -1;

/** What quiescence needs of the host; times in ticks. */
export interface QuiescenceOptions {
  readonly transport: PeerTransport;
  readonly random: () => number;
  readonly heartbeatTicks: number;
  /** A shard becomes quiescent after this many idle ticks. */
  readonly idleTicks: number;
  /** A node is no longer relied on after this many silent ticks. */
  readonly silenceTicks: number;
  readonly find: (shard: ShardId) => ShardRunner | undefined;
  /** A node has answered the heartbeat that this node sent at the tick `sentAt`. */
  readonly onAnswer: (node: NodeId, sentAt: number) => void;
}

/** Knows which replicas need ticks, and sends the common heartbeats of the quiescent ones. */
export class Quiescence {
  /** Replicas that are not quiescent. */
  readonly ticking: Set<ShardRunner> = new Set();
  readonly #options: QuiescenceOptions;
  readonly #process: number;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #writer = new PartsWriter();
  #now = 0;
  #lastRequest = 0;
  #pausedAt = 0;

  constructor(options: QuiescenceOptions) {
    this.#options = options;
    this.#process = 1 + Math.floor(options.random() * (Number.MAX_SAFE_INTEGER - 1));
  }

  /** `count` ticks passed. */
  tick(count: number): void {
    this.#now += count;
  }

  /** Once per heartbeat, after the shards' own heartbeats have left. */
  beat(): void {
    for (const peer of this.#peers.values()) {
      if (this.#now - peer.heardAt < this.#options.silenceTicks) continue;
      for (const runner of [...peer.relying]) this.touched(runner);
    }
    for (const runner of [...this.ticking]) {
      const idle = this.#now - runner.touchedAt >= this.#options.idleTicks;
      if (idle && runner.soft.role === 'leader' && runner.isIdle()) this.#ask(runner);
    }
    for (const peer of this.#peers.values()) {
      if (peer.relying.size + peer.without.size + peer.ended.size > 0) this.#send(peer, true);
    }
  }

  /** Sends a heartbeat only to get its answer. */
  probe(node: NodeId): void {
    this.#send(this.#peer(node), true);
  }

  /** Something reached or changed the replica: it gets ticks again, and its partners are told. */
  touched(runner: ShardRunner): void {
    runner.touchedAt = this.#now;
    const { agreement } = runner;
    if (agreement === null) return;
    const heardAt = this.#heardAt(runner, agreement);
    runner.agreement = null;
    for (const node of agreement.partners.keys()) {
      const peer = this.#peer(node);
      peer.relying.delete(runner);
      peer.ended.set(runner.id, peer.sequence + 1);
    }
    for (const node of agreement.silent) this.#peer(node).without.delete(runner);
    if (agreement.since === null || runner.closed) return;
    this.ticking.add(runner);
    if (heardAt === NEVER) runner.paused();
    const missed = this.#now - Math.max(agreement.since, heardAt === NEVER ? this.#pausedAt : heardAt);
    // Extra ticks let a leader send its heartbeats together with this node's other leaders.
    const { heartbeatTicks } = this.#options;
    const late = agreement.request === 0 ? 0 : (this.#now - agreement.since - missed) % heartbeatTicks;
    runner.makeUp(missed + late);
  }

  /**
   * The process was paused. Quiescent replicas stay quiescent. Their leaders count as confirmed
   * only after a quorum has answered again, and their followers wait for a full election timeout
   * again.
   */
  paused(): void {
    this.#pausedAt = this.#now;
    for (const peer of this.#peers.values()) {
      peer.heardAt = this.#now;
      peer.answeredAt = NEVER;
      peer.sequenceBeforePause = peer.sequence;
    }
  }

  /** The replica was closed. */
  forget(runner: ShardRunner): void {
    this.touched(runner);
    this.ticking.delete(runner);
  }

  /**
   * Ticks since a quorum last confirmed a quiescent leader. Infinity: not since a pause of this
   * process.
   */
  unconfirmedTicks(runner: ShardRunner): number {
    const { agreement } = runner;
    if (agreement === null || agreement.since === null) return 0;
    const heardAt = this.#heardAt(runner, agreement);
    return heardAt === NEVER ? Number.POSITIVE_INFINITY : this.#now - Math.max(agreement.since, heardAt);
  }

  /**
   * Tick at which the replica's partners were last heard. A follower needs its leader, and a leader
   * needs a quorum.
   */
  #heardAt(runner: ShardRunner, agreement: Agreement): number {
    const [first] = agreement.partners.keys();
    if (agreement.request === 0 && first !== undefined) return this.#peer(first).heardAt;
    return quorumValue(runner.status().configuration, (replica) => {
      if (replica === runner.replica) return this.#now;
      const node = runner.spec.locate(replica);
      return node !== undefined && agreement.partners.has(node) ? this.#peer(node).answeredAt : NEVER;
    });
  }

  /** Handles a heartbeat from another node. */
  receive(from: NodeId, { sent, heard, notices, wantsAnswer }: NodeHeartbeat): void {
    const peer = this.#peer(from);
    if (sent.process !== peer.heard.process) {
      // The node was restarted: its new process knows no earlier agreement.
      if (peer.heard !== NO_STAMP) for (const runner of [...peer.relying]) this.touched(runner);
    } else if (sent.sequence <= peer.heard.sequence) return;
    // End these agreements first, so that this frame does not confirm them.
    for (const { type, shard } of notices) if (type === 'end') this.#end(shard);
    peer.heard = sent;
    peer.heardAt = this.#now;
    if (heard.process === this.#process) {
      if (heard.sequence > peer.sequenceBeforePause) peer.answeredAt = Math.max(peer.answeredAt, heard.tick);
      for (const [shard, sequence] of peer.ended) if (sequence <= heard.sequence) peer.ended.delete(shard);
    }
    for (const runner of [...peer.without]) this.touched(runner);
    for (const notice of notices) this.#handle(peer, notice);
    if (wantsAnswer) this.#send(peer, false);
    if (heard.process === this.#process) this.#options.onAnswer(from, heard.tick);
  }

  #handle(peer: Peer, notice: QuiescenceNotice): void {
    const runner = this.#options.find(notice.shard);
    if (runner === undefined) return;
    switch (notice.type) {
      case 'ask':
        this.#asked(peer, runner, notice);
        return;
      case 'agree':
        this.#agreed(peer, runner, notice);
        return;
      case 'end':
        this.#end(notice.shard);
        return;
    }
  }

  #end(shard: ShardId): void {
    const runner = this.#options.find(shard);
    if (runner !== undefined && runner.agreement !== null) this.touched(runner);
  }

  /** The leader's side: lets the shard become quiescent when all members that are heard agree. */
  #ask(runner: ShardRunner): void {
    this.touched(runner);
    const { term, last, progress } = runner.status();
    const nodes = progress.map(({ replica }) => runner.spec.locate(replica));
    // Not while two replicas of the shard are on one node (one replaces the other), nor while a
    // node is unknown.
    if (nodes.includes(undefined) || new Set(nodes).size < nodes.length) return;
    const request = ++this.#lastRequest;
    const partners = new Map<NodeId, boolean>();
    const silent: NodeId[] = [];
    for (const { replica, active } of progress) {
      const peer = this.#peer(runner.spec.locate(replica) as NodeId);
      if (active) {
        partners.set(peer.node, false);
        this.#rely(runner, peer);
        const from = runner.replica;
        peer.notices.push({ type: 'ask', shard: runner.id, request, from, to: replica, term, last });
      } else {
        silent.push(peer.node);
        peer.without.add(runner);
      }
    }
    runner.agreement = { request, partners, silent, since: null };
    this.#review(runner, runner.agreement);
  }

  /** The follower's side. Without an answer the leader goes on and asks again later. */
  #asked(peer: Peer, runner: ShardRunner, request: QuiesceRequest): void {
    if (!canAgree(runner, request)) return;
    this.touched(runner);
    runner.agreement = { request: 0, partners: new Map([[peer.node, true]]), silent: [], since: this.#now };
    this.#rely(runner, peer);
    this.ticking.delete(runner);
    peer.notices.push({ type: 'agree', shard: runner.id, request: request.request });
  }

  #agreed(peer: Peer, runner: ShardRunner, { request }: QuiesceAgreed): void {
    const { agreement } = runner;
    if (agreement === null || agreement.request !== request) return;
    agreement.partners.set(peer.node, true);
    this.#review(runner, agreement);
  }

  #review(runner: ShardRunner, agreement: Agreement): void {
    for (const agreed of agreement.partners.values()) if (!agreed) return;
    agreement.since = this.#now;
    this.ticking.delete(runner);
  }

  #rely(runner: ShardRunner, peer: Peer): void {
    // Until now nothing relied on this node, so its silence counts only from here.
    if (peer.relying.size === 0) peer.heardAt = this.#now;
    peer.relying.add(runner);
    peer.ended.delete(runner.id);
  }

  #send(peer: Peer, wantsAnswer: boolean): void {
    const { notices } = peer;
    peer.notices = [];
    peer.sequence += 1;
    for (const shard of peer.ended.keys()) notices.push({ type: 'end', shard });
    const sent = { process: this.#process, sequence: peer.sequence, tick: this.#now };
    const frame = encodeHeartbeat(this.#writer, { sent, heard: peer.heard, wantsAnswer, notices });
    this.#options.transport.send(peer.node, 'control', frame);
  }

  #peer(node: NodeId): Peer {
    let peer = this.#peers.get(node);
    if (peer === undefined) {
      peer = {
        node,
        heard: NO_STAMP,
        heardAt: this.#now,
        answeredAt: 0,
        sequence: 0,
        sequenceBeforePause: 0,
        relying: new Set(),
        without: new Set(),
        ended: new Map(),
        notices: [],
      };
      this.#peers.set(node, peer);
    }
    return peer;
  }
}

/** True when a replica is idle and has all that the leader's request names. */
function canAgree(runner: ShardRunner, { from, to, term, last }: QuiesceRequest): boolean {
  const { soft, replica, appliedMeta } = runner;
  const follows = soft.leader === from && soft.term === term && replica === to;
  return follows && appliedMeta.index === last && runner.isIdle();
}
