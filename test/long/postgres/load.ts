import { setTimeout as sleep } from 'node:timers/promises';
import type { PoolClient } from 'pg';
import { WAIT_MILLISECONDS } from '../../support/program.ts';
import { random, randomBelow } from '../../support/random.mjs';
import type { Application } from './application.ts';
import { bookingStatement, TOPIC } from './books.ts';

const CONNECTIONS = 16;
const ACCOUNTS = 1_000;
const HOT_ACCOUNTS = 8;
/** The shares of the transactions with each trait. */
const SHARES = { hot: 0.2, twoEntries: 0.05, slowIfHot: 0.25, rolledBack: 0.1 } as const;
const SLOW_MILLISECONDS_MAX = 100;
const RECONNECT_MILLISECONDS = 100;
const BOOKING = { name: 'booking', text: bookingStatement('') };

export interface Transaction {
  readonly entries: readonly number[];
  /** Higher entries were certainly added to the outbox after these. */
  lastEntryWhenAdded?: number;
  /** Only the source tables tell whether an interrupted transaction has committed. */
  outcome: 'committed' | 'rolled back' | 'interrupted';
}

/** The application's transactions, and what PostgreSQL has answered to each. */
export class Load {
  readonly transactions: Transaction[] = [];
  readonly #application: Application;
  #lastEntry = 0;

  constructor(application: Application) {
    this.#application = application;
  }

  count(outcome: Transaction['outcome']): number {
    return this.transactions.filter((transaction) => transaction.outcome === outcome).length;
  }

  /** Runs so many transactions. Throws the first error, unless the database is to be killed. */
  async run(count: number, expectsKill: boolean): Promise<void> {
    let left = count;
    const write = async (): Promise<void> => {
      let succeededAt = performance.now();
      while (left > 0) {
        left--;
        try {
          await this.#application.withConnection((connection) => this.#transact(connection));
          succeededAt = performance.now();
        } catch (error) {
          if (!expectsKill || performance.now() - succeededAt > WAIT_MILLISECONDS) throw error;
          left++;
          await sleep(RECONNECT_MILLISECONDS);
        }
      }
    };
    await Promise.all(Array.from({ length: CONNECTIONS }, write));
  }

  async #transact(connection: PoolClient): Promise<void> {
    await connection.query('begin');
    const isHot = random() < SHARES.hot;
    const group = `account-${randomBelow(isHot ? HOT_ACCOUNTS : ACCOUNTS)}`;
    const entries = Array.from({ length: random() < SHARES.twoEntries ? 2 : 1 }, () => ++this.#lastEntry);
    const transaction: Transaction = { entries, outcome: 'interrupted' };
    this.transactions.push(transaction);
    // The messages come before the account's lock, so that another transaction can overtake them.
    const messages = entries.map((entry) => ({ group, value: `${entry}` }));
    await this.#application.outbox.add(connection, TOPIC, messages);
    transaction.lastEntryWhenAdded = this.#lastEntry;
    if (isHot && random() < SHARES.slowIfHot) await sleep(random() * SLOW_MILLISECONDS_MAX);
    await connection.query({ ...BOOKING, values: [group, entries] });
    const rollsBack = random() < SHARES.rolledBack;
    await connection.query(rollsBack ? 'rollback' : 'commit');
    transaction.outcome = rollsBack ? 'rolled back' : 'committed';
  }
}
