import type { AuditEvent, ListAuditEventsRequest } from '@seriatim/protocol';
import { callOptions } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import { flag, optional, options as optionsOf } from '../contracts/arguments.ts';
import { uint32 } from '../contracts/request-checks.ts';
import { narrowedBy, oneName } from './places.ts';

/** Reads the audit log. This needs the grant `admin:*`. */
export interface AuditCalls {
  /** Administrative actions and refused access, newest first. */
  list(filter?: Partial<ListAuditEventsRequest>, options?: CallOptions): Promise<readonly AuditEvent[]>;
}

const AUDIT_FILTER = optionsOf<Partial<ListAuditEventsRequest>>({
  limit: optional(uint32()),
  who: oneName,
  withoutActions: optional(flag),
  withoutRefusals: optional(flag),
});
const filterIn = narrowedBy((given) => AUDIT_FILTER(given, 'filter'), 'who');

/** Makes the calls of `cluster.admin.audit`. */
export function auditCalls(sender: RequestSender): AuditCalls {
  return {
    async list(filter = {}, options = {}) {
      const given = filterIn(filter);
      const request = { limit: 0, who: '', withoutActions: false, withoutRefusals: false, ...given };
      return (await sender.majorityView('ListAuditEvents', request, callOptions(options))).events;
    },
  };
}
