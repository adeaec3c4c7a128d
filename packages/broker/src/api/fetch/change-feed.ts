import type { ShardId } from '@seriatim/multiraft';
import { filterOf } from '../../contracts/changes.ts';
import {
  CHANGES,
  CHANGES_WAIT_MILLISECONDS_MAX,
  type ChangesAnswer,
  type ChangesRequest,
} from '../../partition-calls/changes.ts';
import { askLeader } from '../../partition-calls/leader-call.ts';
import { pause } from '../../runtime/deadline.ts';
import type { ApiContext } from '../context.ts';
import { type GroupWatch, WatchTable } from './group-watch.ts';
import { RETRY_MILLISECONDS, untilLed } from './until-led.ts';

/** Milliseconds that a call can take in addition to its wait. */
const CALL_MILLISECONDS = 2_000;
/** New groups that come within this time share one new filter, milliseconds. */
const GATHER_MILLISECONDS = 5;
const NO_GROUPS = new Uint8Array(0);

/**
 * Keeps one call open at a partition's leader for all readers of this node, and wakes the readers
 * whose groups have changed. The call names their groups, so other groups cause no answer.
 */
export class ChangeFeed {
  readonly #context: ApiContext;
  readonly #shard: ShardId;
  readonly #watches = new WatchTable();
  /** The hashes that the filter of the open call may lack. */
  readonly #added = new Set<number>();
  #filter: Uint8Array = NO_GROUPS;
  /** How many hashes the filter was made of. */
  #filterHashes = 0;
  #last: Pick<ChangesAnswer, 'term' | 'index' | 'highWatermark'> = { term: 0, index: 0, highWatermark: 0 };
  #isInterrupting = false;

  constructor(context: ApiContext, shard: ShardId) {
    this.#context = context;
    this.#shard = shard;
  }

  /** The feed reports no change below this offset any more. */
  get highWatermark(): number {
    return this.#last.highWatermark;
  }

  add(watch: GroupWatch): void {
    if (!this.#watches.has(watch.hash)) this.#added.add(watch.hash);
    this.#watches.add(watch);
    if (!this.#isInterrupting) void this.#interrupt();
  }

  /**
   * Runs until no watch is left, or no leader answers. The watches then fail with that error. It
   * calls `onEnd` before another watch can be added.
   */
  async run(onEnd: () => void): Promise<void> {
    try {
      while (!this.#watches.isEmpty) {
        this.#renewFilter();
        const answer = await this.#nextAnswer();
        if (answer !== null) this.#wakeChanged(answer);
      }
    } catch (error) {
      for (const watch of this.#watches.all()) watch.fail(error);
    }
    this.#added.clear();
    onEnd();
  }

  async #nextAnswer(): Promise<ChangesAnswer | null> {
    try {
      return await this.#ask({ waitMilliseconds: CHANGES_WAIT_MILLISECONDS_MAX });
    } catch {
      // The time without a leader counts from here, not from the start of the long wait.
      await pause(this.#context.clock, RETRY_MILLISECONDS);
      return untilLed(this.#context, { shard: this.#shard }, () => this.#ask({}));
    }
  }

  /**
   * Makes a new filter if groups were added, or half of its groups have gone. Readers of added
   * groups read once more, for what the old filter has left out.
   */
  #renewFilter(): void {
    const hasShrunk = this.#watches.size <= this.#filterHashes / 2;
    if (this.#added.size === 0 && !hasShrunk) return;
    this.#filter = filterOf(this.#watches.hashes());
    this.#filterHashes = this.#watches.size;
    for (const hash of this.#added) this.#watches.wake(hash, 0);
    this.#added.clear();
  }

  #wakeChanged({ hashes, firstOffset, ...last }: ChangesAnswer): void {
    if (hashes === null) for (const watch of this.#watches.all()) watch.wake(this.highWatermark);
    else for (const hash of hashes) this.#watches.wake(hash, firstOffset);
    this.#last = last;
  }

  /** Makes the leader answer the open call, so that the next one can name the added groups. */
  async #interrupt(): Promise<void> {
    this.#isInterrupting = true;
    while (this.#added.size > 0) {
      await pause(this.#context.clock, GATHER_MILLISECONDS);
      // If the leader can't be reached, the open call fails too.
      if (this.#added.size > 0) await this.#ask({ term: 0, filter: NO_GROUPS }).catch(() => {});
    }
    this.#isInterrupting = false;
  }

  #ask(fields: Partial<ChangesRequest>): Promise<ChangesAnswer> {
    const { clock, node } = this.#context;
    const { term, index: after } = this.#last;
    const usual = { shard: this.#shard, asker: node, term, after, filter: this.#filter, waitMilliseconds: 0 };
    const request = { ...usual, ...fields };
    const deadline = clock.now() + request.waitMilliseconds + CALL_MILLISECONDS;
    return askLeader(this.#context, CHANGES, request, deadline);
  }
}
