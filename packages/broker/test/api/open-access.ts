import type { Clock } from '@seriatim/multiraft';
import { AuditLog } from '../../src/access/audit-log.ts';
import { Guard } from '../../src/access/guard.ts';
import type { AccessAdmin } from '../../src/access/identity.ts';
import type { Desk } from '../../src/api/admin/overview-service.ts';
import { Api } from '../../src/api/api.ts';
import type { FrontDoor } from '../../src/api/front-door.ts';
import type { MetaNodeAdmin } from '../../src/control/admin/nodes.ts';
import { MetaState } from '../../src/meta/state.ts';
import type { Security } from '../../src/node/security.ts';

/** The security of a node that asks for no credentials. */
export function noSecurity(clock: Clock): Security {
  const audit = new AuditLog(1, clock, () => {});
  return { audit, guard: new Guard({ clock, audit, secured: false, bootstrapHash: () => null }), tls: null };
}

/** What a gRPC server needs to serve a front door to everybody. */
export function openAccess({
  door,
  clock,
}: {
  readonly door: FrontDoor;
  readonly clock: Clock;
}): Security & { api: Api } {
  return {
    ...noSecurity(clock),
    api: new Api({
      door,
      clock,
      view: new MetaState(),
      access: {} as AccessAdmin,
      desk: {} as Desk,
      nodes: {} as MetaNodeAdmin,
      backup: {} as never,
    }),
  };
}
