import type { Clock } from '@seriatim/multiraft';
import { type Pressure, reaches } from '../../contracts/memory.ts';
import { Listeners } from '../../runtime/listeners.ts';
import type { ProcessMemory } from './process-memory.ts';

const MIB = 1024 * 1024;
/** Each pressure begins when less than this many reserves are free. */
const RESERVES_FREE = { critical: 0.6, short: 1, tight: 1.75 } as const;
/** The gauge looks again before a process that grows this fast can reach its reserve. */
const GROWTH_BYTES_PER_MILLISECOND = 4 * MIB;
const LOOK_MILLISECONDS = { min: 20, max: 1_000 } as const;
/** Under pressure, garbage may take this part of what the last collection has left free. */
const GARBAGE_PART = 1 / 3;
const GARBAGE_BYTES_MIN = 8 * MIB;
/** Only a collection shows that memory has become free. It is repeated after these times. */
const RECHECK_MILLISECONDS = { short: 2_000, tight: 15_000 } as const;
/** Such repeats take at most this part of the time. */
const RECHECK_TIME_PART = 1 / 20;
/** A calm node checks this often whether a load has left memory behind. */
const TIDY_MILLISECONDS = 5_000;
const TIDY_BYTES_MIN = 96 * MIB;
/**
 * A collection without a load makes V8 drop the load's optimized code. So garbage below this part
 * of the budget stays during a pause of less than {@link PAUSE_MILLISECONDS_MAX}.
 */
const HARMLESS_GARBAGE_PART = 1 / 32;
const PAUSE_MILLISECONDS_MAX = 30_000;
/** The collection of a larger heap could cause an election. It waits until memory is short. */
const QUICK_HEAP_BYTES_MAX = 128 * MIB;
const IDLE_BUSY_PART_MAX = 0.1;

export interface MemoryGaugeOptions {
  readonly bytesMax: number;
  readonly clock: Pick<Clock, 'after' | 'now'>;
  readonly process: ProcessMemory;
  /** Milliseconds for which the event loop has worked since the start. */
  readonly busyMilliseconds: () => number;
}

/**
 * Measures how near the process is to its budget. V8 does not know that budget, so the gauge
 * collects garbage itself. Garbage causes no refusal.
 */
export class MemoryGauge {
  readonly bytesMax: number;
  /** What stays free for garbage, checkpoints and work that is under way. */
  readonly reserveBytes: number;
  readonly measured: Listeners = new Listeners();
  pressure: Pressure = 'calm';
  /** Under pressure, without the garbage. */
  usedBytes = 0;
  readonly #options: MemoryGaugeOptions;
  /** What the last collection has left, or less if the process has shrunk since. */
  #liveBytes: number;
  #collection = { at: 0, milliseconds: 0 };
  #tidied = { at: 0, busyMilliseconds: 0 };
  #busyAt = 0;
  #freedBytes = 0;
  #cancel: () => void = () => {};

  constructor(options: MemoryGaugeOptions) {
    this.#options = options;
    this.bytesMax = options.bytesMax;
    this.reserveBytes = Math.min(this.bytesMax / 5, 128 * MIB + this.bytesMax / 32);
    this.#liveBytes = options.process.residentBytes();
  }

  /** Looks now, and again until {@link stop}. */
  start(): void {
    const { clock, process } = this.#options;
    let resident = process.residentBytes();
    this.#liveBytes = Math.min(this.#liveBytes, resident);
    const isNear = this.#pressureAt(resident) !== 'calm';
    if (isNear ? this.#mustCollect(resident) : this.#mayTidy(resident)) resident = this.#collect(resident);
    this.usedBytes = isNear ? this.#liveBytes : resident;
    this.pressure = this.#pressureAt(this.usedBytes);
    const safe = (this.bytesMax - this.reserveBytes - resident) / GROWTH_BYTES_PER_MILLISECOND;
    const wait = Math.min(Math.max(Math.floor(safe), LOOK_MILLISECONDS.min), LOOK_MILLISECONDS.max);
    this.#cancel = clock.after(wait, () => this.start());
    this.measured.notify();
  }

  stop(): void {
    this.#cancel();
  }

  /** Call it when tables have shrunk. Their memory stays resident until a collection. */
  noteFreed(bytes: number): void {
    this.#freedBytes += bytes;
  }

  #pressureAt(bytes: number): Pressure {
    const reserves = (this.bytesMax - bytes) / this.reserveBytes;
    return (['critical', 'short', 'tight'] as const).find((one) => reserves < RESERVES_FREE[one]) ?? 'calm';
  }

  #mustCollect(resident: number): boolean {
    const garbageMax = Math.max(GARBAGE_BYTES_MIN, GARBAGE_PART * (this.bytesMax - this.#liveBytes));
    if (resident - this.#liveBytes >= garbageMax) return true;
    const { at, milliseconds } = this.#collection;
    const wait = RECHECK_MILLISECONDS[reaches(this.#pressureAt(resident), 'short') ? 'short' : 'tight'];
    return this.#options.clock.now() - at >= Math.max(wait, milliseconds / RECHECK_TIME_PART);
  }

  /** A busy node would only take the memory again, and its clients would feel the pause. */
  #mayTidy(resident: number): boolean {
    const now = this.#options.clock.now();
    const before = this.#tidied;
    if (now - before.at < TIDY_MILLISECONDS) return false;
    this.#tidied = { at: now, busyMilliseconds: this.#options.busyMilliseconds() };
    const busyPart = (this.#tidied.busyMilliseconds - before.busyMilliseconds) / (now - before.at);
    if (busyPart > IDLE_BUSY_PART_MAX) {
      this.#busyAt = now;
      return false;
    }
    const garbage = resident - this.#liveBytes + this.#freedBytes;
    const isPause = now - this.#busyAt < PAUSE_MILLISECONDS_MAX;
    return garbage >= Math.max(TIDY_BYTES_MIN, isPause ? HARMLESS_GARBAGE_PART * this.bytesMax : 0);
  }

  #collect(resident: number): number {
    const { clock, process } = this.#options;
    const start = clock.now();
    if (reaches(this.#pressureAt(resident), 'short') || process.heapBytes() <= QUICK_HEAP_BYTES_MAX)
      process.collect();
    process.release();
    this.#collection = { at: clock.now(), milliseconds: clock.now() - start };
    this.#freedBytes = 0;
    this.#liveBytes = process.residentBytes();
    return this.#liveBytes;
  }
}
