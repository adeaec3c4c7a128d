import type { NewIdentity } from '@seriatim/client';
import {
  type AuditEvent,
  type IdentityInfo,
  type IdentityLimits,
  NO_LIMITS,
  protoName,
} from '@seriatim/protocol';
import { fromNow } from '@seriatim/protocol/words';
import { detailCallOf, say, withAdmin } from '../options/clients.ts';
import type { CommonOptions } from '../options/usage.ts';
import { type Columns, prose, writeFields, writeTable } from '../output/table.ts';
import { note, type Terminal, write, writeJson } from '../output/terminal.ts';
import { noneText, reading, unknownField } from './outage.ts';

const NOT_SECURED = 'This node is not secured: it asks for no credentials, and everybody may do everything.';

type NameOptions = CommonOptions & { readonly name: string };

/** Options of the commands that give rights. */
export interface RightsOptions extends NameOptions, Partial<IdentityLimits> {
  readonly allow?: readonly string[];
}

/** Options of `audit`. */
export interface AuditOptions extends CommonOptions {
  readonly who?: string;
  readonly actions?: boolean;
  readonly refused?: boolean;
  readonly limit: number;
}

const IDENTITIES: Columns<IdentityInfo> = {
  Name: ({ name }) => name,
  Kind: ({ certificate }) => (certificate ? 'certificate' : 'token'),
  Allowed: ({ grants }) => prose(grants.join(' ')),
  Limits: ({ limits }) =>
    prose(
      Object.entries(limits ?? {})
        .flatMap(([name, value]) => (value === 0 ? [] : `${protoName(name)}=${value}`))
        .join(' '),
    ),
  Created: ({ createdMs }) => fromNow(createdMs),
};

const EVENTS: Columns<AuditEvent> = {
  Time: ({ timeMs }) => `${new Date(timeMs).toISOString().slice(0, 19)}Z`,
  Node: ({ node }) => node,
  Who: ({ who }) => who || '-',
  From: ({ address }) => address,
  Action: ({ action }) => action,
  Result: ({ code, count }) => (count > 1 ? `${code} (${count} times)` : code),
  Detail: ({ detail }) => prose(detail),
};

/** `token create` */
export async function createToken(terminal: Terminal, options: RightsOptions): Promise<void> {
  const { name } = options;
  const token = await withAdmin(options, async (admin, call) => {
    if ((await admin.identities.caller(call)).name === '') note(terminal, NOT_SECURED);
    return admin.identities.create(identityOf(options), call);
  });
  if (options.json) await writeJson(terminal, { name, token });
  else {
    await write(terminal.stdout, `${token}\n`);
    note(terminal, `Created the token of "${name}". Keep it now: nobody can show it again.`);
  }
  await noteUnmatchedGrants(terminal, options);
}

/** Points to typing errors. The rights are given already, so a failed look-up fails no command. */
async function noteUnmatchedGrants(terminal: Terminal, options: RightsOptions): Promise<void> {
  const grants = (options.allow ?? []).filter((grant) => !grant.endsWith(':*'));
  if (grants.length === 0) return;
  const topics = await withAdmin(options, (admin) => admin.topics.list(detailCallOf(options))).catch(
    () => null,
  );
  if (topics === null) return;
  for (const grant of grants) {
    const pattern = grant.slice(grant.indexOf(':') + 1);
    const matches = (name: string): boolean =>
      pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
    if (!topics.some(({ name }) => matches(name)))
      note(
        terminal,
        `No topic matches ${grant} now. The right also applies to topics that you create later.`,
      );
  }
}

/** `certificates allow` */
export async function allowCertificate(terminal: Terminal, options: RightsOptions): Promise<void> {
  const { name } = options;
  await withAdmin(options, (admin, call) => admin.identities.createForCertificate(identityOf(options), call));
  await say(terminal, options, { name }, `Certificates with the name "${name}" have these rights now.`);
  await noteUnmatchedGrants(terminal, options);
}

/** `token list` */
export async function listIdentities(terminal: Terminal, options: CommonOptions): Promise<void> {
  await reading(terminal, options, async (admin, call, outage) => {
    const identities = await admin.identities.list(call);
    if (options.json) return writeJson(terminal, { identities, ...unknownField(outage) });
    const empty = noneText(outage, 'identities', 'No identities. `seriatim token create` adds one.');
    await writeTable(terminal, identities, IDENTITIES, empty);
  });
}

/** `token revoke` */
export async function revokeIdentity(terminal: Terminal, options: NameOptions): Promise<void> {
  const { name } = options;
  await withAdmin(options, (admin, call) => admin.identities.delete(name, call));
  await say(terminal, options, { name }, `Revoked "${name}".`);
}

/** `whoami` */
export async function describeCaller(terminal: Terminal, options: CommonOptions): Promise<void> {
  const caller = await withAdmin(options, (admin, call) => admin.identities.caller(call));
  if (options.json || caller.name === '') await say(terminal, options, caller, NOT_SECURED);
  else await writeFields(terminal, { Name: caller.name, Allowed: prose(caller.grants.join(' ')) });
}

/** `audit` */
export async function listAuditEvents(terminal: Terminal, options: AuditOptions): Promise<void> {
  const { limit, who, actions = false, refused = false } = options;
  const filter = {
    limit,
    ...(who !== undefined && { who }),
    withoutActions: refused && !actions,
    withoutRefusals: actions && !refused,
  };
  await reading(terminal, options, async (admin, call, outage) => {
    const events = await admin.audit.list(filter, call);
    if (options.json) await writeJson(terminal, { events, ...unknownField(outage) });
    else await writeTable(terminal, events, EVENTS, noneText(outage, 'such events', 'No events.'));
  });
}

function identityOf({ name, allow = [], ...options }: RightsOptions): NewIdentity {
  return {
    name,
    allow,
    limits: Object.fromEntries(Object.entries(options).filter(([key]) => key in NO_LIMITS)),
  };
}
