/** What the access checks need of the meta shard. */
import type { IdentityLimits } from '@seriatim/protocol';

/** An application or a person, with its rights. It never changes. */
export interface Identity {
  readonly name: string;
  readonly grants: readonly string[];
  readonly limits: IdentityLimits;
  /** Empty: it proves itself with a certificate. */
  readonly tokenHash: string;
  readonly createdMs: number;
}

/** Name of the identity whose token is in a node's `adminTokenFile`. */
export const BOOTSTRAP_NAME = 'bootstrap';

/** The identities in this node's replica of the meta state. */
export interface Identities {
  named(name: string): Identity | undefined;
  withToken(tokenHash: string): Identity | undefined;
  /** The former owner of a token that was revoked lately. */
  revokedName(tokenHash: string): string | undefined;
}
