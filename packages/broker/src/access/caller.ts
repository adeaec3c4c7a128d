import { type IdentityLimits, RefusalError } from '@seriatim/protocol';
import { allows, type Need, RIGHTS } from '@seriatim/protocol/grants';
import type { AuditLog } from './audit-log.ts';
import type { Identity } from './identity.ts';
import type { Held, Quota } from './quota.ts';

/** Calls whose size counts against the rates of messages and bytes. */
const PRODUCING: ReadonlySet<string> = new Set(['OrderedProduce', 'Produce', 'Call']);

/** Who opened a stream, as the relaying node tells the node that serves it. */
export interface Origin extends Pick<Identity, 'name' | 'createdMs'> {
  readonly address: string;
}

/**
 * Finds the caller of a relayed stream, and counts the stream until `release` is called. Calls
 * `end` if the identity is revoked before that. Without `end`, it finds the caller of a single
 * call, and counts nothing. Throws a {@link RefusalError}.
 */
export type AdmitRelayed = (
  origin: Origin,
  end: ((refusal: RefusalError) => void) | null,
) => { readonly caller: Caller; readonly release: () => void };

/**
 * An identity on one connection. Its checks throw a {@link RefusalError} and record it. `action` is
 * the name of the call, for the audit log.
 */
export class Caller {
  readonly identity: Identity;
  readonly #address: string;
  readonly #quota: Quota;
  readonly #audit: AuditLog;
  readonly #ends = new Set<() => void>();

  constructor(identity: Identity, address: string, quota: Quota, audit: AuditLog) {
    this.identity = identity;
    this.#address = address;
    this.#quota = quota;
    this.#audit = audit;
  }

  get origin(): Origin {
    return { name: this.identity.name, createdMs: this.identity.createdMs, address: this.#address };
  }

  /** Runs `end` if the credentials end during a call. Call the returned function after the call. */
  onRevoked(end: () => void): () => void {
    this.#ends.add(end);
    return () => this.#ends.delete(end);
  }

  /** Ends its calls. */
  revoke(): void {
    for (const end of this.#ends) end();
  }

  /** True if listings show the topic to this caller. */
  sees(topic: string): boolean {
    return allows(this.identity.grants, { rights: RIGHTS, topic });
  }

  /** Throws PERMISSION_DENIED. `task` is the part of the call that has this need. */
  require(action: string, need: Need, task?: string): void {
    const { name, grants } = this.identity;
    if (allows(grants, need)) return;
    const { rights, topic } = need;
    const wanted =
      topic === null
        ? `the right ${rights.join(' or ')} on at least one topic`
        : `the grant ${rights.map((right) => `${right}:${topic.slice(0, 128)}`).join(' or ')}`;
    const message = `"${name}" may not call ${action}${task === undefined ? '' : ` to ${task}`}: it needs ${wanted}`;
    this.#refuse(action, new RefusalError('PERMISSION_DENIED', message));
  }

  /** Counts a connection or call until the returned function is called. Throws LIMIT_EXCEEDED. */
  hold(action: string, what: Held): () => void {
    const { held } = this.#quota;
    // A worker's merge is part of a step. Otherwise a call could hold the place that its step needs.
    const isMerge = action === 'MergeStates' && what === 'requestsInFlight';
    if (isMerge && allows(this.identity.grants, { rights: ['consume'], topic: null })) return () => {};
    this.#check(action, what);
    if (what !== 'connections') {
      // Refuse now, before the request is read.
      if (PRODUCING.has(action)) this.produce(action, 0, 0);
      this.request(action);
    }
    held[what]++;
    return () => held[what]--;
  }

  /** Counts a request for its rate. Throws LIMIT_EXCEEDED. */
  request(action: string): void {
    this.#check(action, 'requestsPerSecond');
    this.#quota.spent.requestsPerSecond.spend(1);
  }

  /** Counts a produce request. Throws LIMIT_EXCEEDED. */
  produce(action: string, messages: number, bytes: number): void {
    this.#check(action, 'messagesPerSecond');
    this.#check(action, 'bytesPerSecond');
    this.produced(messages, bytes);
  }

  /** See {@link Quota.stepsPaidAt}. */
  get stepsPaidAt(): number {
    return this.#quota.stepsPaidAt;
  }

  /** Counts the sends and replies of a step. Returns when they are paid for. */
  stepped(messages: number, bytes: number, now: number): number {
    this.produced(messages, bytes);
    const { messagesPerSecond, bytesPerSecond } = this.#quota.spent;
    const wait = Math.max(messagesPerSecond.waitMilliseconds, bytesPerSecond.waitMilliseconds);
    this.#quota.stepsPaidAt = now + wait;
    return now + wait;
  }

  /** Counts messages that are accepted whatever the limits say. */
  produced(messages: number, bytes: number): void {
    this.#quota.spent.messagesPerSecond.spend(messages);
    this.#quota.spent.bytesPerSecond.spend(bytes);
  }

  /** Counts a response of Fetch. Returns how long it has to wait, milliseconds. */
  fetch(bytes: number): number {
    const { waitMilliseconds } = this.#quota.fetched;
    this.#quota.fetched.spend(bytes);
    return waitMilliseconds;
  }

  /** Records an administrative action. `code` is OK, or says why it failed. */
  acted(action: string, detail: string, code: string): void {
    this.#audit.acted({ who: this.identity.name, address: this.#address, action, detail, code });
  }

  #check(action: string, limit: keyof IdentityLimits): void {
    const refusal = this.#quota.refusal(limit);
    if (refusal !== null) this.#refuse(action, refusal);
  }

  #refuse(action: string, refusal: RefusalError): never {
    const detail = refusal.reached?.name ?? refusal.message;
    this.#audit.refused({
      who: this.identity.name,
      address: this.#address,
      action,
      detail,
      code: refusal.code,
    });
    throw refusal;
  }
}
