import { type Consumer, Postpone } from '@seriatim/client';
import type { Random } from '../../src/simulation/random.ts';

/** What a handler does with a message. */
export type Outcome = 'done' | 'fail' | 'postpone';

/** How long a group waits after a postponement. */
export const POSTPONE_MILLISECONDS = 300;

interface GroupRecord {
  /** The number of the last message that is done. */
  done: number;
  /** Failures of the message after it. */
  failures: number;
  notBefore: number;
  isBusy: boolean;
}

/** Decides what handlers do, and notes each call that an undisturbed cluster would not make. */
export class HandlingRecord {
  readonly violations: string[] = [];
  readonly counts: Record<Outcome, number> = { done: 0, fail: 0, postpone: 0 };
  readonly #groups = new Map<string, GroupRecord>();
  readonly #now: () => number;
  readonly #random: Random;
  readonly #troublePart: number;

  /** `troublePart` of the calls fail or postpone. */
  constructor(now: () => number, random: Random, troublePart: number) {
    this.#now = now;
    this.#random = random;
    this.#troublePart = troublePart;
  }

  /** A handler begins the group's message with this number. */
  begin(name: string, number: number, attempt: number): void {
    const group = this.#group(name);
    const what = `${name}:${number}`;
    if (group.isBusy) this.note(`${what} began while another handler had the group`);
    if (number <= group.done) this.note(`${what} was repeated`);
    else if (number > group.done + 1) this.note(`${what} came after ${group.done}`);
    else if (attempt !== group.failures + 1)
      this.note(`${what} has attempt ${attempt} after ${group.failures} failures`);
    if (this.#now() < group.notBefore) this.note(`${what} came before its postponement was over`);
    group.isBusy = true;
  }

  /** The handler ends, and must do what this returns. */
  end(name: string, number: number): Outcome {
    const group = this.#group(name);
    const isTrouble = number > group.done && this.#random.chance(this.#troublePart);
    const outcome = isTrouble ? this.#random.pick(['fail', 'postpone'] as const) : 'done';
    group.isBusy = false;
    if (number <= group.done) return outcome;
    this.counts[outcome]++;
    if (outcome === 'done') Object.assign(group, { done: number, failures: 0 });
    else if (outcome === 'fail') group.failures++;
    // Timers can fire up to a millisecond early.
    else group.notBefore = this.#now() + POSTPONE_MILLISECONDS - 1;
    return outcome;
  }

  /** Notes the leases that a consumer loses, and its settlements that are refused. */
  watch({ events }: Consumer): void {
    // Without a listener, the consumer would write a line for each of these.
    events.on('connected', () => {}).on('failed', () => {});
    events.on('leaseLost', ({ group, code }) => this.note(`the lease of ${group} was lost: ${code}`));
    events.on('refused', ({ group, kind, code }) => this.note(`${kind} of ${group} was refused: ${code}`));
  }

  note(violation: string): void {
    this.violations.push(`${Math.round(this.#now())} ${violation}`);
  }

  #group(name: string): GroupRecord {
    const group = this.#groups.get(name) ?? { done: 0, failures: 0, notBefore: 0, isBusy: false };
    this.#groups.set(name, group);
    return group;
  }
}

/** Ends a handler of `run()` with this outcome. */
export function throwUnlessDone(outcome: Outcome): void {
  if (outcome === 'fail') throw new Error('the handler fails');
  if (outcome === 'postpone') throw new Postpone(POSTPONE_MILLISECONDS);
}
