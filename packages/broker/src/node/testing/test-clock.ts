import type { ClockHealth } from '../../contracts/node-time.ts';
import { RealClock } from '../../runtime/real-clock.ts';
import { NodeClock, type NodeClockOptions } from '../clock/node-clock.ts';

/**
 * The machine's clock of a test node. Only its wall time jumps. Monotonic time and timers stay
 * real, so a jump ends no lease, heartbeat, task timeout or deadline. The wall time never goes
 * back.
 */
export class TestClock extends RealClock {
  /** The wall time at which the monotonic clock was 0, without any jump. */
  readonly #realOrigin = Date.now() - this.now();
  readonly #onJump: (aheadMilliseconds: number) => void;
  /** How far the wall time is ahead of the real time while it runs. Never negative. */
  #ahead: number;
  /** The wall time while it stands still. Null: it runs. */
  #stoppedAt: number | null = null;

  /** `onJump` is told before each jump how far the clock will be ahead of the real time. */
  constructor(aheadMilliseconds: number, onJump: (aheadMilliseconds: number) => void) {
    super();
    this.#ahead = aheadMilliseconds;
    this.#onJump = onJump;
  }

  override wallTime(): number {
    return this.#stoppedAt ?? this.#realTime() + this.#ahead;
  }

  /** Sets the wall time forward, and keeps it there until {@link resume}. */
  stopAt(time: number): void {
    const next = Math.max(time, this.wallTime());
    this.#onJump(this.#aheadAt(next));
    this.#stoppedAt = next;
  }

  /** Lets the wall time run again. If the real time has passed it, it goes on from there. */
  resume(): void {
    this.#ahead = this.#aheadAt(this.wallTime());
    this.#stoppedAt = null;
  }

  #aheadAt(time: number): number {
    return Math.max(0, time - this.#realTime());
  }

  #realTime(): number {
    return Math.floor(this.#realOrigin + this.now());
  }
}

/** The time of a test node. It follows the {@link TestClock} at once, and to the millisecond. */
export class TestNodeClock extends NodeClock {
  /** See NodeTime.isTestClock. */
  readonly isTestClock = true;
  readonly #machine: NodeClockOptions['clock'];

  constructor(options: NodeClockOptions) {
    super({ ...options, isTrusted: true });
    this.#machine = options.clock;
  }

  override wallTime(): number {
    return this.#machine.wallTime();
  }

  override ago(milliseconds: number): number {
    return Math.max(0, this.wallTime() - milliseconds);
  }

  override majorityTime(): number {
    return this.wallTime();
  }

  /** A test's jump is no fault of the clock. */
  override health(): ClockHealth {
    return { offset: 0, isDisputed: false, spread: 0, jump: 0 };
  }
}
