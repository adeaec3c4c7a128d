import type { OrderedProducer, SeriatimError, SeriatimErrorCode } from '@seriatim/client';
import type { Line } from './checked-batches.ts';

/** Limits of one call, and of all calls in flight. They allow full requests in little memory. */
const CALL_LINES_MAX = 512;
const CALL_BYTES_MAX = 256 * 1024;
export const LINES_IN_FLIGHT_MAX = 16_384;
const BYTES_IN_FLIGHT_MAX = 8 * 1024 * 1024;
/** The producer keeps the error of each refused group, so the import stops at this number. */
const REFUSED_GROUPS_MAX = 10_000;

/**
 * After these errors the producer itself refuses the later lines of the group, so the other groups
 * can go on. After any other error, such as a timeout, a later line could overtake the failed one.
 */
const GROUP_CODES: ReadonlySet<SeriatimErrorCode> = new Set([
  'MESSAGE_TOO_LARGE',
  'INVALID_GROUP',
  'TOO_MANY_GROUPS',
  'WRITER_UNKNOWN',
  'EARLIER_FAILED',
] as const);

/** A line that is not stored, or whose outcome is unknown. */
export interface Failure {
  readonly line: Line;
  readonly error: SeriatimError;
}

/** What a {@link LineSender} tells its owner. The methods must not throw. */
export interface SenderListener {
  /** A call has ended. The calls are reported in the order of the file. */
  settled(failures: readonly Failure[]): void;
  /** The sender has stopped because of this error. */
  stopped(error: SeriatimError): void;
}

/** Sends lines in their order, with a limited number of them in flight, and counts the results. */
export class LineSender {
  sent = 0;
  acknowledged = 0;
  duplicates = 0;
  /** Number of the last line that was sent; 0: none. */
  lastLine = 0;
  /** The groups in which a message was stored. */
  readonly groups: Set<string> = new Set();
  readonly #producer: OrderedProducer;
  readonly #topic: string;
  readonly #listener: SenderListener;
  readonly #refusedGroups = new Set<string>();
  /** Resolves when all calls so far are reported. */
  #reported: Promise<void> = Promise.resolve();
  #onRoom = (): void => {};
  #linesInFlight = 0;
  #bytesInFlight = 0;
  #isStopped = false;

  constructor(producer: OrderedProducer, topic: string, listener: SenderListener) {
    this.#producer = producer;
    this.#topic = topic;
    this.#listener = listener;
  }

  /** Resolves when all `lines` are in flight, or with the unsent ones if the sender has stopped. */
  async send(lines: readonly Line[]): Promise<readonly Line[]> {
    let start = 0;
    while (start < lines.length && !this.#isStopped) {
      if (this.#linesInFlight >= LINES_IN_FLIGHT_MAX || this.#bytesInFlight >= BYTES_IN_FLIGHT_MAX) {
        await new Promise<void>((resolve) => {
          this.#onRoom = resolve;
        });
        continue;
      }
      const limit = Math.min(lines.length, start + CALL_LINES_MAX);
      let end = start;
      let bytes = 0;
      while (end < limit && bytes < CALL_BYTES_MAX) bytes += (lines[end++] as Line).value.length;
      this.#begin(lines.slice(start, end), bytes);
      start = end;
    }
    return lines.slice(start);
  }

  /** Sends no more lines. The calls in flight go on. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Resolves when all calls have ended and are reported. */
  settled(): Promise<void> {
    return this.#reported;
  }

  #begin(lines: readonly Line[], bytes: number): void {
    this.sent += lines.length;
    this.lastLine = (lines.at(-1) as Line).line;
    this.#linesInFlight += lines.length;
    this.#bytesInFlight += bytes;
    this.#reported = Promise.all([this.#call(lines), this.#reported]).then(([failures]) => {
      this.#linesInFlight -= lines.length;
      this.#bytesInFlight -= bytes;
      this.#listener.settled(failures);
      this.#onRoom();
    });
  }

  async #call(lines: readonly Line[]): Promise<readonly Failure[]> {
    let failures: readonly Failure[];
    try {
      const messages = lines.map(({ group, value, headers }) => ({ group, value, headers }));
      const result = await this.#producer.sendSettled(this.#topic, messages);
      this.acknowledged += result.stored;
      this.duplicates += result.duplicates;
      failures = result.failures.map(({ index, error }) => ({ line: lines[index] as Line, error }));
    } catch (thrown) {
      const error = thrown as SeriatimError;
      this.#fail(error);
      return lines.map((line) => ({ line, error }));
    }
    const failed = new Set(failures.map(({ line }) => line));
    for (const line of lines) if (!failed.has(line)) this.groups.add(line.group);
    for (const { line, error } of failures) {
      const isOfGroup = GROUP_CODES.has(error.code) && error.outcome === 'not-applied';
      if (!isOfGroup || this.#refusedGroups.add(line.group).size >= REFUSED_GROUPS_MAX) this.#fail(error);
    }
    return failures;
  }

  #fail(error: SeriatimError): void {
    if (this.#isStopped) return;
    this.stop();
    this.#listener.stopped(error);
  }
}
