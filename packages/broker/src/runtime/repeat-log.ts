import type { LogFields } from './log.ts';

type Log = (event: string, fields: LogFields) => void;

/** Milliseconds between two lines about the same thing. */
export const REPEAT_MILLISECONDS = 60_000;
/** Most things remembered; above it all are forgotten, and logged again. */
const SUBJECTS_MAX = 256;

/**
 * Logs repeated events: the first at once, then one line a minute. A node that stays away, or a
 * flood of connections, must not fill the disk.
 */
export class RepeatLog {
  readonly #log: Log;
  readonly #now: () => number;
  readonly #subjects = new Map<string, { quietUntil: number; leftOut: number }>();

  constructor(log: Log, now: () => number = () => performance.now()) {
    this.#log = log;
    this.#now = now;
  }

  /**
   * Logs an event, unless one with the same `subject` was logged lately. Each line counts the
   * events that were left out before it.
   */
  note(subject: string, event: string, fields: LogFields): void {
    const now = this.#now();
    const known = this.#subjects.get(subject);
    if (known !== undefined && now < known.quietUntil) {
      known.leftOut++;
      return;
    }
    if (this.#subjects.size >= SUBJECTS_MAX) this.#subjects.clear();
    this.#subjects.set(subject, { quietUntil: now + REPEAT_MILLISECONDS, leftOut: 0 });
    this.#log(event, { ...fields, ...(known?.leftOut ? { leftOut: known.leftOut } : {}) });
  }
}
