import {
  type DescribeCallerResponse,
  drawToken,
  hashToken,
  type IdentityInfo,
  type IdentityLimits,
  NO_LIMITS,
} from '@seriatim/protocol';
import { callOptions } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import {
  type Check,
  fields,
  invalidArgument,
  list,
  object,
  optional,
  wholeNumber,
} from '../contracts/arguments.ts';
import { nameText } from '../contracts/request-checks.ts';

/** Manages who may do what. All calls except {@link caller} need the grant `admin:*`. */
export interface IdentityCalls {
  /**
   * Creates an identity and returns its token. The cluster gets only a hash, so nobody can show the
   * token again. Throws IDENTITY_EXISTS.
   */
  create(identity: NewIdentity, options?: CallOptions): Promise<string>;

  /** Gives rights to all client certificates with this common name. Throws IDENTITY_EXISTS. */
  createForCertificate(identity: NewIdentity, options?: CallOptions): Promise<void>;

  /** Lists the identities with their grants and limits. */
  list(options?: CallOptions): Promise<readonly IdentityInfo[]>;

  /** Removes an identity; the nodes close its connections. Throws UNKNOWN_IDENTITY. */
  delete(name: string, options?: CallOptions): Promise<void>;

  /** The identity of this client. */
  caller(options?: CallOptions): Promise<DescribeCallerResponse>;
}

/** An application or a person that gets rights. */
export interface NewIdentity {
  readonly name: string;
  /** For example `produce:orders`, `consume:invoices-*`, `resolve:*`, `admin:*`. */
  readonly allow: readonly string[];
  /**
   * What it may use on each node.
   * @defaultValue no limits
   */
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

/** Makes the calls of `cluster.admin.identities`. */
export function identityCalls(sender: RequestSender): IdentityCalls {
  return {
    async create(identity, options = {}) {
      const token = drawToken();
      await createIdentity(sender, identity, hashToken(token), options);
      return token;
    },

    createForCertificate(identity, options = {}) {
      return createIdentity(sender, identity, '', options);
    },

    async list(options = {}) {
      return (await sender.majorityView('ListIdentities', {}, callOptions(options))).identities;
    },

    async delete(name, options = {}) {
      return sender.remove(
        'RevokeIdentity',
        { name: nameText(name, 'name') },
        callOptions(options),
        'UNKNOWN_IDENTITY',
      );
    },

    async caller(options = {}) {
      return sender.call('DescribeCaller', {}, callOptions(options));
    },
  };
}

/** An empty `tokenHash` stands for client certificates. */
async function createIdentity(
  sender: RequestSender,
  identity: NewIdentity,
  tokenHash: string,
  options: CallOptions,
): Promise<void> {
  const { name, allow, limits } = NEW_IDENTITY(identity, 'identity');
  await sender.call(
    'CreateIdentity',
    { name, grants: allow, limits: { ...NO_LIMITS, ...limits }, tokenHash },
    callOptions(options),
  );
}
