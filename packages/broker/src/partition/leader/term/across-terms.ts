import type { Clock } from '@seriatim/multiraft';
import { FutureStamps } from './future-stamps.ts';
import { OpenAnswers } from './open-answers.ts';

/** What the leaders of one replica share, because it must outlive a term. It is not replicated. */
export class AcrossTerms {
  readonly answers: OpenAnswers;
  /** Each use has its own period. Short terms would never see a whole period. */
  readonly futureStamps: Readonly<Record<'expiry' | 'retention' | 'sleep', FutureStamps>>;
  /** The same for the expiries of subscriptions, by their milliseconds. */
  readonly expiryStamps: Map<number, FutureStamps> = new Map();
  /** When the replica was opened, in monotonic milliseconds. */
  readonly openedAt: number;
  /** When the last round of expiry began or was left out, in monotonic milliseconds. */
  expiryRoundAt: number;
  /** Highest epoch of an unused route in the last search. A newer one may be used at any moment. */
  unusedRouteEpoch = 0;
  // The counters of the metrics. They count since the replica was opened.
  appendedBytes = 0;
  recordsRead = 0;
  timersFired = 0;

  constructor(clock: Clock) {
    this.answers = new OpenAnswers(clock);
    this.futureStamps = {
      expiry: new FutureStamps(clock),
      retention: new FutureStamps(clock),
      sleep: new FutureStamps(clock),
    };
    this.openedAt = clock.now();
    this.expiryRoundAt = this.openedAt;
  }
}
