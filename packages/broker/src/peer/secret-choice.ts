import type { HostPort } from '../net/address.ts';
import type { ClusterSecret, ClusterSecrets } from './cluster-secret.ts';

/**
 * Chooses the secret for a dial. A handshake proves only one, and during a change a peer may know
 * only the old or only the new secret. So after a refusal, the next dial uses the other one.
 */
export class SecretChoice {
  /** The secrets that this node knows now. */
  readonly known: () => ClusterSecrets;
  /** The key that each address has refused last. It is emptied after a change. */
  readonly #refused = new Map<string, Buffer>();

  constructor(known: () => ClusterSecrets) {
    this.known = known;
  }

  choose({ host, port }: HostPort): ClusterSecret {
    const [current, next] = this.known();
    if (next !== undefined) return this.#refused.get(`${host}:${port}`)?.equals(current.key) ? next : current;
    this.#refused.clear();
    return current;
  }

  refused({ host, port }: HostPort, { key }: ClusterSecret): void {
    this.#refused.set(`${host}:${port}`, Buffer.from(key));
  }
}
