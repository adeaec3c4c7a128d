import type { ClientClock } from '../contracts/ports.ts';
import type { DeliveredRun, Delivery } from './delivery.ts';
import type { Demand } from './demand.ts';
import type { Pulse } from './pulse.ts';

/** No handler starts while steps with this many bytes wait for the broker's answer. */
const STEP_BACKLOG_BYTES_MAX: number = 32 * 1024 * 1024;

/**
 * The queue of messages that arrived and were not taken, in order of arrival. The granted credit
 * limits its size. Only one loop or handler pool may take from it at a time.
 */
export class Intake {
  /** What the application asks of the brokers. */
  readonly demand: Demand;
  /** True if the handlers stand for a remote worker: see `embed`. */
  isRemote = false;
  /** While true, the application gets no message, and asks for none. */
  isHeld = false;
  /** No more handlers than this may run, whatever their concurrency is. */
  slots: number = Number.POSITIVE_INFINITY;
  /** True if a task may have the messages for several calls of a remote handler. */
  givesAhead = false;
  /** Gets each change of the bytes that {@link countStep} counts. */
  onStepBytes: ((change: number) => void) | undefined;
  /** Gets each run that begins a due retry. The run also stays in its delivery. */
  onDue: ((run: DeliveredRun) => void) | null = null;
  readonly #clock: ClientClock;
  readonly #pulse: Pulse;
  #queue: Delivery[] = [];
  #head = 0;
  /** Deliveries that go before all others. */
  readonly #first: Delivery[] = [];
  #wakers: (() => void)[] = [];
  #over = false;
  #stepBytes = 0;
  #takenAt: number;

  constructor(clock: ClientClock, demand: Demand, pulse: Pulse) {
    this.#pulse = pulse;
    this.demand = demand;
    this.#clock = clock;
    this.#takenAt = clock.now();
  }

  /** When the application last took a message or asked for one; monotonic milliseconds. */
  get takenAt(): number {
    return this.#takenAt;
  }

  /**
   * Notes that the application takes a message or asks for one. Returns the current time in
   * monotonic milliseconds.
   */
  touch(): number {
    this.#takenAt = this.#clock.now();
    this.demand.measure(this.#takenAt);
    return this.#takenAt;
  }

  /** True after {@link close}: nothing more is given, even if messages are left. */
  get over(): boolean {
    return this.#over;
  }

  /** True if the application may get a message now. {@link wakeUp} is called when it may again. */
  get open(): boolean {
    return !this.#over && !this.isHeld && !this.#pulse.stalled && this.#stepBytes < STEP_BACKLOG_BYTES_MAX;
  }

  /** Counts the bytes of a step until the returned function is called. */
  countStep(bytes: number): () => void {
    this.#stepBytes += bytes;
    this.onStepBytes?.(bytes);
    return () => {
      if (this.#stepBytes >= STEP_BACKLOG_BYTES_MAX) this.#clock.soon(() => this.wakeUp());
      this.#stepBytes -= bytes;
      this.onStepBytes?.(-bytes);
    };
  }

  put(delivery: Delivery): void {
    if (this.onDue !== null) for (const run of delivery.runs) if (run.isDue) this.onDue(run);
    (delivery.first === true ? this.#first : this.#queue).push(delivery);
    this.wakeUp();
  }

  /** Adds a suspect whose turn it is. */
  putFirst(delivery: Delivery): void {
    this.#first.push(delivery);
    this.wakeUp();
  }

  /** Takes the next delivery that goes before all others, or null. */
  takeFirst(): Delivery | null {
    return this.#first.shift() ?? null;
  }

  /** Takes the next delivery that still has messages, or null. */
  take(): Delivery | null {
    const first = this.#over ? null : this.takeFirst();
    if (first !== null) return first;
    while (!this.#over && this.#head < this.#queue.length) {
      const delivery = this.#queue[this.#head++] as Delivery;
      if (this.#head === this.#queue.length) {
        this.#queue = [];
        this.#head = 0;
      } else if (this.#head > 1024) {
        this.#queue = this.#queue.slice(this.#head);
        this.#head = 0;
      }
      const now = this.touch();
      if (delivery.runs.some((run) => run.left > 0)) return delivery;
      // The leases of these runs have ended, so this returns their credit.
      for (const run of delivery.runs) run.take(now);
    }
    return null;
  }

  /** Returns the rest of a delivery to the queue, for the next loop. */
  putBack(delivery: Delivery): void {
    this.#queue = [delivery, ...this.#queue.slice(this.#head)];
    this.#head = 0;
  }

  /** Calls `wake` once: when a delivery arrives, or after {@link close} or {@link wakeUp}. */
  onArrival(wake: () => void): void {
    this.#wakers.push(wake);
  }

  close(): void {
    this.#over = true;
    this.demand.stop();
    this.wakeUp();
  }

  /** Makes everyone who waits check again. */
  wakeUp(): void {
    const wakers = this.#wakers;
    this.#wakers = [];
    for (const wake of wakers) wake();
  }
}
