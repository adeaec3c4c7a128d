import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Clock } from '@seriatim/multiraft';
import { CLUSTER_HEADER, hashToken, IDENTITY_NAME, NO_LIMITS, RefusalError } from '@seriatim/protocol';
import type { AuditLog } from './audit-log.ts';
import { type AdmitRelayed, Caller, type Origin } from './caller.ts';
import { ClientCertificates } from './client-certificates.ts';
import { BOOTSTRAP_NAME, type Identities, type Identity } from './identity.ts';
import { Quota } from './quota.ts';

/** How often the guard looks for connections whose credentials have ended, milliseconds. */
const LOOK_MILLISECONDS = 250;
/** Longest wait for the newest identities, milliseconds. */
const CATCH_UP_MILLISECONDS = 1_000;

/** Every caller of a node that is not secured. */
export const ANYBODY: Identity = {
  name: '',
  grants: ['admin:*'],
  limits: NO_LIMITS,
  tokenHash: '',
  createdMs: 0,
};

/** What the guard needs from the start. */
export interface GuardOptions {
  readonly clock: Clock;
  readonly audit: AuditLog;
  /** False: nobody needs credentials. */
  readonly secured: boolean;
  /** Hashes of the token in `adminTokenFile`, and of its successor during a change. */
  readonly bootstrapHashes: () => readonly string[];
  /** When the authority of a client's certificate expires, if the node knows that. */
  readonly authorityEndOf?: (certificate: Buffer) => number | undefined;
}

/** Where the guard looks identities up. */
export interface IdentitySource {
  readonly identities: () => Identities;
  /** Brings them up to date. Rejects with NOT_READY by `deadline`. */
  readonly catchUp: (deadline: number) => Promise<void>;
}

/**
 * The ids of a node's cluster. Clients know the one in the meta state, which is empty until the
 * node has caught up. The one on disk differs from it after `restore-set-aside`.
 */
export interface OwnCluster {
  readonly state: { readonly clusterId: string };
  readonly storedId: string;
  /** The cluster was formed or restored for this run of the node. */
  readonly isNew: boolean;
}

/** What a caller has shown. `fault` says why it can't be valid. */
type Credentials =
  | { readonly type: 'token'; readonly hash: string }
  | { readonly type: 'certificate'; readonly name: string; readonly expiresAt: number; readonly raw: Buffer }
  | { readonly type: 'none'; readonly fault: string };

interface Admission {
  readonly caller: Caller;
  readonly credentials: Credentials;
  readonly release: () => void;
}

/**
 * Finds out who calls. It checks credentials once for each connection. It closes a connection whose
 * token was revoked or whose certificate has expired, and so ends its streams. If other callers
 * share the connection, it ends only the calls of that one.
 */
export class Guard {
  /** It is set before the node serves its first call. */
  cluster: OwnCluster | null = null;
  readonly clientCertificates: ClientCertificates;
  readonly #options: GuardOptions;
  /** The callers of each connection, by their header `authorization`. A proxy may have several. */
  readonly #admitted = new Map<Socket, Map<string, Admission>>();
  /** The admitted connections that take no new calls because of their age, the oldest first. */
  readonly #retired = new Set<Socket>();
  readonly #quotas = new Map<string, { readonly identity: Identity; readonly quota: Quota }>();
  /** How to end each relayed stream that this node serves. */
  readonly #relayed = new Map<Origin, (refusal: RefusalError) => void>();
  #source: IdentitySource | null = null;
  #cancelLook: () => void = () => {};

  constructor(options: GuardOptions) {
    this.#options = options;
    this.clientCertificates = new ClientCertificates(options.clock);
    if (options.secured) this.#look();
  }

  get secured(): boolean {
    return this.#options.secured;
  }

  /**
   * Call this when the node has caught up after its start. Before that it may not know of a
   * revocation, so it accepts only the bootstrap token.
   */
  lookUpIn(source: IdentitySource): void {
    this.#source = source;
  }

  stop(): void {
    this.#cancelLook();
  }

  /** True once a caller on this connection has shown valid credentials. */
  knows(socket: Socket): boolean {
    return this.#admitted.has(socket);
  }

  /**
   * The connection takes no new calls. Its streams may never end, so it gives way to a new one if
   * an identity has reached its limit of connections.
   */
  retired(socket: Socket): void {
    if (this.knows(socket)) this.#retired.add(socket);
  }

  /**
   * The caller of a call. Rejects with UNAUTHENTICATED, LIMIT_EXCEEDED (connections), or NOT_READY
   * if this node may not have heard of the identity yet. Before that, it rejects with WRONG_CLUSTER
   * or NEW_CLUSTER if the call names another `cluster`: its credentials are not meant for this one.
   */
  async identify(
    socket: Socket,
    authorization: string | undefined,
    action: string,
    cluster: unknown = '',
  ): Promise<Caller> {
    if (cluster !== '') this.#requireCluster(cluster);
    const { audit, clock, secured } = this.#options;
    const header = secured ? (authorization ?? '') : '';
    const known = this.#admitted.get(socket)?.get(header);
    if (known !== undefined && this.#exists(known.caller.identity)) return known.caller;
    const address = socket.remoteAddress ?? '';
    const credentials = credentialsOf(socket, header);
    if (this.#find(credentials) === undefined && credentials.type !== 'none') {
      if (this.#source === null) throw new RefusalError('NOT_READY', 'this node is starting; try again');
      await this.#source.catchUp(clock.now() + CATCH_UP_MILLISECONDS);
    }
    const identity = this.#find(credentials);
    if (identity !== undefined) return this.#admit(socket, header, { identity, credentials, action });
    const { who, detail } = this.#explain(credentials);
    audit.refused({ who, address, action, detail, code: 'UNAUTHENTICATED' });
    throw new RefusalError('UNAUTHENTICATED', detail);
  }

  /** Admits a caller whose credentials another node has checked. */
  readonly admitRelayed: AdmitRelayed = (origin, end) => {
    const identity = this.#findRelayed(origin);
    if (identity === undefined) {
      const message = `the node that must serve the call does not know the identity "${origin.name}"; try again`;
      throw new RefusalError('NOT_READY', message);
    }
    const caller = new Caller(identity, origin.address, this.#quotaOf(identity), this.#options.audit);
    if (end === null) return { caller, release: () => {} };
    const release = caller.hold('Consume', 'streams');
    this.#relayed.set(origin, end);
    return { caller, release: () => this.#relayed.delete(origin) && release() };
  };

  #findRelayed({ name, createdMs }: Origin): Identity | undefined {
    if (!this.secured) return ANYBODY;
    // Each node has its own bootstrap token, so only the relaying node can check it.
    if (name === BOOTSTRAP_NAME) return { ...ANYBODY, name };
    const identity = this.#source?.identities().named(name);
    return identity?.createdMs === createdMs ? identity : undefined;
  }

  #requireCluster(named: unknown): void {
    if (this.cluster === null) return;
    const { state, storedId, isNew } = this.cluster;
    if (named === (state.clusterId || storedId)) return;
    if (state.clusterId === '') throw new RefusalError('NOT_READY', 'this node is starting; try again');
    const code = isNew ? 'NEW_CLUSTER' : 'WRONG_CLUSTER';
    throw new RefusalError(code, `this node is not in the cluster that ${CLUSTER_HEADER} names`);
  }

  #admit(
    socket: Socket,
    header: string,
    { identity, credentials, action }: { identity: Identity; credentials: Credentials; action: string },
  ): Caller {
    const admissions = this.#admitted.get(socket) ?? new Map<string, Admission>();
    const known = admissions.get(header);
    if (known !== undefined && isSame(known.caller.identity, identity)) return known.caller;
    // The name was revoked and created again. Streams with its former rights must end.
    if (known !== undefined) socket.destroy();
    if (socket.destroyed) throw new RefusalError('NOT_READY', 'the connection is closed; connect again');
    const quota = this.#quotaOf(identity);
    if (!this.#retired.has(socket) && quota.refusal('connections') !== null) this.#dismissRetired(identity);
    const caller = new Caller(identity, socket.remoteAddress ?? '', quota, this.#options.audit);
    const releaseQuota = caller.hold(action, 'connections');
    const releaseCertificate = this.#noteCertificate(credentials);
    const release = (): void => {
      releaseQuota();
      releaseCertificate?.();
    };
    admissions.set(header, { caller, credentials, release });
    if (this.#admitted.has(socket)) return caller;
    this.#admitted.set(socket, admissions);
    socket.once('close', () => {
      this.#admitted.delete(socket);
      this.#retired.delete(socket);
      for (const { release } of admissions.values()) release();
    });
    return caller;
  }

  #noteCertificate(credentials: Credentials): (() => void) | undefined {
    if (credentials.type !== 'certificate') return undefined;
    const { name, expiresAt, raw } = credentials;
    const authorityEnd = this.#options.authorityEndOf?.(raw) ?? expiresAt;
    return this.clientCertificates.use(name, Math.min(expiresAt, authorityEnd));
  }

  #dismissRetired(identity: Identity): void {
    for (const socket of this.#retired) {
      for (const [header, admission] of this.#admitted.get(socket) ?? []) {
        if (!isSame(identity, admission.caller.identity)) continue;
        this.#dismiss(socket, header, admission);
        return;
      }
    }
  }

  #dismiss(socket: Socket, header: string, { caller, release }: Admission): void {
    const admissions = this.#admitted.get(socket);
    admissions?.delete(header);
    release();
    if (admissions?.size === 0) socket.destroy();
    else caller.revoke();
  }

  #find(credentials: Credentials): Identity | undefined {
    if (!this.secured) return ANYBODY;
    const identities = this.#source?.identities();
    switch (credentials.type) {
      case 'token': {
        const { hash } = credentials;
        if (this.#options.bootstrapHashes().includes(hash))
          return { ...ANYBODY, name: BOOTSTRAP_NAME, tokenHash: hash };
        return identities?.withToken(hash);
      }
      case 'certificate': {
        const identity = identities?.named(credentials.name);
        const isValid = credentials.expiresAt >= this.#options.clock.wallTime();
        return isValid && identity?.tokenHash === '' ? identity : undefined;
      }
      case 'none':
        return undefined;
    }
  }

  #explain(credentials: Credentials): { readonly who: string; readonly detail: string } {
    switch (credentials.type) {
      case 'token': {
        const who = this.#source?.identities().revokedName(credentials.hash) ?? '';
        return { who, detail: who === '' ? 'the token is not known' : 'the token was revoked' };
      }
      case 'certificate': {
        const { name } = credentials;
        return { who: name, detail: `the certificate "${name}" has no rights in this cluster` };
      }
      case 'none':
        return { who: '', detail: credentials.fault };
    }
  }

  #exists(identity: Identity): boolean {
    if (!this.secured) return true;
    if (identity.name === BOOTSTRAP_NAME) return this.#options.bootstrapHashes().includes(identity.tokenHash);
    return isSame(identity, this.#source?.identities().named(identity.name));
  }

  #quotaOf(identity: Identity): Quota {
    const known = this.#quotas.get(identity.name);
    if (known !== undefined && isSame(identity, known.identity)) return known.quota;
    const quota = new Quota(this.#options.clock, identity);
    this.#quotas.set(identity.name, { identity, quota });
    return quota;
  }

  #look(): void {
    for (const [socket, admissions] of this.#admitted) {
      for (const [header, admission] of admissions) {
        if (isSame(admission.caller.identity, this.#find(admission.credentials))) continue;
        this.#dismiss(socket, header, admission);
      }
    }
    for (const [origin, end] of this.#relayed) {
      if (this.#findRelayed(origin) !== undefined) continue;
      end(new RefusalError('UNAUTHENTICATED', `the identity "${origin.name}" was revoked`));
    }
    for (const [name, { identity }] of this.#quotas) if (!this.#exists(identity)) this.#quotas.delete(name);
    this.clientCertificates.prune((name) => this.#source?.identities().named(name)?.tokenHash === '');
    this.#cancelLook = this.#options.clock.after(LOOK_MILLISECONDS, () => this.#look());
  }
}

/** Compares values, because a new image of the meta state brings new objects. */
const isSame = (one: Identity, other: Identity | undefined): boolean =>
  one.name === other?.name && one.tokenHash === other.tokenHash && one.createdMs === other.createdMs;

const none = (fault: string): Credentials => ({ type: 'none', fault });

/** Converting a certificate is slow, so it is done once for each connection. */
const certificates = new WeakMap<Socket, Credentials>();

/** A token takes precedence over a certificate. */
function credentialsOf(socket: Socket, header: string): Credentials {
  if (header !== '') {
    const token = /^Bearer (\S+)$/i.exec(header)?.[1];
    if (token === undefined) return none('the header "authorization" must be "Bearer TOKEN"');
    return { type: 'token', hash: hashToken(token) };
  }
  const credentials = certificates.get(socket) ?? certificateOf(socket);
  certificates.set(socket, credentials);
  return credentials;
}

function certificateOf(socket: Socket): Credentials {
  const certificate = socket instanceof TLSSocket ? socket.getPeerCertificate() : null;
  if (!(socket instanceof TLSSocket) || certificate?.raw === undefined) {
    return none('this cluster needs a token, or a certificate from its clientCertificateNetworks');
  }
  if (!socket.authorized) return none(`the client certificate is not valid: ${socket.authorizationError}`);
  const name: unknown = certificate.subject?.CN;
  if (typeof name !== 'string' || !IDENTITY_NAME.test(name)) {
    return none('the client certificate needs one common name of the characters A-Z a-z 0-9 . _ @ -');
  }
  return { type: 'certificate', name, expiresAt: Date.parse(certificate.valid_to), raw: certificate.raw };
}
