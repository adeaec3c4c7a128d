import { idWindowOf } from '@seriatim/protocol';
import type { GroupNumber } from '../../state/group-key.ts';
import { withSteps } from '../../state/ids/held-ids.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import type { PendingIds } from './pending-ids.ts';

/** Parts of the allowance: free at any rate, earned in one window, and the most to save up. */
const PARTS = { free: 0.2, earned: 0.75, saved: 0.05 } as const;
/** The replies to a full allowance may take this part of `replyBytesMax`. */
const REPLY_BYTES_PART = 1 / 2;

export type IdSharingOptions = Pick<
  LeaderContext,
  'clock' | 'config' | 'definitions' | 'memory' | 'settings' | 'state'
>;

/**
 * Decides how many new ids a shared run may bring. See decision 067.
 *
 * Runs share only while the partition has fewer ids than the allowance, which IdLimits adds to its
 * limits. So they take nothing from sends that come one by one. A token bucket spreads the
 * allowance over the window.
 */
export class IdSharing {
  readonly #options: IdSharingOptions;
  readonly #pending: PendingIds;
  /** Each id takes a token, also that of a single send. Only shared runs need them. */
  #tokens = 0;
  /** The time and the number of the next pending id when the tokens were counted. */
  #countedAt: number;
  #countedIds = 0;

  constructor(options: IdSharingOptions, pending: PendingIds) {
    this.#options = options;
    this.#pending = pending;
    this.#countedAt = options.clock.now();
  }

  /** The most new ids that the group's next run may have. At least 1. */
  newIdsMax(group: GroupNumber): number {
    const { memory, state } = this.#options;
    if (memory?.isTight()) return 1;
    const { ids } = state;
    // Ids that came with a move count only for their group.
    const size = Math.max(ids.size - ids.movedSize, ids.countOf(group)) + this.#pending.size;
    const allowance = this.#allowance();
    this.#countTokens(allowance);
    const paced = Math.max(PARTS.free * allowance - size, this.#tokens);
    return Math.max(1, Math.floor(Math.min(paced, allowance - size)));
  }

  /** Large or many replies make it smaller, because they would expire before their ids. */
  #allowance(): number {
    const { config, state } = this.#options;
    const { ids, replies } = state;
    if (replies.count === 0) return config.sharedIdsMax;
    // An id keeps at most one reply of each subscription. All other replies expire first.
    const repliesPerId = Math.min(replies.count / ids.size, withSteps(this.#options).length);
    const bytesPerId = (repliesPerId * replies.bytes) / replies.count;
    const byCount = config.sharedIdsMax / Math.max(1, repliesPerId);
    return Math.min(byCount, (REPLY_BYTES_PART * config.replyBytesMax) / bytesPerId);
  }

  #countTokens(allowance: number): void {
    const { clock, settings } = this.#options;
    const now = clock.now();
    const earned = (PARTS.earned * allowance * (now - this.#countedAt)) / idWindowOf(settings());
    const taken = this.#pending.next - this.#countedIds;
    this.#tokens = Math.min(Math.max(0, this.#tokens + earned - taken), PARTS.saved * allowance);
    this.#countedAt = now;
    this.#countedIds = this.#pending.next;
  }
}
