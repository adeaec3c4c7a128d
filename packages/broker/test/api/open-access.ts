import type { Clock } from '@seriatim/multiraft';
import { AuditLog } from '../../src/access/audit-log.ts';
import { Guard } from '../../src/access/guard.ts';
import type { Api } from '../../src/api/api.ts';
import type { Security } from '../../src/node/security.ts';

/** The security of a node that asks for no credentials. */
export function noSecurity(clock: Clock): Pick<Security, 'audit' | 'guard' | 'tls'> {
  const audit = new AuditLog(1, clock, () => {});
  return { audit, guard: new Guard({ clock, audit, secured: false, bootstrapHashes: () => [] }), tls: null };
}

/** What a gRPC server needs to serve a node's API to everybody. */
export const openAccess = ({ client, clock }: { client: { api: Api }; clock: Clock }) => ({
  ...noSecurity(clock),
  api: client.api,
});
