import { UnreachableError } from '../contracts/error.ts';
import type { BrokerConnection } from '../contracts/ports.ts';
import { describeNodes } from './node-discovery.ts';

/** The suspected node gets twice the time of the others, so that a slow link does not decide. */
const ANSWER_MILLISECONDS = { suspect: 1_000, other: 500 };

/**
 * Tells a frozen node from a link that pauses, by asking the node and the client's other addresses.
 * Each question has a new connection, because an open one might wait behind its own data.
 */
export class SilenceCheck {
  readonly #connect: (address: string) => BrokerConnection;
  /** The address of each open connection. */
  readonly #addresses = new Map<BrokerConnection, string>();
  /** The connections to one address share a check. */
  readonly #running = new Map<string, Promise<boolean>>();

  constructor(connect: (address: string) => BrokerConnection) {
    this.#connect = connect;
  }

  add(connection: BrokerConnection, address: string): void {
    this.#addresses.set(connection, address);
  }

  remove(connection: BrokerConnection): void {
    this.#addresses.delete(connection);
  }

  /** True if another address answers, and this one does not. Never rejects. */
  isFrozen(address: string): Promise<boolean> {
    let check = this.#running.get(address);
    if (check === undefined) {
      check = this.#check(address).finally(() => this.#running.delete(address));
      this.#running.set(address, check);
    }
    return check;
  }

  async #check(suspect: string): Promise<boolean> {
    const others = new Set(this.#addresses.values());
    others.delete(suspect);
    if (others.size === 0) return false;
    const [suspectAnswers, ...answers] = await Promise.all([
      this.#answers(suspect, ANSWER_MILLISECONDS.suspect),
      ...[...others].map((other) => this.#answers(other, ANSWER_MILLISECONDS.other)),
    ]);
    return !suspectAnswers && answers.includes(true);
  }

  /** A refusal is an answer too. */
  async #answers(address: string, milliseconds: number): Promise<boolean> {
    let connection: BrokerConnection | undefined;
    try {
      connection = this.#connect(address);
      await describeNodes(connection, milliseconds);
      return true;
    } catch (error) {
      return !(error instanceof UnreachableError);
    } finally {
      connection?.close();
    }
  }
}
