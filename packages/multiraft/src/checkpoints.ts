/** Writes state images when the log store asks for them. */
import { inTurns } from './load-image.ts';
import type { Clock, LogStore, ShardId } from './ports.ts';
import type { ShardRunner } from './shard-runner.ts';
import type { BackgroundSlices } from './types.ts';

/** An image that has been due for this long is written at full speed: the journal waits for it. */
const PACED_MILLISECONDS_MAX = 30_000;

/**
 * Runs at most one checkpoint per shard at a time, and none while the state is being replaced. A
 * checkpoint drops the stored image. So {@link review} and {@link hurry} start none while that
 * image is being sent or received. {@link run} does not check this.
 */
export class Checkpoints {
  readonly #clock: Clock;
  readonly #store: LogStore;
  readonly #onFault: (runner: ShardRunner, error: unknown) => void;
  readonly #background: BackgroundSlices | undefined;
  /** The replicas that wait for a checkpoint, each with the time at which it must hurry. */
  readonly #due = new Map<ShardRunner, number>();
  readonly #running = new Map<ShardId, Promise<void>>();
  /** The shards whose running checkpoint somebody waits for. */
  readonly #awaited = new Set<ShardId>();
  readonly #holds = new Map<ShardId, number>();

  constructor(
    clock: Clock,
    store: LogStore,
    onFault: (runner: ShardRunner, error: unknown) => void,
    background?: BackgroundSlices,
  ) {
    this.#clock = clock;
    this.#store = store;
    this.#onFault = onFault;
    this.#background = background;
  }

  /** Prevents new checkpoints while the stored image is in use; {@link release} ends that. */
  hold(shard: ShardId): void {
    this.#holds.set(shard, (this.#holds.get(shard) ?? 0) + 1);
  }

  release(shard: ShardId): void {
    const left = (this.#holds.get(shard) ?? 0) - 1;
    if (left > 0) this.#holds.set(shard, left);
    else this.#holds.delete(shard);
  }

  isRunning(shard: ShardId): boolean {
    return this.#running.has(shard);
  }

  /** Queues a checkpoint if the store says that one is due. */
  review(runner: ShardRunner): void {
    if (!this.#due.has(runner) && this.#isDue(runner))
      this.#due.set(runner, this.#clock.now() + PACED_MILLISECONDS_MAX);
    this.#startDue();
  }

  /** Ends the rests of the running checkpoint, or starts one that is due at full speed. */
  hurry(runner: ShardRunner): void {
    const mayStart = !this.#holds.has(runner.id) && this.#isDue(runner);
    if (mayStart || this.isRunning(runner.id)) void this.run(runner);
  }

  /**
   * Writes the current state as an image, or waits for the running checkpoint. Both go at full
   * speed. Also resolves when it failed.
   */
  run(runner: ShardRunner): Promise<void> {
    const running = this.#running.get(runner.id);
    if (running === undefined) return this.#start(runner, this.#clock.now());
    this.#awaited.add(runner.id);
    return running;
  }

  /** Resolves when no checkpoint of this shard is under way. */
  settled(shard: ShardId): Promise<void> {
    return this.#running.get(shard) ?? Promise.resolve();
  }

  #isDue({ closed, id }: ShardRunner): boolean {
    return !closed && !this.#running.has(id) && this.#store.checkpointDue(id);
  }

  /**
   * Paced images are written one at a time. The syncs of many would take all threads of the pool,
   * and the journal would wait for them.
   */
  #startDue(): void {
    for (const [runner, hurryAt] of this.#due) {
      // It keeps its place and its time, so that transfers can't put it off again and again.
      if (this.#holds.has(runner.id)) continue;
      if (this.#running.size > 0 && this.#slicesUntil(hurryAt) !== undefined) return;
      this.#due.delete(runner);
      // Errors are handled where they happen; nobody waits for this one.
      if (this.#isDue(runner)) void this.#start(runner, hurryAt);
    }
  }

  /** Undefined: the image is written at full speed now. */
  #slicesUntil(hurryAt: number): BackgroundSlices | undefined {
    if (!this.#background?.isPaced || this.#clock.now() >= hurryAt) return undefined;
    return this.#store.isShortOfSpace() ? undefined : this.#background;
  }

  #start(runner: ShardRunner, hurryAt: number): Promise<void> {
    if (runner.closed || runner.restoring || runner.appliedMeta.index === 0) return Promise.resolve();
    const started = this.#write(runner, hurryAt).finally(() => {
      this.#running.delete(runner.id);
      this.#awaited.delete(runner.id);
      this.#startDue();
    });
    this.#running.set(runner.id, started);
    return started;
  }

  async #write(runner: ShardRunner, hurryAt: number): Promise<void> {
    try {
      this.#clock.work?.begin('images');
      const meta = runner.appliedMeta;
      // The closing of a replica waits for its image.
      const isAwaited = () => runner.closed || this.#awaited.has(runner.id);
      const pacedBy = () => (isAwaited() ? undefined : this.#slicesUntil(hurryAt));
      const chunks = inTurns(runner.spec.stateMachine.image(), this.#clock, pacedBy);
      await this.#store.checkpoint(runner.id, runner.replica, meta, chunks, () => pacedBy() !== undefined);
    } catch (error) {
      this.#onFault(runner, error);
    }
  }
}
