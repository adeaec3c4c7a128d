import { createHash } from 'node:crypto';
import { RejectMessage } from '@seriatim/client';
import { Clients, REPORTED_EVENTS, SUBSCRIPTION } from '../operations/clients.ts';
import { DEAD_LETTERS, ORDERS } from '../operations/ledger.ts';
import { Scene } from '../operations/scene.ts';
import { type Account, type Entry, entryOf, type Intervention, type Run } from './account-checker.ts';

export const ACCOUNTS: readonly string[] = ['a', 'b', 'c'];
/** Each run emits its hash to this topic. So the topic shows which runs were committed. */
export const RECEIPTS: string = DEAD_LETTERS;

/** A scene whose consumers keep accounts with steps. */
export class Bank extends Scene {
  /** The runs that have not thrown, by their hash. */
  readonly runs: Map<string, Run> = new Map();
  readonly interventions: Intervention[] = [];
  /** How many of the interventions the newest backup has. */
  backedUp: number | undefined;
  /** A handler rejects each of these transfers only once, so that a retry helps. */
  readonly #poison = new Set<string>();

  override addConsumer(): void {
    const { world, random } = this;
    const clients = new Clients(world, random.fork(random.next()));
    const consumer = clients.cluster.consumer({
      topic: ORDERS,
      subscription: SUBSCRIPTION,
      name: 'worker',
      steps: true,
    });
    for (const event of REPORTED_EVENTS) consumer.events.on(event, () => {});
    this.consumers.push(clients);
    const running = consumer.run(async ({ group, sequence, partition, offset, value, token }, step) => {
      const [entry, before, at] = [entryOf({ value: `${value}` }), accountOf(step.state), this.now];
      const id = createHash('sha1')
        .update(`${before?.hash}${value}${random.next()}`)
        .digest('hex')
        .slice(0, 12);
      const after = { cents: (before?.cents ?? 0) + entry.cents, hash: id, timer: before?.timer };
      world.note(
        `run ${id} after ${before?.hash}: ${group} #${sequence}, token ${Object.values(token).join('/')}`,
      );
      if (entry.type === 'timeout') after.timer = undefined;
      if (entry.type === 'transfer') {
        step.emit(ORDERS, { group: entry.to, value: encode({ type: 'credit', id, cents: -entry.cents }) });
        if (entry.timer !== 'leave') after.timer = entry.timer === 'cancel' ? undefined : sequence;
        if (entry.timer === 'cancel') step.cancelTimer('due');
        const timeout = encode({ type: 'timeout', id, cents: 0, timer: sequence });
        if (typeof entry.timer === 'number') step.setTimer('due', { after: entry.timer, value: timeout });
      }
      step.set(encode(after));
      step.emit(RECEIPTS, { group, value: id });
      if (random.chance(0.3)) await clients.process.sleep(random.exponential(20));
      if (this.handlersFail && this.#poison.delete(entry.id)) throw new RejectMessage('poison');
      if (this.handlersFail && random.chance(0.03)) throw new Error('flaky');
      this.runs.set(id, {
        at,
        generation: token.generation,
        message: this.ledger.at(ORDERS, partition, offset),
        before,
        after,
      });
    });
    running.catch((error: Error) => world.faults.push(`consumer: ${error.stack}`));
  }

  async transfer(group: string, isPoison = false): Promise<void> {
    const { random, clients, ledger } = this;
    const messages = Array.from({ length: 1 + random.below(2) }, (_, at) => {
      const timer = random.pick(['leave', 'leave', 'cancel', 1, 1 + random.below(500)] as const);
      const [id, cents, to] = [this.nextValue(group).trim(), -1 - random.below(999), random.pick(ACCOUNTS)];
      if (isPoison && at === 0) this.#poison.add(id);
      return { group, value: encode({ type: 'transfer', id, cents, to, timer }) };
    });
    clients.producer.resumeGroup(ORDERS, group);
    for (const [at, { partition, offset }] of (await clients.producer.send(ORDERS, messages)).entries())
      if (ledger.at(ORDERS, partition, offset)?.value !== messages[at]?.value)
        throw new Error(`no loss: a transfer of ${group} is not stored`);
  }

  async account(group: string): Promise<Account | undefined> {
    return accountOf(await this.clients.subscriptions.state(ORDERS, SUBSCRIPTION, group));
  }

  /** Tells the checker of an operator's call. */
  async intervene(
    what: Pick<Intervention, 'type' | 'head' | 'state'>,
    call: Promise<unknown>,
  ): Promise<void> {
    const intervention = { ...what, from: this.now, until: Number.POSITIVE_INFINITY, isConfirmed: false };
    this.interventions.push(intervention);
    await this.within(intervention, call);
    intervention.isConfirmed = true;
  }
}

/** The padding fills segments, so that retention has some to remove. */
const encode = (value: Entry | Account): string => JSON.stringify(value).padEnd(200);
const accountOf = (state: Buffer | undefined): Account | undefined => state && JSON.parse(`${state}`);
