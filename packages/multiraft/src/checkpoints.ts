/** Writes state images when the log store asks for them. */
import { inTurns } from './load-image.ts';
import type { Clock, LogStore, ShardId } from './ports.ts';
import type { ShardRunner } from './shard-runner.ts';

/**
 * Runs at most one checkpoint per shard at a time, and none while the state is being replaced. A
 * checkpoint drops the stored image. So {@link review} starts none while that image is being sent
 * or received. {@link run} does not check this.
 */
export class Checkpoints {
  readonly #clock: Clock;
  readonly #store: LogStore;
  readonly #onFault: (runner: ShardRunner, error: unknown) => void;
  readonly #running = new Map<ShardId, Promise<void>>();
  readonly #holds = new Map<ShardId, number>();

  constructor(clock: Clock, store: LogStore, onFault: (runner: ShardRunner, error: unknown) => void) {
    this.#clock = clock;
    this.#store = store;
    this.#onFault = onFault;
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

  /** Starts a checkpoint if the store says that one is due and the image is not in use. */
  review(runner: ShardRunner): void {
    if (this.#holds.has(runner.id) || !this.#store.checkpointDue(runner.id)) return;
    // Errors are handled where they happen; nobody waits for this one.
    void this.run(runner);
  }

  /**
   * Writes the current state as an image, or waits for the running checkpoint. Also resolves when
   * it failed.
   */
  run(runner: ShardRunner): Promise<void> {
    const running = this.#running.get(runner.id);
    if (running !== undefined) return running;
    if (runner.closed || runner.restoring || runner.appliedMeta.index === 0) return Promise.resolve();
    const started = this.#write(runner).finally(() => this.#running.delete(runner.id));
    this.#running.set(runner.id, started);
    return started;
  }

  /** Resolves when no checkpoint of this shard is under way. */
  settled(shard: ShardId): Promise<void> {
    return this.#running.get(shard) ?? Promise.resolve();
  }

  async #write(runner: ShardRunner): Promise<void> {
    try {
      this.#clock.work?.begin('images');
      const meta = runner.appliedMeta;
      const chunks = runner.spec.stateMachine.image();
      await this.#store.checkpoint(runner.id, runner.replica, meta, inTurns(chunks, this.#clock));
    } catch (error) {
      this.#onFault(runner, error);
    }
  }
}
