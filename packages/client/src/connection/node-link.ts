import type { BrokerConnection, ClientClock } from '../contracts/ports.ts';
import { Backoff } from '../runtime/backoff.ts';

/** Pause after a failed connection. It doubles with each failure. */
const PAUSE = { first: 100, max: 1000 };
/** For this long, the client expects that a new connection is about to be ready. */
const NEW_MILLISECONDS = 500;

/** A node's connection, and the pause after its failures. */
export class NodeLink {
  readonly address: string;
  readonly connection: BrokerConnection;
  readonly #clock: ClientClock;
  readonly #backoff: Backoff;
  readonly #newUntil: number;
  #pausedUntil = 0;
  #hasWorked = false;
  #problem: string | null = null;

  constructor(address: string, connection: BrokerConnection, clock: ClientClock) {
    this.address = address;
    this.connection = connection;
    this.#clock = clock;
    this.#backoff = new Backoff(PAUSE, clock);
    this.#newUntil = clock.now() + NEW_MILLISECONDS;
  }

  /** Why the last request reached no broker. Null after a success. */
  get problem(): string | null {
    return this.#problem;
  }

  /** End of the current pause, monotonic milliseconds. It lies in the past if there is no pause. */
  get pausedUntil(): number {
    return this.#pausedUntil;
  }

  /**
   * True if the client can send requests to the node. After a failure, the connection must be ready
   * first, because requests to a frozen node would only time out.
   */
  get usable(): boolean {
    if (this.#pausedUntil > this.#clock.now()) return false;
    return this.#backoff.failures === 0 || this.connection.ready();
  }

  /** True if the link is usable and connected. If it is not connected, it starts to connect. */
  get ready(): boolean {
    return this.usable && this.connection.ready();
  }

  /** True if the link is ready, or so new that it is worth a wait. */
  get promising(): boolean {
    return this.ready || (this.usable && this.#clock.now() < this.#newUntil);
  }

  /** An address that has never worked comes last: it might drop packets, and cost a timeout. */
  isBetterThan(other: NodeLink): boolean {
    return (this.#rank - other.#rank || this.#pausedUntil - other.#pausedUntil) < 0;
  }

  get #rank(): number {
    if (this.promising) return this.ready ? 0 : 1;
    return this.#hasWorked ? 2 : 3;
  }

  succeeded(): void {
    this.#hasWorked = true;
    this.#problem = null;
    this.#backoff.succeeded();
    this.#pausedUntil = 0;
  }

  /** Notes that no broker answered. Another copy of the library may pass no error. */
  failed(error?: Error): void {
    this.#problem = error?.message ?? null;
    this.#pausedUntil = this.#clock.now() + this.#backoff.failed();
  }
}
