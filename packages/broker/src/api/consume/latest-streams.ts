import { RefusalError } from '@seriatim/protocol';
import type { ConsumerIdentity } from '../../contracts/consume.ts';

/** How many sessions a node remembers. It forgets the one whose last stream is oldest. */
export const REMEMBERED_SESSIONS_MAX = 4_096;

/**
 * The highest number of each session's streams to this node. A stream that its consumer has given
 * up can arrive after its replacement. It would end that one, and free the leases that it does not
 * name. The number outlives its stream, because the leases of a broken stream do so too.
 */
export class LatestStreams {
  readonly #numbers = new Map<string, number>();

  /** Throws SESSION_REPLACED for a late stream. A stream without a number has 0. */
  admit(subscription: ConsumerIdentity['subscription'], session: string, number: number): void {
    const key = `${subscription}/${session}`;
    if (number < (this.#numbers.get(key) ?? 0))
      throw new RefusalError('SESSION_REPLACED', `a newer stream of session ${session} came before this one`);
    if (number === 0) return;
    this.#numbers.delete(key);
    this.#numbers.set(key, number);
    if (this.#numbers.size > REMEMBERED_SESSIONS_MAX)
      this.#numbers.delete(this.#numbers.keys().next().value as string);
  }
}
