/** Watches all replicas of one shard and stops the simulation at the first broken guarantee. */
import type { NodeId, RecoveredShard, ShardId, ShardWrite } from '@seriatim/multiraft';
import {
  type Configuration,
  decodeConfiguration,
  type Entry,
  type Index,
  type ReplicaId,
  type Term,
} from '@seriatim/raft';
import { ReplicaMirror } from './replica-mirror.ts';
import { entryChecksum, entryDigest, writeIdOf } from './toy-state-machine.ts';
import { Violation } from './violation.ts';

interface KnownEntry {
  readonly digest: number;
  readonly previousTerm: number | undefined;
}

interface KnownConfiguration {
  readonly index: number;
  readonly configuration: Configuration;
}

/** Keys (index, term) as one number. */
const TERMS_MAX = 2 ** 20;

/**
 * All checks are made where something changes, so that they cost little: at writes, applies,
 * elections and restarts.
 */
export class ShardObserver {
  readonly shard: ShardId;
  readonly mirrors: Map<ReplicaId, ReplicaMirror> = new Map();
  /** Image transfers that continued behind the records of an earlier one. */
  resumedTransfers = 0;
  readonly #leaders = new Map<number, ReplicaId>();
  readonly #entries = new Map<number, KnownEntry>();
  /** By index, from the first apply anywhere: term, checksum and hash of the state. */
  readonly #terms: number[] = [];
  readonly #checksums: number[] = [];
  readonly #hashes: number[] = [];
  /**
   * By index: the highest term that had a leader at the first apply. No later term committed it.
   */
  readonly #committedBy: number[] = [];
  #highestLedTerm = 0;
  /** All that ever stood in some log. */
  readonly #configurations: KnownConfiguration[] = [];
  #committedConfiguration: KnownConfiguration;
  /** Writes whose callers were told "certainly never applied". */
  readonly #overwritten = new Set<number>();
  readonly #appliedWrites = new Set<number>();
  /** Highest index whose writer was told "applied". */
  acknowledgedIndex = 0;
  acknowledged = 0;
  /** Entries from here on may be removed by no replica. */
  keptFrom = 1;

  readonly #onViolation: (error: Error) => void;

  /**
   * `onViolation` is told before the violation is thrown into production code, which may catch it.
   */
  constructor(shard: ShardId, initial: Configuration, onViolation: (error: Error) => void) {
    this.shard = shard;
    this.#onViolation = onViolation;
    this.#committedConfiguration = { index: 0, configuration: initial };
  }

  /** Last index that was applied anywhere. */
  get committedLast(): number {
    return Math.max(0, this.#terms.length - 1);
  }

  mirror(replica: ReplicaId): ReplicaMirror {
    let mirror = this.mirrors.get(replica);
    if (mirror === undefined) {
      mirror = new ReplicaMirror(replica);
      this.mirrors.set(replica, mirror);
    }
    return mirror;
  }

  /** `isSpoiled`: images on that disk may be damaged; segments and journal stand for them. */
  opened(replica: ReplicaId, found: RecoveredShard | null, isSpoiled: boolean): void {
    this.#watch(() => {
      const mirror = this.mirror(replica);
      if (isSpoiled) mirror.image = Math.min(mirror.image, found?.image?.index ?? 0);
      const image = found?.image;
      if (image && image.term !== this.#terms[image.index]) {
        this.#fail(
          'images are committed',
          `replica ${replica} has image ${image.index} of term ${image.term}`,
        );
      }
      mirror.restarted(found);
      for (const entry of found?.entries ?? []) this.#know(replica, entry, undefined);
    });
  }

  wrote(write: ShardWrite): void {
    this.#watch(() => {
      const mirror = this.mirror(write.replica);
      mirror.wrote(write);
      for (const entry of write.entries) {
        this.#know(write.replica, entry, mirror.written.term(entry.index - 1));
      }
    });
  }

  becameDurable(write: ShardWrite): void {
    this.mirror(write.replica).becameDurable(write);
  }

  /** A replica leads: nobody else in this term, and with every committed entry (paper 5.2, 5.4). */
  leads(replica: ReplicaId, term: Term): void {
    this.#watch(() => {
      const known = this.#leaders.get(term);
      if (known === replica) return;
      if (known !== undefined) {
        this.#fail('election safety', `replicas ${known} and ${replica} lead in term ${term}`);
      }
      this.#leaders.set(term, replica);
      this.#highestLedTerm = Math.max(this.#highestLedTerm, term);
      const { written, image } = this.mirror(replica);
      // Late votes can elect a leader whose term is over. It need not have what later terms
      // committed.
      const last = this.#committedBy.findLastIndex((committer) => committer <= term);
      if (last > Math.max(image, written.base) && written.term(last) !== this.#terms[last]) {
        this.#fail(
          'leader completeness',
          `replica ${replica} leads term ${term} without committed entry ${last} of term ${this.#terms[last]}`,
        );
      }
    });
  }

  /** A state machine applied an entry and is in this state now. */
  applied(replica: ReplicaId, entry: Entry, checksum: number, hash: number): void {
    this.#watch(() => {
      const { index, term } = entry;
      const mirror = this.mirror(replica);
      if (!mirror.holds(index, term)) {
        this.#fail('applied is durable', `replica ${replica} applied ${index} before it was on its disk`);
      }
      const knownTerm = this.#terms[index];
      if (knownTerm === undefined) {
        this.#firstApplied(replica, entry, checksum, hash);
      } else if (knownTerm !== term || this.#checksums[index] !== checksum) {
        this.#fail(
          'state machine safety',
          `replica ${replica} applied ${index} of term ${term}, another one of term ${knownTerm}`,
        );
      } else if (this.#hashes[index] !== hash) {
        this.#fail('equal states', `replica ${replica} differs at applied index ${index}`);
      }
    });
  }

  /** A replica was told that nobody needs entries below `first`. */
  mayRemoveBefore(first: Index): void {
    this.keptFrom = Math.max(this.keptFrom, first);
  }

  /** A node's store gave these for committed entries from `from` on. */
  readBack(node: NodeId, from: Index, entries: readonly Entry[]): void {
    this.#watch(() => {
      for (const [i, entry] of entries.entries()) {
        const { index, term } = entry;
        if (index === from + i && (index > this.committedLast || this.#isCommitted(entry))) continue;
        const told = `node ${node} gave entry ${index} of term ${term} for ${from + i}`;
        this.#fail('reads give what was committed', told);
      }
    });
  }

  #isCommitted(entry: Entry): boolean {
    return this.#terms[entry.index] === entry.term && this.#checksums[entry.index] === entryChecksum(entry);
  }

  /** The writer of `id` was told that it is applied at `index`. */
  acknowledgedWrite(id: number, index: Index): void {
    this.#watch(() => {
      if (!this.#appliedWrites.has(id)) {
        this.#fail('acknowledged is applied', `write ${id} at ${index}`);
      }
      this.acknowledged += 1;
      this.acknowledgedIndex = Math.max(this.acknowledgedIndex, index);
    });
  }

  /** The writer of `id` was told that it never was and never will be applied. */
  overwrittenWrite(id: number): void {
    this.#watch(() => {
      this.#overwritten.add(id);
      if (this.#appliedWrites.has(id)) this.#fail('overwritten is never applied', `write ${id}`);
    });
  }

  #firstApplied(replica: ReplicaId, entry: Entry, checksum: number, hash: number): void {
    const { index, term } = entry;
    if (index !== this.#terms.length && index !== 1) {
      this.#fail('commit is dense', `replica ${replica} applied ${index} after ${this.committedLast}`);
    }
    this.#terms[index] = term;
    this.#checksums[index] = checksum;
    this.#hashes[index] = hash;
    this.#committedBy[index] = Math.max(this.#highestLedTerm, term);
    if (entry.type === 'command') {
      const id = writeIdOf(entry.data);
      if (this.#appliedWrites.has(id)) this.#fail('applied once', `write ${id}`);
      this.#appliedWrites.add(id);
      if (this.#overwritten.has(id)) this.#fail('overwritten is never applied', `write ${id}`);
    }
    this.#checkQuorum(index, term);
    if (entry.type === 'configuration') {
      this.#committedConfiguration = { index, configuration: decodeConfiguration(entry.data) };
    }
  }

  /**
   * A committed entry lies on the disks of a quorum: of the configuration in effect at its index,
   * or of a later one that its leader may have had in its log already.
   */
  #checkQuorum(index: Index, term: Term): void {
    const current = this.#committedConfiguration;
    const candidates = [current, ...this.#configurations.filter((known) => known.index > current.index)];
    const holds = (replica: ReplicaId): boolean => this.mirrors.get(replica)?.holds(index, term) === true;
    for (const { configuration } of candidates) {
      if (hasMajority(configuration.voters, holds) && hasMajority(configuration.outgoing, holds)) return;
    }
    const voters = candidates
      .map(({ configuration: { voters, outgoing } }) => `${voters}/${outgoing}`)
      .join(' or ');
    const holders = [...this.mirrors.keys()].filter(holds);
    this.#fail(
      'committed is on a durable quorum',
      `entry ${index} of term ${term} is on the disks of ${holders}, voters are ${voters}`,
    );
  }

  /** The same index and term mean the same entry and the same log before it (paper 5.3). */
  #know(replica: ReplicaId, entry: Entry, previousTerm: number | undefined): void {
    const key = entry.index * TERMS_MAX + entry.term;
    const digest = entryDigest(entry);
    const known = this.#entries.get(key);
    if (known === undefined) {
      this.#entries.set(key, { digest, previousTerm });
      if (entry.type === 'configuration') {
        this.#configurations.push({ index: entry.index, configuration: decodeConfiguration(entry.data) });
      }
      return;
    }
    const otherPrevious =
      previousTerm !== undefined && known.previousTerm !== undefined && known.previousTerm !== previousTerm;
    if (known.digest !== digest || otherPrevious) {
      this.#fail(
        'log matching',
        `replica ${replica} has another entry ${entry.index} of term ${entry.term}, or another one before it`,
      );
    }
  }

  #watch(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#onViolation(error instanceof Error ? error : new Error(String(error)));
      throw error;
    }
  }

  #fail(invariant: string, detail: string): never {
    throw new Violation(invariant, `shard ${this.shard}: ${detail}`);
  }
}

function hasMajority(voters: readonly ReplicaId[], holds: (replica: ReplicaId) => boolean): boolean {
  return voters.length === 0 || voters.filter(holds).length * 2 > voters.length;
}
