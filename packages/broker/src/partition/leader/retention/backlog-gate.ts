import type { LeaderContext } from '../term/leader-context.ts';
import { type BacklogTextOptions, backlogText } from './backlog-text.ts';
import type { Holds } from './holds.ts';

/** An open gate decides again after this time, or after this part of the size limit. */
const OPEN_MILLISECONDS = 1_000;
const OPEN_PART = 1 / 8;
/** A closed gate does so after this time. A decision visits the rows of groups that are behind. */
const CLOSED_MILLISECONDS = 20;
const ROWS_PER_MILLISECOND = 1_000;
/** From this part of the size limit on, the leader keeps the holds exact between two checks. */
const SEARCH_RATIO = 0.5;
const SEARCH_MILLISECONDS = 100;

export interface BacklogGateOptions
  extends Pick<LeaderContext, 'acrossTerms' | 'clock' | 'state'>,
    BacklogTextOptions {
  readonly holds: Pick<Holds, 'list' | 'searchIfIdle'>;
}

/** Decides whether the partition refuses producers with BACKLOG_FULL. */
export class BacklogGate {
  readonly #options: BacklogGateOptions;
  #refusal: string | null = null;
  /** The decision holds until the monotonic time, the appended bytes, or another size limit. */
  #valid = { until: Number.NEGATIVE_INFINITY, untilBytes: 0, retentionBytes: 0 };
  #searchedAt = Number.NEGATIVE_INFINITY;

  constructor(options: BacklogGateOptions) {
    this.#options = options;
  }

  /** The text of the refusal; null: producers may append. `pendingBytes` are not applied yet. */
  refusal(pendingBytes: number): string | null {
    const { acrossTerms, clock, settings } = this.#options;
    const { retentionBytes, until, untilBytes } = this.#valid;
    const isValid = clock.now() < until && acrossTerms.appendedBytes < untilBytes;
    if (!isValid || retentionBytes !== settings().retentionBytes) this.#decide(pendingBytes);
    return this.#refusal;
  }

  #decide(pendingBytes: number): void {
    const { acrossTerms, clock, holds, settings, state } = this.#options;
    const { retentionBytes } = settings();
    const now = clock.now();
    const all = holds.list(pendingBytes);
    const worst = all.find(({ refusesFor }) => refusesFor !== null) ?? all[0];
    const refuses = worst !== undefined && worst.refusesFor !== null;
    const hasChanged = refuses !== (this.#refusal !== null);
    this.#refusal = refuses ? backlogText(this.#options, worst) : null;
    let rows = 0;
    for (const progress of state.subscriptions.all())
      if (progress.rows.behind > 0) rows += progress.rows.count;
    const pause = Math.max(refuses ? CLOSED_MILLISECONDS : OPEN_MILLISECONDS, rows / ROWS_PER_MILLISECOND);
    const ratio = worst?.sizeRatio ?? 0;
    const part = ratio < 1 ? Math.min(OPEN_PART, 1 - ratio) : OPEN_PART;
    // At least one appended byte pays for each row that the next decision visits.
    const room = Math.max(retentionBytes * part, rows);
    const untilBytes = retentionBytes === 0 ? Number.POSITIVE_INFINITY : acrossTerms.appendedBytes + room;
    this.#valid = { until: now + pause, untilBytes, retentionBytes };
    const isUnclear = (refuses || ratio >= SEARCH_RATIO) && worst?.group === undefined;
    if (!(hasChanged || isUnclear) || now < this.#searchedAt + SEARCH_MILLISECONDS) return;
    this.#searchedAt = now;
    holds.searchIfIdle();
  }
}
