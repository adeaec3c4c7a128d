import {
  type AuditEvent,
  type DescribeCallerResponse,
  drawToken,
  hashToken,
  type IdentityInfo,
  type IdentityLimits,
  type ListAuditEventsRequest,
  NO_LIMITS,
} from '@seriatim/protocol';
import { ClusterClient, callOptions } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import {
  type Check,
  fields,
  flag,
  invalidArgument,
  list,
  object,
  optional,
  options as optionsOf,
  wholeNumber,
} from '../contracts/arguments.ts';
import { nameText, uint32 } from '../contracts/request-checks.ts';

/** An application or a person that gets rights. */
export interface NewIdentity {
  readonly name: string;
  /** For example `produce:orders`, `consume:invoices-*`, `resolve:*`, `admin:*`. */
  readonly allow: readonly string[];
  /** What it may use on each node. Default: no limits. */
  readonly limits?: Partial<IdentityLimits> | undefined;
}

/** Refuses an unknown or undefined limit too: a wrong limit must not become "no limit". */
const LIMITS: Check<Partial<IdentityLimits>> = (value, field) =>
  Object.fromEntries(
    Object.entries(object(value, field)).map(([name, limit]) => {
      if (Object.hasOwn(NO_LIMITS, name)) return [name, wholeNumber()(limit, `${field}.${name}`)];
      throw invalidArgument(`${field}.${name}`, `it is not one of ${Object.keys(NO_LIMITS).join(', ')}`);
    }),
  );
const NEW_IDENTITY = fields<NewIdentity>({
  name: nameText,
  allow: (value, field) => list(nameText)(value ?? [], field),
  limits: optional(LIMITS),
});
const AUDIT_FILTER = optionsOf<Partial<ListAuditEventsRequest>>({
  limit: optional(uint32()),
  who: optional(nameText),
  withoutActions: optional(flag),
  withoutRefusals: optional(flag),
});

/** Manages who may do what. All calls except {@link caller} need the grant `admin:*`. */
export class AccessAdmin extends ClusterClient {
  /**
   * Creates an identity and returns its token. The cluster gets only a hash, so nobody can show the
   * token again. Throws IDENTITY_EXISTS.
   */
  async createToken(identity: NewIdentity, options: CallOptions = {}): Promise<string> {
    const token = drawToken();
    await this.#create(identity, hashToken(token), options);
    return token;
  }

  /** Gives rights to all client certificates with this common name. Throws IDENTITY_EXISTS. */
  allowCertificate(identity: NewIdentity, options: CallOptions = {}): Promise<void> {
    return this.#create(identity, '', options);
  }

  async list(options: CallOptions = {}): Promise<readonly IdentityInfo[]> {
    return (await this.majorityView('ListIdentities', {}, callOptions(options))).identities;
  }

  /** Removes an identity; the nodes close its connections. Throws UNKNOWN_IDENTITY. */
  async revoke(name: string, options: CallOptions = {}): Promise<void> {
    return this.remove(
      'RevokeIdentity',
      { name: nameText(name, 'name') },
      callOptions(options),
      'UNKNOWN_IDENTITY',
    );
  }

  /** The identity of this client. */
  async caller(options: CallOptions = {}): Promise<DescribeCallerResponse> {
    return this.call('DescribeCaller', {}, callOptions(options));
  }

  /** Administrative actions and refused access, newest first. */
  async audit(
    filter: Partial<ListAuditEventsRequest> = {},
    options: CallOptions = {},
  ): Promise<readonly AuditEvent[]> {
    const given = AUDIT_FILTER(filter, 'filter');
    const request = { limit: 0, who: '', withoutActions: false, withoutRefusals: false, ...given };
    return (await this.majorityView('ListAuditEvents', request, callOptions(options))).events;
  }

  async #create(identity: NewIdentity, tokenHash: string, options: CallOptions): Promise<void> {
    const { name, allow, limits } = NEW_IDENTITY(identity, 'identity');
    await this.call(
      'CreateIdentity',
      { name, grants: allow, limits: { ...NO_LIMITS, ...limits }, tokenHash },
      callOptions(options),
    );
  }
}
