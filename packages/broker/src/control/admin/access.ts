import {
  type AuditEvent,
  type CreateIdentityRequest,
  IDENTITY_NAME,
  NO_LIMITS,
  RefusalError,
} from '@seriatim/protocol';
import { BACKUP_GRANT, GRANT, RIGHTS } from '@seriatim/protocol/grants';
import { BOOTSTRAP_NAME, type Identity } from '../../access/identity.ts';
import type { ControlContext } from '../context.ts';

const GRANTS_MAX = 64;
/** What storing a batch of audit events may take. */
const RECORD_MILLISECONDS = 5_000;

type Context = Pick<ControlContext, 'node' | 'bootNumber' | 'clock' | 'state' | 'submitChecked' | 'token'>;

/** Changes and lists identities. Deadlines are monotonic milliseconds. */
export class MetaAccessAdmin {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  async create({ name, grants, limits, tokenHash }: CreateIdentityRequest, deadline: number): Promise<void> {
    checkName(name);
    if (grants.length > GRANTS_MAX) throw invalid(`${grants.length} grants, the limit is ${GRANTS_MAX}`);
    const wrong = grants.find((grant) => !GRANT.test(grant) && grant !== BACKUP_GRANT);
    if (wrong?.startsWith('backup:'))
      throw invalid(`a backup has all topics, so its grant is ${BACKUP_GRANT}`);
    if (wrong !== undefined) {
      const rule = `RIGHT is one of ${RIGHTS.join(', ')}; TOPIC is a name, or a prefix with * at its end`;
      throw invalid(`the grant ${JSON.stringify(wrong.slice(0, 150))} is not RIGHT:TOPIC. ${rule}`);
    }
    if (!/^(?:[0-9a-f]{64})?$/.test(tokenHash)) throw invalid('token_hash must be 64 of [0-9a-f], or empty');
    const identity = { name, grants, tokenHash, limits: limits ?? NO_LIMITS };
    await this.#context.submitChecked(
      { type: 'createIdentity', ...identity, createdMs: this.#context.clock.wallTime() },
      deadline,
    );
  }

  async revoke(name: string, deadline: number): Promise<void> {
    checkName(name);
    await this.#context.submitChecked(
      { type: 'revokeIdentity', name, request: this.#context.token() },
      deadline,
    );
  }

  identities(): readonly Identity[] {
    return [...this.#context.state.access.identities.values()];
  }

  auditEvents(): readonly AuditEvent[] {
    return this.#context.state.access.events;
  }

  /** Stores a batch of this node's audit events. */
  async record(batch: number, events: readonly AuditEvent[]): Promise<void> {
    const { node, bootNumber, clock } = this.#context;
    await this.#context.submitChecked(
      { type: 'recordAudit', node, bootNumber, batch, events },
      clock.now() + RECORD_MILLISECONDS,
    );
  }
}

function checkName(name: string): void {
  if (!IDENTITY_NAME.test(name))
    throw invalid('a name must have 1 to 128 of the characters A-Z a-z 0-9 . _ @ -');
  if (name !== BOOTSTRAP_NAME) return;
  throw invalid(`"${name}" is the token in adminTokenFile; to change it, change that file on every node`);
}

const invalid = (message: string): RefusalError => new RefusalError('INVALID_REQUEST', message);
