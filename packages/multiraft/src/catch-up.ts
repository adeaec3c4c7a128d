import type { EntriesWanted, Index, Raft, ReplicaId } from '@seriatim/raft';
import type { ShardId } from './ports.ts';
import type { RunnerHost } from './runner-host.ts';
import type { Copied } from './types.ts';

/** About what an entry takes on the wire beside its data. */
const ENTRY_HEAD_BYTES = 8;

/**
 * Serves the members of one shard that are far behind: they need entries that left the leader's
 * memory. Reads for a learner wait for the node's throttle.
 */
export class CatchUp {
  readonly #host: RunnerHost;
  readonly #shard: ShardId;
  readonly #core: Raft;
  readonly #guard: (run: () => void) => void;
  /** Index of the last record that each member stored while it received an image. */
  readonly #stored = new Map<ReplicaId, Index>();
  #wanted: EntriesWanted | null = null;
  #leaveThrottle: (() => void) | null = null;

  /** `guard` runs work on the core between two turns, and closes the replica if it throws. */
  constructor(host: RunnerHost, shard: ShardId, core: Raft, guard: (run: () => void) => void) {
    this.#host = host;
    this.#shard = shard;
    this.#core = core;
    this.#guard = guard;
  }

  /** Answers the core's request later. It replaces an earlier request. */
  request(wanted: EntriesWanted): void {
    this.cancel();
    this.#wanted = wanted;
    if (wanted.learner === undefined) this.#read(wanted);
    else this.#leaveThrottle = this.#host.throttle.take(wanted.bytesMax, () => this.#read(wanted));
  }

  /** Leaves the open request unanswered. */
  cancel(): void {
    this.#wanted = null;
    this.#leaveThrottle?.();
  }

  /** A member that receives an image has stored its records up to `index`. */
  noteStored(replica: ReplicaId, index: Index): void {
    this.#stored.set(replica, index);
  }

  /** See {@link Shard.copied}. */
  copied(replica: ReplicaId): Copied | undefined {
    const { first, commit, progress } = this.#core.status();
    const member = progress.find((one) => one.replica === replica);
    if (member === undefined) return undefined;
    const reached = Math.min(commit, Math.max(member.match, this.#stored.get(replica) ?? 0));
    return { done: Math.max(0, reached - first + 1), total: commit - first + 1 };
  }

  #read(wanted: EntriesWanted): void {
    const { from, bytesMax, learner } = wanted;
    this.#host.store.read(this.#shard, from, bytesMax).then(
      (result) => {
        const isOpen = this.#wanted === wanted;
        const sent = isOpen && result.type === 'entries' ? result.entries : [];
        const bytes = sent.reduce((sum, { data }) => sum + data.length + ENTRY_HEAD_BYTES, 0);
        if (learner !== undefined) this.#host.throttle.refund(bytesMax - bytes);
        if (!isOpen) return;
        this.#guard(() => {
          if (result.type === 'entries') this.#core.entriesRead(from, result.previousTerm, result.entries);
          else this.#core.entriesCompacted(result.first);
        });
      },
      (error: unknown) =>
        this.#guard(() => {
          throw error;
        }),
    );
  }
}
