import type { Clock, ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { askOthers, type NotFound, type ReplicaLinks } from './other-replicas.ts';
import {
  type BelowFirst,
  endOffset,
  type RecordAnswer,
  type RecordQuestion,
  type RecordsFound,
  readRecords,
} from './record-lookup.ts';
import type { Segment } from './segment.ts';
import { isSound, type RestoreResult, restoreSegment } from './segment-restoration.ts';
import type { ShardSegments } from './shard-segments.ts';

/** Pause after a failed attempt to restore a segment. It doubles each time, up to the maximum. */
const RETRY_MILLISECONDS = 500;
const RETRY_MILLISECONDS_MAX = 60_000;

/** No replica could return the records. */
export interface Unreadable {
  readonly type: 'unreadable';
  readonly reason: string;
  /**
   * True if every replica was asked and none has an undamaged copy. False if one that did not
   * answer may have it.
   */
  readonly isLost: boolean;
}

/** For metrics. */
export interface DamageStatistics {
  /** Segments found damaged or missing since the start. */
  readonly found: number;
  readonly restored: number;
  /** Segments that wait to be restored. */
  readonly waiting: number;
}

interface Damage {
  readonly shard: ShardId;
  readonly segment: Segment;
  attempts: number;
  dueAt: number;
}

/** What {@link DamagedSegments} needs. */
export interface DamagedSegmentsOptions {
  readonly clock: Clock;
  readonly find: (shard: ShardId) => ShardSegments | undefined;
  readonly onFault: (error: Error) => void;
}

/**
 * Keeps damage on this disk from readers. It answers their questions, and asks other replicas for
 * records that are damaged here. It also lists the damaged segments and restores them, one at a
 * time. If no other replica can help now, it tries again later.
 */
export class DamagedSegments {
  readonly #options: DamagedSegmentsOptions;
  readonly #damages = new Map<Segment, Damage>();
  /** Segments whose records no other replica had at the last attempt. */
  readonly #hopeless = new WeakSet<Segment>();
  #links: ReplicaLinks | null = null;
  /** Reports an event to people. */
  report: (event: string) => void = () => {};
  #found = 0;
  #restored = 0;
  #running: Promise<void> | null = null;
  #cancelTimer: (() => void) | null = null;
  #closed = false;

  constructor(options: DamagedSegmentsOptions) {
    this.#options = options;
  }

  /**
   * Connects the other replicas, so that they can be asked. `report` receives a text for people
   * about each damage and its outcome.
   */
  connect(links: ReplicaLinks, report: (event: string) => void): void {
    this.#links = links;
    this.report = report;
    for (const damage of this.#damages.values()) {
      damage.attempts = 0;
      damage.dueAt = 0;
    }
    this.#review();
  }

  statistics(): DamageStatistics {
    const shards = new Set([...this.#damages.values()].map(({ shard }) => shard));
    // A removed segment stays in the list until its next attempt. The placeholder for the rest of a
    // gap gets into the list only when the repair before it has ended.
    const waiting = [...shards]
      .flatMap((shard) => this.#options.find(shard)?.segments ?? [])
      .filter((segment) => this.#damages.has(segment) || segment.index.isMissing);
    return { found: this.#found, restored: this.#restored, waiting: waiting.length };
  }

  /** True while the shard lacks records here that another replica might still have. */
  awaitsRepair(shard: ShardId): boolean {
    return (this.#options.find(shard)?.segments ?? []).some(
      (segment) => (this.#damages.has(segment) || segment.index.isMissing) && !this.#hopeless.has(segment),
    );
  }

  /**
   * Answers from this replica, or from another one if this one is damaged. Resolves with null if
   * the shard is not here.
   */
  async read(
    shard: ShardId,
    question: RecordQuestion,
  ): Promise<RecordsFound | BelowFirst | Unreadable | null> {
    const segments = this.#options.find(shard);
    const answer = await this.readHere(shard, question);
    if (segments === undefined || answer.type === 'unknown') return null;
    if (answer.type !== 'damaged') return answer;
    const other = await askOthers(this.#links, shard, question);
    if (other === 'removed') return { type: 'below', first: -1 };
    if (typeof other !== 'string') return knownHere(other, segments);
    const { head, last } = answer.segment.index;
    const others =
      other === 'none' ? 'no other replica has them' : 'another replica that may have them does not answer';
    return {
      type: 'unreadable',
      reason: `entries ${head.first} to ${last} of shard ${shard} are damaged here, and ${others}`,
      isLost: other === 'none',
    };
  }

  /** Answers from this replica alone. */
  async readHere(
    shard: ShardId,
    question: RecordQuestion,
  ): Promise<RecordAnswer | { readonly type: 'unknown' }> {
    const segments = this.#options.find(shard);
    if (segments === undefined) return { type: 'unknown' };
    const answer = await readRecords(segments, question);
    if (answer.type === 'damaged') this.mark(shard, answer.segment);
    for (const segment of segments.toCheck) {
      segments.toCheck.delete(segment);
      this.mark(shard, segment);
    }
    return answer;
  }

  /** Reads a closed segment completely, and has it restored if it is damaged. */
  async check(shard: ShardId, segment: Segment, pace: (bytes: number) => Promise<void>): Promise<void> {
    const segments = this.#options.find(shard);
    // Replaced or removed since it was planned.
    if (!segments?.segments.includes(segment) || this.#damages.has(segment)) return;
    await segments.settled();
    if (!(await isSound(segments.options.files, segment, pace))) this.mark(shard, segment);
  }

  /** Has a segment restored: it is damaged, missing, or without its index file. */
  mark(shard: ShardId, segment: Segment): void {
    if (this.#damages.has(segment) || this.#closed) return;
    this.#damages.set(segment, { shard, segment, attempts: 0, dueAt: 0 });
    this.#review();
  }

  /** Has everything restored that a shard's segments lack. */
  markMissing(shard: ShardId, { segments }: ShardSegments): void {
    for (const segment of segments) if (segment.index.isMissing) this.mark(shard, segment);
  }

  /** Resolves when nothing is being restored any more. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelTimer?.();
    await this.#running;
  }

  #review(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    if (this.#running !== null || this.#closed || this.#links === null) return;
    const now = this.#options.clock.now();
    const [next] = [...this.#damages.values()].sort((a, b) => a.dueAt - b.dueAt);
    if (next === undefined) return;
    if (next.dueAt > now) {
      this.#cancelTimer = this.#options.clock.after(next.dueAt - now, () => this.#review());
      return;
    }
    this.#running = this.#restore(next).then(
      () => {
        this.#running = null;
        this.#review();
      },
      (error: unknown) => this.#options.onFault(error instanceof Error ? error : new Error(String(error))),
    );
  }

  async #restore(damage: Damage): Promise<void> {
    const { shard, segment } = damage;
    const segments = this.#options.find(shard);
    if (!segments?.segments.includes(segment)) {
      if (damage.attempts > 0) this.report(`${entriesOf(damage)} are no longer needed here`);
      this.#damages.delete(segment);
      return;
    }
    if (!segment.closed) segments.closeNewest();
    await segments.settled();
    const result = await restoreSegment(segments, segment, (from, bytesMax) =>
      askOthers(this.#links, shard, { type: 'index', from, bytesMax }),
    );
    this.#settle(damage, segments, result);
  }

  #settle(damage: Damage, segments: ShardSegments, result: RestoreResult): void {
    const { shard, segment } = damage;
    const entries = entriesOf(damage);
    const isDamaged = !['sound', 'indexed', 'gone', 'removed'].includes(result);
    if (isDamaged && damage.attempts === 0) this.#found++;
    if (result === 'none' || result === 'removed') this.#hopeless.add(segment);
    else this.#hopeless.delete(segment);
    switch (result) {
      case 'indexed':
        this.report(`the index file of ${entries} was missing or damaged and is built again`);
        break;
      case 'restored':
        this.#restored++;
        this.report(`${entries} were damaged or missing on disk and are repaired`);
        // Missing entries are fetched one segment at a time.
        this.markMissing(shard, segments);
        break;
      case 'sound':
        break;
      case 'gone':
      case 'removed':
        if (damage.attempts > 0) this.report(`${entries} are no longer needed here`);
        break;
      default:
        damage.attempts++;
        if (damage.attempts === 1) this.report(`${entries} are ${faultOf(segment)}: ${REASONS[result]}`);
        damage.dueAt =
          this.#options.clock.now() +
          Math.min(RETRY_MILLISECONDS * 2 ** (damage.attempts - 1), RETRY_MILLISECONDS_MAX);
        return;
    }
    this.#damages.delete(segment);
  }
}

const entriesOf = ({ shard, segment: { index } }: Damage): string =>
  `entries ${index.head.first} to ${index.last} of shard ${shard}`;

/**
 * Entries can be missing on a sound disk, for example if retention removed them during a transfer.
 */
const faultOf = ({ index }: Segment): string =>
  index.isMissing ? 'missing on this node' : 'damaged on disk';

const REASONS: Readonly<Record<Exclude<NotFound, 'removed'> | 'noSpace', string>> = {
  none: 'no other replica has them; undamaged entries can still be read',
  silent: 'the repair waits for another replica to answer',
  noSpace: 'the repair waits for free space',
};

/** Removes what is not committed here yet: another replica may be ahead. */
function knownHere(found: RecordsFound, shard: ShardSegments): RecordsFound {
  const records = found.records.filter(({ entry }) => entry.index < (shard.next as Index));
  const end = Math.max(endOffset(shard), 0);
  return { ...found, records, nextOffset: Math.min(found.nextOffset, end) };
}
