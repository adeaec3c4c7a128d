import type { HandledEntry, Receipt } from '@seriatim/testkit';
import type { SendFailure } from './workload.ts';

interface SentMessage {
  readonly at: number;
  /** Messages of its group before it began anew for the last time. */
  earlier: number;
}

/**
 * The history of groups that end when they are unused, and begin again at sequence 1. One producer
 * sends, one call at a time. So the receipts say where a group ended. Retention removes what is
 * settled, so consumers are the only witnesses.
 */
export class EndingGroups {
  /** What is acknowledged, by group, in order. */
  readonly stored = new Map<string, string[]>();
  readonly problems: string[] = [];
  /** How often a group began again. */
  ended = 0;
  readonly #ttlMilliseconds: number;
  readonly #messages = new Map<string, SentMessage>();

  constructor(ttlMilliseconds: number) {
    this.#ttlMilliseconds = ttlMilliseconds;
  }

  sent(_group: string, id: string): void {
    this.#messages.set(id, { at: Date.now(), earlier: 0 });
  }

  /** See {@link realFailures}. */
  failed(): void {}

  acknowledged(group: string, id: string, { sequence }: Receipt): void {
    const values = this.stored.get(group) ?? [];
    this.stored.set(group, values);
    const message = this.#messages.get(id);
    const last = this.#messages.get(values.at(-1) ?? '');
    if (message === undefined) throw new Error(`${group}/${id} was never sent`);
    message.earlier = last?.earlier ?? 0;
    const expected = values.length - message.earlier + 1;
    if (last !== undefined && sequence === 1) {
      this.ended++;
      message.earlier = values.length;
      const silence = Date.now() - last.at;
      if (silence < this.#ttlMilliseconds) this.problems.push(`${group} ended after ${silence} ms`);
    } else if (sequence !== expected) {
      this.problems.push(`${group}/${id} has sequence ${sequence}, expected ${expected} or 1`);
    }
    values.push(id);
  }

  /**
   * Returns the failures that are problems. One kind is not: an attempt to send a message got no
   * answer, and its group may have ended before the next attempt. Then nobody knows whether the
   * message was stored, and the producer stops. Such a group is not checked. A producer stops its
   * first send to a group after half of the time to live, because the broker can't tell.
   */
  realFailures(failures: readonly SendFailure[]): SendFailure[] {
    const unknown = new Set<string>();
    return failures.filter(({ at, group, id, error }) => {
      const last = this.#messages.get(this.stored.get(group)?.at(-1) ?? '');
      const mayHaveEnded = last !== undefined && at - last.at >= this.#ttlMilliseconds;
      const isLate = at - (this.#messages.get(id)?.at ?? at) >= this.#ttlMilliseconds / 2;
      if (error.code === 'WRITER_UNKNOWN' && (mayHaveEnded || isLate)) unknown.add(group);
      if (unknown.has(group)) this.stored.delete(group);
      return !unknown.has(group);
    });
  }

  /** The same entries, with sequences that go on when a group begins again. */
  withoutEnds(entries: readonly HandledEntry[]): HandledEntry[] {
    return entries.map((entry) => {
      const earlier = this.#messages.get(entry.value)?.earlier ?? 0;
      return { ...entry, sequence: entry.sequence + earlier };
    });
  }
}
