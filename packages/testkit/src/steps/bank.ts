import { createHash } from 'node:crypto';
import { RejectMessage } from '@seriatim/client';
import { type Clients, REPORTED_EVENTS } from '../operations/clients.ts';
import { DEAD_LETTERS, ORDERS } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import {
  type Account,
  type Entry,
  entryOf,
  type Intervention,
  type Run,
  type StateRead,
} from './account-checker.ts';

/** Each run emits its hash to this topic. So the topic shows which runs were committed. */
export const RECEIPTS: string = DEAD_LETTERS;
const TIMER = 'due';

/** A subscription with steps that keeps an account for groups of a scene. */
export class Bank {
  readonly scene: Scene;
  readonly subscription: string;
  /** The groups that transfers go to. */
  readonly accounts: readonly string[];
  /** The runs that have not thrown, by their hash. */
  readonly runs: Map<string, Run> = new Map();
  interventions: readonly Intervention[] = [];
  /** What was read of accounts that slept before, during and after the read. */
  reads: StateRead[] = [];
  /** When the cluster was replaced with a restored node. */
  restoredAt: number | undefined;
  /** A handler rejects each of these transfers only once, so that a retry helps. */
  readonly #poison = new Set<string>();

  constructor(scene: Scene, subscription: string, accounts: readonly string[]) {
    this.scene = scene;
    this.subscription = subscription;
    this.accounts = accounts;
  }

  /** Creates the subscription. The consumer processes that start later work on it. */
  async open(): Promise<void> {
    await this.scene.clients.admin.subscriptions.create({
      topic: ORDERS,
      name: this.subscription,
      steps: true,
      emitsTo: [ORDERS, RECEIPTS],
      // The checker expects each timeout at its place in the log.
      timersInOrder: false,
      backoff: 50,
      lease: 1_000,
    });
    this.scene.programs.push((clients) => this.work(clients));
  }

  /** Runs the handler until the process of these clients is killed. */
  work(clients: Clients): void {
    const { scene, subscription } = this;
    const { ledger, random, world } = scene;
    const consumer = clients.cluster.consumer({ topic: ORDERS, subscription, name: 'worker', steps: true });
    for (const event of REPORTED_EVENTS) consumer.events.on(event, () => {});
    const running = consumer.run(
      async ({ group, sequence, partition, offset, timestamp, value, token }, step) => {
        const [entry, before, at] = [entryOf({ value: `${value}` }), accountOf(step.state), scene.now];
        const id = createHash('sha1')
          .update(`${before?.hash}${value}${random.next()}`)
          .digest('hex')
          .slice(0, 12);
        world.note(
          `run ${id} after ${before?.hash}: ${group} #${sequence}, token ${Object.values(token).join('/')}`,
        );
        const after = book(before, entry, id, sequence);
        if (entry.type === 'transfer') {
          step.emit(ORDERS, { group: entry.to, value: encode({ type: 'credit', id, cents: -entry.cents }) });
          if (entry.timer === 'cancel') step.cancelTimer(TIMER);
          if (typeof entry.timer === 'number') {
            const age = Math.max(0, clients.process.clock.wallTime() - timestamp);
            const due = Math.floor(at - age) + entry.timer;
            const timeout = encode({ type: 'timeout', id, cents: 0, timer: sequence, due });
            step.setTimer(TIMER, { after: entry.timer, value: timeout });
          }
        }
        if (entry.type === 'close') {
          step.cancelTimer(TIMER);
          step.clear();
        }
        if (after !== undefined) step.set(encode(after));
        step.emit(RECEIPTS, { group, value: id });
        if (random.chance(0.3)) await clients.process.sleep(random.exponential(20));
        if (scene.handlersFail && this.#poison.delete(entry.id)) throw new RejectMessage('poison');
        if (scene.handlersFail && random.chance(0.03)) throw new Error('flaky');
        const message = ledger.at(ORDERS, partition, offset);
        this.runs.set(id, { id, at, generation: token.generation, message, before, after });
      },
    );
    running.catch((error: Error) => world.faults.push(`consumer: ${error.stack}`));
  }

  /** Sends one or two transfers. Without `to`, each goes to a random account. */
  transfer(
    group: string,
    options: { readonly isPoison?: boolean; readonly to?: string; readonly timer?: number } = {},
  ): Promise<void> {
    const { scene } = this;
    const { random } = scene;
    const values = Array.from({ length: 1 + random.below(2) }, (_, at) => {
      const timer =
        options.timer ?? random.pick(['leave', 'leave', 'cancel', 1, 1 + random.below(500)] as const);
      const [id, cents] = [scene.nextValue(group).trim(), -1 - random.below(999)];
      if (options.isPoison && at === 0) this.#poison.add(id);
      return encode({ type: 'transfer', id, cents, to: options.to ?? random.pick(this.accounts), timer });
    });
    return scene.sendValues(group, values);
  }

  /** Lets the handler remove the account's state and timer, so that its group can end. */
  close(group: string): Promise<void> {
    const id = this.scene.nextValue(group).trim();
    return this.scene.sendValues(group, [encode({ type: 'close', id, cents: 0 })]);
  }

  async account(group: string): Promise<Account | undefined> {
    return accountOf(await this.scene.clients.admin.subscriptions.state(ORDERS, this.subscription, group));
  }

  /** The groups and their accounts, from the list of states. */
  async list(): Promise<[string, Account][]> {
    const listed: [string, Account][] = [];
    for await (const { group, state } of this.scene.clients.admin.subscriptions.listStates(
      ORDERS,
      this.subscription,
    ))
      listed.push([group, JSON.parse(`${state}`)]);
    return listed;
  }

  /** The group's committed runs, in the order of their receipts. */
  committed(group: string): Run[] {
    const receipts = this.scene.ledger.of(group, RECEIPTS).filter(({ origin }) => origin === undefined);
    return receipts.map(({ value }) => {
      const run = this.runs.get(value);
      if (run === undefined) throw new Error(`one run: a failed run of ${group} has emitted`);
      return run;
    });
  }

  /** Tells the checker of an operator's call. */
  async intervene(
    what: Pick<Intervention, 'type' | 'head' | 'state'>,
    call: Promise<unknown>,
  ): Promise<void> {
    const intervention = {
      ...what,
      from: this.scene.now,
      until: Number.POSITIVE_INFINITY,
      isConfirmed: false,
    };
    this.interventions = [...this.interventions, intervention];
    await this.scene.within(intervention, call);
    intervention.isConfirmed = true;
  }

  /** Forgets the calls that a restore has undone. */
  rollBack(backedUpAt: number): void {
    this.interventions = this.interventions.filter(({ from }) => from < backedUpAt);
    this.reads = [];
    this.restoredAt = this.scene.now;
  }
}

/** The account after a message. A note opens none, so a group with only notes can end. */
function book(
  before: Account | undefined,
  entry: Entry,
  hash: string,
  sequence: number,
): Account | undefined {
  if (entry.type === 'close' || (entry.type === 'note' && before === undefined)) return undefined;
  const after = { cents: (before?.cents ?? 0) + entry.cents, hash, timer: before?.timer };
  if (entry.type === 'timeout') after.timer = undefined;
  if (entry.type === 'transfer' && entry.timer !== 'leave')
    after.timer = entry.timer === 'cancel' ? undefined : sequence;
  return after;
}

/** The padding fills segments, so that retention has some to remove. */
const encode = (value: Entry | Account): string => JSON.stringify(value).padEnd(200);
const accountOf = (state: Buffer | undefined): Account | undefined => state && JSON.parse(`${state}`);
