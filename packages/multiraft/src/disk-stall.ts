/**
 * Notices that this node's disk is stuck while the disks of other nodes work. A leader with a stuck
 * disk still sends heartbeats but commits nothing.
 */
import type { Clock, NodeId } from './ports.ts';

/** A disk is slow if a write has taken this long. */
const SLOW_MILLISECONDS = 500;
/** A slow disk is stalled if it has finished no write for this long. */
const STALL_MILLISECONDS = 1_000;
/**
 * A disk is slow only if another node's last flush was this many times faster. Otherwise the nodes
 * may share the same slow disk.
 */
const FASTER_FACTOR = 4;

/** A node with a slow disk leads nothing. With a stalled one, it can't follow in time either. */
export type DiskHealth = 'well' | 'slow' | 'stalled';

/** Flush times of this node, and those that the other nodes report with each frame. */
export class DiskStall {
  readonly #clock: Clock;
  readonly #reports = new Map<NodeId, { readonly flushMilliseconds: number; readonly at: number }>();
  /** Start times of writes that are not durable yet, oldest first. */
  #started: number[] = [];
  #head = 0;
  #lastMilliseconds = 0;
  #resumedAt = Number.NEGATIVE_INFINITY;
  #endedAt = Number.NEGATIVE_INFINITY;
  #health: DiskHealth = 'well';

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  writeStarted(): void {
    this.#started.push(this.#clock.now());
  }

  /** Writes become durable in the order they were started. */
  writeEnded(): void {
    const started = this.#started[this.#head];
    if (started === undefined) return;
    this.#head += 1;
    this.#endedAt = this.#clock.now();
    this.#lastMilliseconds = this.#endedAt - started;
    if (this.#head === this.#started.length) {
      this.#started = [];
      this.#head = 0;
    } else if (this.#head > 1_024) {
      this.#started.splice(0, this.#head);
      this.#head = 0;
    }
  }

  /**
   * The flush time that this node reports in its frames, in whole milliseconds. It is the time of
   * the last flush, or of the running one if that already took longer.
   */
  flushMilliseconds(): number {
    return Math.ceil(Math.max(this.#lastMilliseconds, this.#underWay()));
  }

  heard(node: NodeId, flushMilliseconds: number): void {
    this.#reports.set(node, { flushMilliseconds, at: this.#clock.now() });
  }

  /** The process was paused, so the age of a write says nothing about the disk. */
  paused(): void {
    this.#resumedAt = this.#clock.now();
  }

  /** As the last {@link review} has found it. */
  get health(): DiskHealth {
    return this.#health;
  }

  review(): void {
    const now = this.#clock.now();
    const since = this.#waitsSince();
    const isSlow =
      now - since >= SLOW_MILLISECONDS && [...this.#reports.keys()].some((node) => this.isFaster(node));
    if (!isSlow) this.#health = 'well';
    else this.#health = now - Math.max(since, this.#endedAt) >= STALL_MILLISECONDS ? 'stalled' : 'slow';
  }

  /** True if the node's disk worked well when this node had already waited for a while. */
  isFaster(node: NodeId): boolean {
    const report = this.#reports.get(node);
    if (report === undefined) return false;
    const waited = report.at - this.#waitsSince();
    return waited >= SLOW_MILLISECONDS / 2 && report.flushMilliseconds * FASTER_FACTOR <= waited;
  }

  #waitsSince(): number {
    return Math.max(this.#started[this.#head] ?? this.#clock.now(), this.#resumedAt);
  }

  #underWay(): number {
    const oldest = this.#started[this.#head];
    return oldest === undefined ? 0 : this.#clock.now() - oldest;
  }
}
