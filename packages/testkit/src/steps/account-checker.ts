import type { Period } from '../operations/knowledge.ts';
import { nameOf, type Stored } from '../operations/ledger.ts';

/** `hash` covers each earlier run with its nonce. `timer`: the sequence that set the timer. */
export type Account = { cents: number; hash: string; timer?: number | undefined };

/**
 * A message to an account. The `id` of a credit or a timeout is that of its run. `due` is the
 * earliest true time for a timeout. A `note` is any message that is not meant for the accounts.
 */
export type Entry = { id: string; cents: number } & (
  | { type: 'transfer'; to: string; timer: number | 'cancel' | 'leave' }
  | { type: 'credit' | 'close' | 'note' }
  | { type: 'timeout'; timer: number; due: number }
);

/** One call of the handler. The last read of an account counts as a run without a message. */
export interface Run {
  /** The hash in all that it stores and sends. */
  readonly id?: string;
  readonly at: number;
  readonly generation: number;
  readonly message?: Stored | undefined;
  readonly before?: Account | undefined;
  readonly after?: Account | undefined;
}

/** A call of an operator. Unless it is confirmed, it may or may not have taken effect. */
export interface Intervention extends Period {
  readonly type: 'skip' | 'setState' | 'rewind' | 'reset';
  /** A reset has none. */
  readonly head?: Stored;
  readonly state: Account | 'keep' | 'clear';
  isConfirmed: boolean;
}

/** A read of an account's state, while no step of the account was under way. */
export interface StateRead extends Period {
  readonly group: string;
  readonly state: Account | undefined;
}

export const entryOf = ({ value }: Pick<Stored, 'value'>): Entry =>
  value.startsWith('{') ? JSON.parse(value) : { type: 'note', id: value, cents: 0 };

/**
 * Replays one account's committed runs against its messages, and throws if they break a rule.
 * Returns the cents that operators have created, with other states and with repeated credits, less
 * those that have left with a closed account.
 */
export function checkAccount(
  messages: readonly Stored[],
  runs: readonly Run[],
  calls: readonly Intervention[],
): number {
  const place = (message?: Stored): number => (message ? messages.indexOf(message) : messages.length);
  const owed = new Set(calls.filter(({ type, isConfirmed }) => isConfirmed && type !== 'skip'));
  let [created, next] = [0, 0];
  for (const [at, run] of runs.entries()) {
    const { message, before } = run;
    const last = runs[at - 1] ?? { at: 0, generation: 0 };
    const name = message ? nameOf(message) : `the end of ${messages[0]?.group}`;
    const isReset = run.generation > last.generation;
    const between = calls.filter(
      ({ type, from, until }) => from <= run.at && until >= last.at && (isReset || type !== 'reset'),
    );
    const gives = ({ state }: Intervention): boolean =>
      state !== 'keep' && same(before, state === 'clear' ? undefined : state);
    if (!same(before, last.after) && !between.some(gives))
      throw new Error(`state: ${name} has ${JSON.stringify(before)} after ${JSON.stringify(last.after)}`);
    const isPassed = (one: Stored): boolean => {
      const entry = entryOf(one);
      if (entry.type === 'timeout') return entry.timer !== before?.timer;
      return between.some(({ type, head }) => type === 'skip' && head === one);
    };
    // Retention may have removed messages that were handled before.
    const isGone = (one: Stored): boolean =>
      one.removedAt <= run.at && runs.slice(0, at).some((old) => place(old.message) >= place(one));
    // Each partition removes by itself, so a reset can find a gap in a group that has moved.
    const firstAt = runs.find(({ generation }) => generation === run.generation)?.at ?? 0;
    const resets = calls.filter(({ type, from }) => type === 'reset' && from <= firstAt);
    const beganAt = Math.min(firstAt, Math.max(0, ...resets.map(({ until }) => until)));
    const isLeftOut = (one: Stored): boolean => isPassed(one) || (isGone(one) && one.removedAt <= beganAt);
    const follows = (start: number): boolean =>
      start <= place(message) && messages.slice(start, place(message)).every(isLeftOut);
    const leadsHere = ({ type, head }: Intervention): boolean =>
      (type === 'reset' || type === 'rewind') &&
      place(message) >= (head ? place(head) : 0) &&
      messages.slice(head ? place(head) : 0, place(message)).every((one) => isGone(one) || isPassed(one));
    if (!follows(next) && !between.some(leadsHere))
      throw new Error(
        `${place(message) < next ? 'twice' : 'no loss'}: ${name} follows #${last.message?.sequence}`,
      );
    for (const call of between) {
      // A later call can hide what an earlier one did.
      const later = between.filter(({ until }) => until >= call.from);
      if ((call.state === 'keep' || later.some(gives)) && (call.type === 'setState' || later.some(leadsHere)))
        owed.delete(call);
    }
    const entry = message && entryOf(message);
    if (entry?.type === 'timeout' && entry.timer !== before?.timer)
      throw new Error(`timer cancelled: ${name} is seen`);
    if (entry?.type === 'credit' && runs.findIndex((one) => one.message === message) < at)
      created += entry.cents;
    if (entry?.type === 'close') created -= before?.cents ?? 0;
    created += (before?.cents ?? 0) - (last.after?.cents ?? 0);
    next = place(message) + 1;
  }
  for (const { type, from } of owed)
    throw new Error(`operator: the ${type} at ${from} has no effect on ${messages[0]?.group}`);
  return created;
}

/** Throws unless a read gave the state of the last run before it, or one that an operator chose. */
export function checkStateRead(read: StateRead, runs: readonly Run[], calls: readonly Intervention[]): void {
  const last = runs.findLast(({ at }) => at <= read.from);
  const since = calls.filter(({ from, until }) => from <= read.until && until >= (last?.at ?? 0));
  const chosen = since.flatMap(({ state }) =>
    state === 'keep' ? [] : [state === 'clear' ? undefined : state],
  );
  if (![last?.after, ...chosen].some((state) => same(state, read.state)))
    throw new Error(
      `state: ${read.group} sleeps with ${JSON.stringify(read.state)} after ${JSON.stringify(last?.after)}`,
    );
}

/** Throws unless the committed runs of each account have sent just these credits and timeouts. */
export function checkEmits(group: string, messages: readonly Stored[], accounts: readonly Run[][]): void {
  const entries = messages.map(entryOf).filter(({ type }) => type === 'credit' || type === 'timeout');
  const strange = entries.find(({ id }) => !accounts.flat().some((run) => run.id === id));
  if (strange)
    throw new Error(`one run: ${group} has a ${strange.type} of the uncommitted run ${strange.id}`);
  for (const runs of accounts) {
    const sent = runs.flatMap(({ message, id }) => {
      const entry = message && entryOf(message);
      return entry?.type === 'transfer' && entry.to === group ? [id] : [];
    });
    const stored = entries.flatMap(({ type, id }) => (type === 'credit' && sent.includes(id) ? [id] : []));
    if (!same(sent, stored)) throw new Error(`emits: ${group} has the credits ${stored}, and not ${sent}`);
  }
}

/** Throws if the timer of a handler has fired before its time. */
export function checkDueTimes(messages: readonly Stored[]): void {
  for (const message of messages) {
    const entry = entryOf(message);
    if (entry.type === 'timeout' && message.storedAt < entry.due)
      throw new Error(`timer early: a handler's timer has sent ${nameOf(message)}`);
  }
}

const same = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);
