/**
 * Notices that this node's disk is stuck while the disks of other nodes work. A leader with a stuck
 * disk still sends heartbeats but commits nothing.
 */
import type { Clock, NodeId } from './ports.ts';

/** A flush that takes longer is a stall. */
const STALL_MILLISECONDS = 500;
/**
 * It is a stall only if another node's last flush was this many times faster. Otherwise the nodes
 * may share the same slow disk.
 */
const FASTER_FACTOR = 4;

/** Flush times of this node, and those that the other nodes report with each frame. */
export class DiskStall {
  readonly #clock: Clock;
  readonly #reports = new Map<NodeId, { readonly flushMilliseconds: number; readonly at: number }>();
  /** Start times of writes that are not durable yet, oldest first. */
  #started: number[] = [];
  #head = 0;
  #lastMilliseconds = 0;
  #resumedAt = Number.NEGATIVE_INFINITY;
  #isStalled = false;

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
    this.#lastMilliseconds = this.#clock.now() - started;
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

  /** True from a {@link review} that finds a stall, until one finds that the disk works again. */
  get isStalled(): boolean {
    return this.#isStalled;
  }

  review(): void {
    if (this.#clock.now() - this.#waitsSince() < STALL_MILLISECONDS) this.#isStalled = false;
    else this.#isStalled ||= [...this.#reports.keys()].some((node) => this.isFaster(node));
  }

  /** True if the node's disk worked well when this node had already waited for a while. */
  isFaster(node: NodeId): boolean {
    const report = this.#reports.get(node);
    if (report === undefined) return false;
    const waited = report.at - this.#waitsSince();
    return waited >= STALL_MILLISECONDS / 2 && report.flushMilliseconds * FASTER_FACTOR <= waited;
  }

  #waitsSince(): number {
    return Math.max(this.#started[this.#head] ?? this.#clock.now(), this.#resumedAt);
  }

  #underWay(): number {
    const oldest = this.#started[this.#head];
    return oldest === undefined ? 0 : this.#clock.now() - oldest;
  }
}
