import type { Clock } from '@seriatim/multiraft';
import type { ClientExpiry } from '../contracts/credentials.ts';

/** Most clients in a node's report and metrics. */
const REPORTED_CLIENTS_MAX = 20;
/** A client that has left is remembered for this long, so that a daily job is never forgotten. */
const REMEMBER_MILLISECONDS = 25 * 3_600_000;

interface Uses {
  /** One for each open connection. */
  readonly open: Set<{ readonly expiresAt: number }>;
  /** The expiry of the certificate that the newest connection has shown. */
  newest: number;
  leftAt: number;
}

/**
 * Knows when the certificates of admitted clients expire. Many processes can share a name, so the
 * earliest certificate that is still in use counts.
 */
export class ClientCertificates {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #byName = new Map<string, Uses>();

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Notes a connection. Call the result when it ends. */
  use(name: string, expiresAt: number): () => void {
    const uses = this.#byName.get(name) ?? { open: new Set(), newest: expiresAt, leftAt: 0 };
    const connection = { expiresAt };
    this.#byName.set(name, uses);
    uses.open.add(connection);
    uses.newest = expiresAt;
    return () => {
      uses.open.delete(connection);
      uses.leftAt = this.#clock.now();
    };
  }

  /** Forgets the clients that were revoked, or have left long ago. */
  prune(isAllowed: (name: string) => boolean): void {
    const longAgo = this.#clock.now() - REMEMBER_MILLISECONDS;
    for (const [name, { open, leftAt }] of this.#byName) {
      if (open.size === 0 && (leftAt < longAgo || !isAllowed(name))) this.#byName.delete(name);
    }
  }

  /** The clients whose certificates expire first. */
  soonest(): ClientExpiry[] {
    const all = [...this.#byName].map(([name, { open, newest }]) => ({
      name,
      expiresAt: [...open].reduce((least, { expiresAt }) => Math.min(least, expiresAt), newest),
    }));
    return all.sort((a, b) => a.expiresAt - b.expiresAt).slice(0, REPORTED_CLIENTS_MAX);
  }
}
