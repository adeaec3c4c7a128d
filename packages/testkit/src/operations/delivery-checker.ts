import type { ConsumedMessage, GroupExplanation, LeaseToken } from '@seriatim/client';
import { isLower } from '../handled-history.ts';
import type { Knowledge, Period } from './knowledge.ts';
import { DEAD_LETTERS, isRemoved, type Ledger, nameOf, ORDERS, type Stored } from './ledger.ts';

/** The value that operators put in the place of a failed message. */
export const REPLACEMENT = 'replacement';

/** A command that may have taken effect. `group` null: it concerns all groups. */
export interface Command extends Period {
  readonly type:
    | 'resume'
    | 'retry'
    | 'skip'
    | 'replace'
    | 'discard'
    | 'rewind'
    | 'reset'
    | 'resetToLatest'
    | 'policy';
  readonly group: string | null;
  /** The only message that it may skip or replace. Default: each one that has failed. */
  readonly head?: Stored | undefined;
}

/** A group is known to be paused since this time. `group` null: the whole subscription is. */
interface Pause {
  readonly group: string | null;
  readonly since: number;
}

/** What consumers did with a message. */
interface Handling {
  readonly acknowledgedIn: Set<number>;
  acknowledgedAt: number;
  delivered: boolean;
  /** Confirmed resets and rewinds. Each has undone what was settled before its `from`. */
  readonly reopenings: Period[];
  /** It is durably settled: no lease after this one may have it. */
  settled?: { readonly at: number; readonly confirmedAt: number; readonly token: LeaseToken };
}

/** Holds what consumers and operators see against the ledger and the operators' commands. */
export class DeliveryChecker {
  readonly commands: Command[] = [];
  /** When the last confirmed reset began. */
  lastResetFrom: number = Number.NEGATIVE_INFINITY;
  readonly #ledger: Ledger;
  readonly #knowledge: Knowledge;
  readonly #faults: string[];
  readonly #handlings = new Map<Stored, Handling>();
  /** Each token that was the highest of its group, with the last message of its lease. */
  readonly #tokens = new Map<string, { readonly token: LeaseToken; readonly at: number; last: Stored }[]>();
  readonly #pauses: Pause[] = [];

  constructor(ledger: Ledger, knowledge: Knowledge, faults: string[]) {
    this.#ledger = ledger;
    this.#knowledge = knowledge;
    this.#faults = faults;
    ledger.onStored = (message) => this.#checkLetter(message);
  }

  /** Checks a message that a consumer got, and returns it as it is stored. */
  delivered({ partition, offset, group, sequence, value, token }: ConsumedMessage): Stored {
    const message = this.#ledger.at(ORDERS, partition, offset);
    if (message?.group !== group || message.sequence !== sequence)
      throw new Error(`${group} #${sequence} is delivered, but not stored`);
    const fail = (rule: string, what: string): void =>
      void this.#faults.push(`${rule}: ${nameOf(message)} is delivered ${what}`);
    const handling = this.#handling(message);
    if (`${value}` !== message.value && !this.#commandsOn(group, 'replace').some(this.#mayResolve(message)))
      fail('stored once', `as "${value}"`);
    const before = this.#ledger
      .of(group)
      .find((one) => one === message || !this.isDone(one, token.generation));
    if (before !== message) fail('order', `before #${before?.sequence}`);
    if (message.removedAt < this.#knowledge.horizon) fail('removed', 'although it is removed');
    const pauses = this.#pauses.filter((pause) => (pause.group ?? group) === group);
    if (pauses.some((pause) => this.#stops(pause, message) && !this.#mayHaveEnded(pause)))
      fail('paused', 'although its group is paused');
    const { settled } = handling;
    if (settled !== undefined && isLower(settled.token, token) && !this.#mayRepeat(group, settled.at))
      fail('settled', 'although it was acknowledged or discarded');
    this.#checkToken(message, token, fail);
    handling.delivered = true;
    return message;
  }

  acknowledged(message: Stored, { generation }: LeaseToken): void {
    const handling = this.#handling(message);
    handling.acknowledgedIn.add(generation);
    handling.acknowledgedAt = this.#knowledge.now;
  }

  /** The broker has confirmed that the message is settled. The request began at `at`. */
  settled(message: Stored, at: number): void {
    const token = this.highestToken(message.group);
    if (token !== undefined)
      this.#handling(message).settled = { at, confirmedAt: this.#knowledge.now, token };
  }

  /** The broker has confirmed that it delivers these messages again, if they were settled by `from`. */
  reopened(messages: readonly Stored[], from: number): void {
    for (const message of messages)
      this.#handling(message).reopenings.push({ from, until: this.#knowledge.now });
  }

  /** The broker has confirmed a pause. The request began at `asked`. */
  paused(group: string | null, asked: number): void {
    if (!this.#mayHaveEnded({ group, since: asked }))
      this.#pauses.push({ group, since: this.#knowledge.now });
  }

  /** Checks an explanation, and returns the failed message. */
  explained({ group, settledSequence, headValue, partition }: GroupExplanation): Stored | undefined {
    const head = this.#ledger
      .of(group)
      .findLast((one) => one.sequence === settledSequence + 1 && one.partition === partition);
    const shown = Buffer.from(headValue).toString();
    if (![head?.value, REPLACEMENT, ''].includes(shown))
      this.#faults.push(`explain: ${group} #${settledSequence + 1} has failed, not "${shown.trim()}"`);
    return head;
  }

  highestToken(group: string): LeaseToken | undefined {
    return this.#tokens.get(group)?.at(-1)?.token;
  }

  /** True if the subscription may go on behind this message. */
  isDone(message: Stored, generation: number): boolean {
    return (
      this.#handling(message).acknowledgedIn.has(generation) ||
      isRemoved(message) ||
      this.#mayBeDropped(message)
    );
  }

  /** False if the subscription certainly still has to handle this message. */
  mayBeSettled(message: Stored): boolean {
    const { acknowledgedAt, reopenings } = this.#handling(message);
    const known = reopenings.filter(({ until }) => until < this.#knowledge.horizon);
    const since = Math.max(0, ...known.map(({ from }) => from));
    return acknowledgedAt >= since || this.#mayBeDropped(message, since);
  }

  /** True if the message was certainly settled at this time, and has been ever since. */
  staysSettledSince(message: Stored, time: number): boolean {
    const { settled } = this.#handling(message);
    return (
      settled !== undefined && settled.confirmedAt <= time && !this.#mayRepeat(message.group, settled.at)
    );
  }

  /** Commands that had ended before `since` don't count. */
  #mayBeDropped(message: Stored, since = 0): boolean {
    const { group, storedAt } = message;
    const commands = (type: Command['type']): Command[] =>
      this.#commandsOn(group, type).filter(({ until }) => until >= since);
    const mayDiscard = ({ until, head }: Command): boolean =>
      storedAt <= until && (head !== undefined || this.#ledger.of(group).some((one) => this.#hasFailed(one)));
    return (
      this.#ledger.of(group, DEAD_LETTERS).some(({ origin }) => origin === message) ||
      commands('skip').some(this.#mayResolve(message)) ||
      commands('discard').some(mayDiscard) ||
      commands('resetToLatest').some(({ until }) => storedAt <= until)
    );
  }

  #checkToken(message: Stored, token: LeaseToken, fail: (rule: string, what: string) => void): void {
    const tokens = this.#tokens.get(message.group) ?? [];
    this.#tokens.set(message.group, tokens);
    // A consumer that has lost its lease may still hold messages, but none that were stored later.
    if (tokens.some((earlier) => earlier.at < message.storedAt && isLower(token, earlier.token)))
      fail('tokens', `with the lower token ${JSON.stringify(token)}`);
    const highest = tokens.at(-1);
    if (highest === undefined || isLower(highest.token, token)) {
      tokens.push({ token, at: this.#knowledge.now, last: message });
    } else if (!isLower(token, highest.token)) {
      if (message.sequence <= highest.last.sequence) fail('order', 'twice in one lease');
      highest.last = message;
    }
  }

  /** The dead-letter topic can't recognize a letter that its retention has removed. */
  #checkLetter(letter: Stored): void {
    const { group, origin } = letter;
    if (origin === undefined) return;
    const copies = this.#ledger.of(group, DEAD_LETTERS).filter((one) => one.origin === origin);
    const last = copies.at(-1);
    if (last === undefined || isRemoved(last)) return;
    if (
      copies.length >
      this.#commandsOn(group, 'rewind', 'reset', 'policy').filter(({ until }) => until >= origin.storedAt)
        .length
    )
      this.#faults.push(`stored once: ${nameOf(letter)} is a second dead letter`);
  }

  /** Consumers may handle what they got before a pause. Nodes learn late of a pause of all. */
  #stops({ group, since }: Pause, message: Stored): boolean {
    return since < (group === null ? message.stampedAfter : message.storedAt);
  }

  #mayHaveEnded({ group, since }: Pause): boolean {
    const endsIt = (command: Command): boolean =>
      command.type === 'resume' ? command.group === group : command.type.startsWith('reset');
    return this.commands.some((command) => command.until > since && endsIt(command));
  }

  #mayRepeat(group: string, since: number): boolean {
    return this.#commandsOn(group, 'rewind', 'reset').some(({ until }) => until >= since);
  }

  #mayResolve(message: Stored): (command: Command) => boolean {
    return ({ head }) => (head === undefined ? this.#hasFailed(message) : head === message);
  }

  /** A message also fails when its lease is lost, so each delivered one may have. */
  #hasFailed(message: Stored): boolean {
    return this.#handling(message).delivered;
  }

  #commandsOn(group: string, ...types: readonly Command['type'][]): Command[] {
    return this.commands.filter(
      (command) => types.includes(command.type) && (command.group ?? group) === group,
    );
  }

  #handling(message: Stored): Handling {
    const handling = this.#handlings.get(message) ?? {
      acknowledgedIn: new Set(),
      acknowledgedAt: Number.NEGATIVE_INFINITY,
      delivered: false,
      reopenings: [],
    };
    this.#handlings.set(message, handling);
    return handling;
  }
}
