import { RefusalError } from '@seriatim/protocol';

/** Connections to one node. */
export const CONNECTIONS_MAX = 64;
/** Streams may take this part of the calls that a connection allows. The rest is for sends. */
const STREAMS_PART = 7 / 8;
/** If no connection can be added, streams leave only the stream of the sends and one short call. */
const SPARE_CALLS_MIN = 2;
/** An added connection is closed when it has had no stream for this long. */
export const IDLE_MILLISECONDS = 10_000;

/** The right of one stream to use a connection. */
export interface Reservation<Connection> {
  /** Chooses the connection at the first call. Throws OVERLOADED if all are full. */
  connection(): Connection;
  /** Moves to the first connection, because the chosen one failed. False if the first is full. */
  fallBack(): boolean;
  /** Call this when the stream is over. Further calls do nothing. */
  release(): void;
}

export interface ConnectionPoolOptions<Connection> {
  readonly address: string;
  /** The connection that also carries all short calls. The pool never closes it. */
  readonly first: Connection;
  readonly connect: () => Connection;
  /** How many calls the other side allows on one connection at a time. */
  readonly callsMax: () => number;
}

interface Member<Connection> {
  readonly connection: Connection;
  streams: number;
  idleTimer?: NodeJS.Timeout;
}

/**
 * Spreads long-lived streams over connections to one node. HTTP/2 limits the calls of a connection,
 * and a further call would wait until one ends. A reader's stream may never end.
 */
export class ConnectionPool<Connection extends { close(): void }> {
  readonly #options: ConnectionPoolOptions<Connection>;
  readonly #first: Member<Connection>;
  readonly #members = new Set<Member<Connection>>();
  #isClosed = false;

  constructor(options: ConnectionPoolOptions<Connection>) {
    this.#options = options;
    this.#first = { connection: options.first, streams: 0 };
    this.#members.add(this.#first);
  }

  /** The connections besides the first. */
  get added(): readonly Connection[] {
    return [...this.#members].slice(1).map(({ connection }) => connection);
  }

  reserve(): Reservation<Connection> {
    let member: Member<Connection> | undefined;
    let isReleased = false;
    return {
      connection: () => {
        if (member === undefined && !isReleased && !this.#isClosed) member = this.#take();
        return member?.connection ?? this.#options.first;
      },
      fallBack: () => {
        if (member === undefined || isReleased) return false;
        if (this.#first.streams >= this.#options.callsMax() - SPARE_CALLS_MIN) return false;
        this.#release(member);
        member = this.#first;
        member.streams++;
        return true;
      },
      release: () => {
        if (member !== undefined && !isReleased) this.#release(member);
        isReleased = true;
      },
    };
  }

  /** Closes the added connections, and adds no more. */
  close(): void {
    this.#isClosed = true;
    for (const member of [...this.#members].slice(1)) this.#remove(member);
  }

  #take(): Member<Connection> {
    const streamsMax = Math.max(1, Math.floor(this.#options.callsMax() * STREAMS_PART));
    const member = [...this.#members].find(({ streams }) => streams < streamsMax) ?? this.#add(streamsMax);
    clearTimeout(member.idleTimer);
    member.streams++;
    return member;
  }

  #add(streamsMax: number): Member<Connection> {
    const { address, connect } = this.#options;
    if (this.#members.size >= CONNECTIONS_MAX) {
      const message = `this client has ${CONNECTIONS_MAX * streamsMax} streams to ${address}, that is its limit; close some readers or consumers`;
      throw new RefusalError('OVERLOADED', message);
    }
    const member = { connection: connect(), streams: 0 };
    this.#members.add(member);
    return member;
  }

  #release(member: Member<Connection>): void {
    member.streams--;
    if (member.streams > 0 || member === this.#first || this.#isClosed) return;
    member.idleTimer = setTimeout(() => this.#remove(member), IDLE_MILLISECONDS);
    member.idleTimer.unref?.();
  }

  #remove(member: Member<Connection>): void {
    clearTimeout(member.idleTimer);
    this.#members.delete(member);
    member.connection.close();
  }
}
