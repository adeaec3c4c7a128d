import type { AuditEvent } from '@seriatim/protocol';
import type { Identities, Identity } from '../access/identity.ts';
import { FairSet } from '../runtime/fair-set.ts';

/** Revocations that are remembered. A token of an older one is simply unknown. */
const REVOKED_MAX = 1_000;
/** Audit events of each kind that are kept. The identity with most events loses its oldest. */
const EVENTS_MAX = 2_000;
/** Evicting reads all events, so it waits until there are this many. */
const STORED_EVENTS_MAX = 5_000;

/** An identity that was revoked, and the random word of the request that did it. */
interface Revocation extends Pick<Identity, 'name' | 'tokenHash' | 'createdMs'> {
  readonly request: string;
}

/** A batch of audit events: the sender's boot number, and its batch counter. */
export interface BatchId {
  readonly bootNumber: number;
  readonly batch: number;
}

/** An {@link AccessTable} in an image. */
export interface AccessDocument {
  readonly identities: readonly Identity[];
  readonly revoked: readonly Revocation[];
  readonly events: readonly AuditEvent[];
  readonly batches: readonly (readonly [node: number, last: BatchId])[];
}

/** The identities and audit events in the meta state. */
export class AccessTable implements Identities {
  readonly identities: Map<string, Identity> = new Map();
  /** The last batch of events from each node. */
  readonly batches: Map<number, BatchId>;
  readonly #byToken = new Map<string, Identity>();
  revoked: readonly Revocation[];
  #events: AuditEvent[];

  constructor(document: AccessDocument = { identities: [], revoked: [], events: [], batches: [] }) {
    for (const identity of document.identities) this.add(identity);
    this.revoked = document.revoked;
    this.#events = [...document.events];
    this.batches = new Map(document.batches);
  }

  named(name: string): Identity | undefined {
    return this.identities.get(name);
  }

  withToken(tokenHash: string): Identity | undefined {
    return this.#byToken.get(tokenHash);
  }

  revokedName(tokenHash: string): string | undefined {
    return this.revoked.find((one) => one.tokenHash === tokenHash)?.name;
  }

  add(identity: Identity): void {
    this.identities.set(identity.name, identity);
    if (identity.tokenHash !== '') this.#byToken.set(identity.tokenHash, identity);
  }

  revoke({ name, tokenHash, createdMs }: Identity, request: string): void {
    this.identities.delete(name);
    this.#byToken.delete(tokenHash);
    this.revoked = [...this.revoked, { name, tokenHash, createdMs, request }].slice(-REVOKED_MAX);
  }

  /** The oldest first. */
  get events(): AuditEvent[] {
    const [actions, refusals] = [new FairSet<AuditEvent>(EVENTS_MAX), new FairSet<AuditEvent>(EVENTS_MAX)];
    const evicted = new Set(this.#events.map((one) => (one.refused ? refusals : actions).add(one.who, one)));
    return this.#events.filter((event) => !evicted.has(event));
  }

  record(events: readonly AuditEvent[]): void {
    if (this.#events.push(...events) > STORED_EVENTS_MAX) this.#events = this.events;
  }

  document(): AccessDocument {
    const { identities, revoked, batches } = this;
    return {
      identities: [...identities.values()],
      revoked,
      events: [...this.#events],
      batches: [...batches],
    };
  }
}
