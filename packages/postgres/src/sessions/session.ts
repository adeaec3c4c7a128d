import type { Queryable } from '../database.ts';
import { type Activity, newTag, type Trace } from './activity.ts';
import { type Borrower, checkOut } from './check-out.ts';
import { type Connection, cut, poolClassOf } from './pg.ts';
import { ignore, settlesWithin } from './waiting.ts';
import { lostConnection, type Watched } from './watchdog.ts';

const tags = new WeakMap<Connection, string>();

/**
 * A connection that is checked out, and watched. It keeps its place in the pool until its session on
 * the server has ended, so the server never has more sessions than the pool has places.
 */
export class Session implements Queryable, Watched {
  /** From TRANSACTION_KEY, once a transaction has begun. */
  transaction: string | undefined;
  /** Why the connection or the server has failed. The closing of a session is no failure. */
  outage: unknown;
  readonly #borrower: Borrower;
  readonly #connection: Connection;
  readonly #tag: string;
  #state: 'open' | 'closing' | 'released' = 'open';
  #hasEnded = false;
  #sent = 0;
  #answered = 0;
  /** It closes during a statement, and the server has not yet shown that it has that statement. */
  #isInDoubt = false;
  #onReleased = ignore;
  readonly #released = new Promise<void>((resolve) => {
    this.#onReleased = resolve;
  });

  static async open(borrower: Borrower): Promise<Session> {
    return new Session(borrower, await checkOut(borrower));
  }

  private constructor(borrower: Borrower, connection: Connection) {
    this.#borrower = borrower;
    this.#connection = connection;
    this.#tag = tags.get(connection) ?? newTag();
    tags.set(connection, this.#tag);
    connection.on('error', this.#onError).on('end', this.#onEnd);
    borrower.watchdog.add(this);
  }

  /** Runs a statement of this package. */
  async query(text: string, values: string[]): Promise<unknown> {
    return this.pass(this.#tag + text, values);
  }

  /** Passes any arguments to the driver's `query`. Only {@link transaction} lets the server find them. */
  pass(...given: Parameters<Queryable['query']>): PromiseLike<unknown> {
    if (this.#state !== 'open') return Promise.reject(this.outage ?? new Error('the session has ended'));
    const answer = this.#connection.query(...given);
    if (typeof answer?.then !== 'function') return answer;
    this.#sent++;
    answer.then(this.#onAnswer, this.#onAnswer);
    return answer;
  }

  /** False if a statement still runs after that time. */
  async restsWithin(milliseconds: number): Promise<boolean> {
    if (this.#state !== 'open' || !this.#isBusy) return true;
    let onDrain = ignore;
    const drained = new Promise<void>((resolve) => {
      onDrain = resolve;
    });
    this.#connection.on('drain', onDrain);
    const rests = await settlesWithin(Promise.race([drained, this.#released]), milliseconds);
    this.#connection.off('drain', onDrain);
    return rests;
  }

  /** Gives the connection back for others to use, unless it closes. */
  release(): void {
    if (this.#state === 'open') this.#release(false);
  }

  /** Ends the session together with its statement, and then frees its place. Never rejects. */
  close(): Promise<void> {
    if (this.#state !== 'open') return this.#released;
    this.#state = 'closing';
    this.#isInDoubt = this.#isBusy;
    if (this.#hasEnded || poolClassOf(this.#borrower.pool) === undefined) this.#release(true);
    else {
      // The server notices neither a goodbye nor a closed socket while it runs a statement.
      if (this.#isBusy) this.#connection.once('drain', this.#sayGoodbye);
      else this.#sayGoodbye();
      this.#borrower.watchdog.hurry();
    }
    return this.#released;
  }

  get trace(): Trace {
    return { tag: this.#tag, transaction: this.transaction, pid: this.#connection.processID };
  }

  get isClosing(): boolean {
    return this.#state === 'closing';
  }

  progress(): string | null {
    const socket = this.#connection.connection?.stream;
    // The reader of a COPY pauses the socket.
    const isWaiting = this.#isBusy && socket?.isPaused() !== true;
    return isWaiting ? `${this.#answered} ${socket?.bytesRead}` : null;
  }

  onActivity(activity: Activity): void {
    if (!this.isClosing) return;
    if (activity === 'running') this.#isInDoubt = false;
    if (activity === 'replicating') this.outage ??= new Error('the commit waits for a synchronous standby');
    if (activity === 'absent') this.#cut(lostConnection());
  }

  onLost(error: Error): void {
    if (this.isClosing) {
      this.#cut(error);
      return;
    }
    this.outage ??= error;
    void this.close();
    // The idle connections are probably lost too, and each would cost the same wait.
    const { pool } = this.#borrower;
    for (let idle = pool.idleCount - pool.waitingCount; idle > 0; idle--)
      Session.open({ ...this.#borrower, signal: undefined }).then((other) => other.close(), ignore);
  }

  onUnknown(error: Error): void {
    if (this.isClosing && this.#borrower.pool.ending) this.#cut(error);
    else this.#borrower.onSilence(error);
  }

  get #isBusy(): boolean {
    return this.#sent > this.#answered || this.#connection.readyForQuery === false;
  }

  readonly #onAnswer = (): void => {
    this.#answered++;
  };

  readonly #onError = (error: unknown): void => {
    if (this.#state === 'open') this.outage ??= error;
  };

  readonly #onEnd = (): void => {
    this.#hasEnded = true;
    if (this.isClosing) this.#release(true);
  };

  readonly #sayGoodbye = (): void => {
    this.#isInDoubt = false;
    void this.#connection.end();
  };

  #cut(error: Error): void {
    cut(this.#connection, error);
    this.#release(true);
  }

  #release(destroys: boolean): void {
    if (this.#isInDoubt) this.outage ??= lostConnection();
    this.#state = 'released';
    this.#borrower.watchdog.delete(this);
    this.#connection.off('error', this.#onError).off('end', this.#onEnd).off('drain', this.#sayGoodbye);
    this.#connection.release(destroys);
    this.#onReleased();
  }
}
