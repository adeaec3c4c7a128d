/** Commands on identities and audit events. */
import type { AuditEvent } from '@seriatim/protocol';
import type { Identity } from '../../access/identity.ts';
import type { BatchId } from '../access-table.ts';
import type { MetaTables } from '../meta-tables.ts';
import { DONE, type Done, type Refused, refused } from '../model.ts';

const IDENTITIES_MAX = 10_000;

/** Adds an identity. A late copy of the command does not bring a revoked one back. */
export function createIdentity({ access }: MetaTables, identity: Identity): Done | Refused {
  const { name, tokenHash, createdMs } = identity;
  const known = access.named(name);
  if (known !== undefined) {
    const content = (one: Identity): string => JSON.stringify([one.tokenHash, one.grants, one.limits]);
    if (content(known) === content(identity)) return DONE;
    return refused('IDENTITY_EXISTS', `"${name}" exists; revoke it first, or choose another name`);
  }
  const wasUsed =
    tokenHash === ''
      ? access.revoked.some((one) => one.name === name && one.createdMs === createdMs)
      : (access.withToken(tokenHash) ?? access.revokedName(tokenHash)) !== undefined;
  if (wasUsed) return refused('IDENTITY_EXISTS', 'these credentials were used before; create new ones');
  if (access.identities.size >= IDENTITIES_MAX) {
    return refused('INVALID_REQUEST', `the cluster has ${IDENTITIES_MAX} identities, its limit; revoke some`);
  }
  access.add(identity);
  return DONE;
}

/** Removes an identity. `request` is a random word, by which a second copy is recognised. */
export function revokeIdentity(
  { access }: MetaTables,
  { name, request }: { readonly name: string; readonly request: string },
): Done | Refused {
  if (access.revoked.some((one) => one.request === request)) return DONE;
  const identity = access.named(name);
  if (identity === undefined) return refused('UNKNOWN_IDENTITY', `no identity has the name "${name}"`);
  access.revoke(identity, request);
  return DONE;
}

/** Stores a node's batch of audit events, once. */
export function recordAudit(
  { access }: MetaTables,
  command: BatchId & { readonly node: number; readonly events: readonly AuditEvent[] },
): Done {
  const { node, bootNumber, batch, events } = command;
  const last = access.batches.get(node);
  if (last?.bootNumber === bootNumber && last.batch >= batch) return DONE;
  access.batches.set(node, { bootNumber, batch });
  access.record(events);
  return DONE;
}
