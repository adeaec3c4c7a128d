import { setTimeout as sleep } from 'node:timers/promises';
import { secondsSince } from '../support/bulk-send.ts';
import { spreadOf } from '../support/statistics.ts';
import { numberOf, REMIND } from './account-worker.ts';
import type { Accounts } from './accounts.ts';

const DUE_PER_SECOND = 5_000;
/** The default wait allows for this pace of setting. */
const SET_PER_SECOND = 4_000;
/** A group sleeps only if its timers are more than a minute away. */
const WAIT_SECONDS_MIN = 75;
/** The leaders wake a group a few seconds before its timer is due. */
const WAKING_SECONDS = 10;

/** The first accounts get one timer each from their handler, and sleep until it is due. */
export class SleepingTimers {
  readonly #accounts: Accounts;
  readonly #firstDue: number;
  /** Milliseconds from each timer's due time until its handler ran. NaN: it has not run. */
  readonly #lateness: Float64Array;
  /** The same until its message was stored, by the message's time stamp. */
  readonly #storedLateness: Float64Array;
  #fired = 0;
  #isOver = false;

  private constructor(accounts: Accounts, count: number, waitSeconds: number) {
    this.#accounts = accounts;
    this.#firstDue = Date.now() + Math.round(1_000 * waitSeconds);
    this.#lateness = new Float64Array(count).fill(Number.NaN);
    this.#storedLateness = new Float64Array(count);
  }

  /** Resolves when the timers are stored, and their groups sleep. */
  static async set(
    accounts: Accounts,
    count: number,
    waitSeconds = WAIT_SECONDS_MIN + count / SET_PER_SECOND,
  ): Promise<SleepingTimers> {
    const timers = new SleepingTimers(accounts, count, waitSeconds);
    timers.#listen();
    const start = performance.now();
    await accounts.send(
      count,
      (number) => number,
      (number) => `${REMIND}${timers.#dueOf(number)}`,
    );
    console.log(`${count} timers were set in ${secondsSince(start).toFixed(1)} s`);
    const sleeping = await accounts.rest();
    const pending = await accounts.pendingTimers();
    const left = timers.#secondsLeft.toFixed(0);
    console.log(`${sleeping} groups sleep with ${pending} pending timers; the first is due in ${left} s`);
    if (timers.#secondsLeft < 0) accounts.report('the timers were due before all slept; raise --timer-wait');
    else if (pending !== count) accounts.report(`${pending} timers are pending instead of ${count}`);
    return timers;
  }

  /** If work of so many seconds would meet the timers, waits until all have fired. */
  async awaitIfDueWithin(seconds: number): Promise<void> {
    if (this.#isOver || this.#secondsLeft > seconds + WAKING_SECONDS) return;
    this.#isOver = true;
    const accounts = this.#accounts;
    const lateness = this.#lateness;
    if (this.#secondsLeft < 0) console.log('the last phase has met the timers; raise --timer-wait');
    await sleep(Math.max(0, 1_000 * this.#secondsLeft));
    await accounts.waitFor('timers that have not fired', () => lateness.length - this.#fired);
    await accounts.rest();
    await accounts.checkStored();
    const pending = await accounts.pendingTimers();
    if (pending > 0) accounts.report(`${pending} timers are left`);
    console.log(`${this.#fired} timers fired, ${DUE_PER_SECOND} due in each second`);
    console.log(`  lateness in the log: ${spreadOf(this.#storedLateness)}`);
    console.log(`  lateness at the handler: ${spreadOf(lateness)}`);
  }

  get #secondsLeft(): number {
    return (this.#firstDue - Date.now()) / 1_000;
  }

  #dueOf(number: number): number {
    return this.#firstDue + Math.floor((1_000 * number) / DUE_PER_SECOND);
  }

  #listen(): void {
    const accounts = this.#accounts;
    if (accounts.worker === undefined) throw new Error('timers need a worker');
    accounts.worker.onTimer = ({ group, sequence, timer, timestamp }) => {
      const number = numberOf(group);
      const late = Date.now() - this.#dueOf(number);
      const storedLate = timestamp - this.#dueOf(number);
      accounts.noteStored(number, sequence);
      if (timer?.due !== this.#dueOf(number)) accounts.report(`the timer of ${group} has a wrong due time`);
      if (late < 0 || storedLate < 0) accounts.report(`the timer of ${group} fired early`);
      if (Number.isNaN(this.#lateness[number])) this.#fired++;
      else accounts.report(`${group} got a timer too many`);
      this.#lateness[number] = late;
      this.#storedLateness[number] = storedLate;
    };
  }
}
