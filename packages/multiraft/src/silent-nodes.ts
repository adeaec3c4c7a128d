/**
 * Notices nodes that answer no heartbeat. An answer needs both directions of a link, so this finds
 * a node that is frozen, deaf or mute, long before its connections close.
 */
import type { NodeId } from './ports.ts';
import type { WatchedPeers } from './types.ts';

/** A node whose newest answer is this many heartbeats old is asked again. */
const ASK_HEARTBEATS = 2;

export interface SilentNodesOptions {
  readonly peers: WatchedPeers | undefined;
  readonly heartbeatTicks: number;
  readonly electionTimeoutTicks: number;
  /** Sends a heartbeat that wants an answer. */
  readonly ask: (node: NodeId) => void;
}

interface Contact {
  /** Tick at which this node sent the newest heartbeat that the other one answered. */
  answeredAt: number;
  /**
   * False until the first answer over the current link. The earliest release knows no such
   * heartbeats, so only the state of the link counts until then.
   */
  hasAnswered: boolean;
}

/** Counts in ticks, so a pause of this process makes no other node silent. */
export class SilentNodes {
  readonly #options: SilentNodesOptions;
  #contacts = new Map<NodeId, Contact>();
  #nodes: ReadonlySet<NodeId> = new Set();
  #now = 0;

  constructor(options: SilentNodesOptions) {
    this.#options = options;
  }

  /**
   * The nodes that have answered nothing for an election timeout and two heartbeats. A change gives
   * a new set.
   */
  get nodes(): ReadonlySet<NodeId> {
    return this.#nodes;
  }

  /** True if no other node answers. The fault is then probably at this node. */
  get areAll(): boolean {
    return this.#nodes.size === this.#contacts.size;
  }

  /** Ticks since the node was last known to answer. */
  unansweredTicks(node: NodeId): number {
    return this.#now - (this.#contacts.get(node)?.answeredAt ?? this.#now);
  }

  /** Call it once per heartbeat, with the current tick. */
  beat(now: number): void {
    const { ask, heartbeatTicks, peers } = this.#options;
    if (peers === undefined) return;
    this.#now = now;
    const known = this.#contacts;
    this.#contacts = new Map();
    for (const node of peers.all()) {
      const contact = known.get(node) ?? { answeredAt: now, hasAnswered: false };
      this.#contacts.set(node, contact);
      if (!contact.hasAnswered && peers.isUp(node)) contact.answeredAt = now;
      if (!contact.hasAnswered || now - contact.answeredAt >= ASK_HEARTBEATS * heartbeatTicks) ask(node);
    }
    this.#review();
  }

  /** The node has answered the heartbeat that was sent at the tick `sentAt`. */
  answered(node: NodeId, sentAt: number): void {
    const contact = this.#contacts.get(node);
    if (contact === undefined) return;
    contact.answeredAt = Math.max(contact.answeredAt, sentAt);
    contact.hasAnswered = true;
    if (this.#nodes.has(node)) this.#review();
  }

  /**
   * The links to the node are up again. That is no answer by itself: a firewall can let this node
   * dial, and still block all that the other one sends.
   */
  connected(node: NodeId): void {
    const contact = this.#contacts.get(node);
    if (contact === undefined) return;
    contact.hasAnswered = false;
    if (this.#options.peers?.isUp(node) === true) contact.answeredAt = this.#now;
    this.#review();
  }

  #review(): void {
    const { electionTimeoutTicks, heartbeatTicks } = this.#options;
    const limit = electionTimeoutTicks + ASK_HEARTBEATS * heartbeatTicks;
    const silent = [...this.#contacts.keys()].filter((node) => this.unansweredTicks(node) >= limit);
    const isSame = silent.length === this.#nodes.size && silent.every((node) => this.#nodes.has(node));
    if (!isSame) this.#nodes = new Set(silent);
  }
}
