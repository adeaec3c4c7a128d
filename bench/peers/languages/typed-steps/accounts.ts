import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '@seriatim/client';

const TOPIC = 'accounts';
const GROUPS = Array.from({ length: 256 }, (_, index) => `g${index}`);
const DEPOSIT = { cents: 250, by: 'card' };
/** More messages than any client handles in a turn. */
export const BACKLOG_MESSAGES = 100_000;
/** A worker that stops can give up the steps that it has not sent yet. */
const STORED_PART_MIN = 0.9;

/** The topic of the benchmark. Each subscription begins with its first message. */
export class Accounts {
  readonly #cluster: Cluster;
  #messages = 0;

  private constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  static async create(cluster: Cluster): Promise<Accounts> {
    await cluster.admin.topics.create({ name: TOPIC, partitions: 1 });
    const accounts = new Accounts(cluster);
    await accounts.fill(0);
    return accounts;
  }

  /** Gives a full backlog to a subscription that has handled so many messages. */
  async fill(handled: number): Promise<void> {
    const producer = this.#cluster.producer();
    const messages = GROUPS.map((group) => ({ group, value: JSON.stringify(DEPOSIT) }));
    for (; this.#messages < handled + BACKLOG_MESSAGES; this.#messages += messages.length)
      await producer.send(TOPIC, messages);
    await producer.close();
  }

  /** Creates a subscription in which each group has this state. */
  async subscribe(name: string, first: object): Promise<void> {
    const { subscriptions } = this.#cluster.admin;
    await subscriptions.create({ topic: TOPIC, name, steps: true });
    await Promise.all(
      GROUPS.map((group) => subscriptions.setState(TOPIC, name, group, JSON.stringify(first))),
    );
  }

  /** Deletes a subscription. True if its steps have changed only `cents`. Throws unless they are stored. */
  async checkAndDelete(name: string, first: object, steps: number): Promise<boolean> {
    const { subscriptions } = this.#cluster.admin;
    let stored = 0;
    let hasKeptFields = true;
    for await (const { state } of subscriptions.listStates(TOPIC, name)) {
      const account = JSON.parse(Buffer.from(state).toString());
      hasKeptFields &&= isDeepStrictEqual({ ...account, cents: 0 }, first);
      stored += account.cents / DEPOSIT.cents;
    }
    if (stored === 0 || stored < STORED_PART_MIN * steps)
      throw new Error(`${name} has stored only ${stored} of its ${steps} steps.`);
    await subscriptions.delete(TOPIC, name);
    return hasKeptFields;
  }
}
