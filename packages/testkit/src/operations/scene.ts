import { inspect } from 'node:util';
import { type ConsumedMessage, SeriatimError } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { SimulatedCluster } from '../nodes/simulated-cluster.ts';
import type { Random } from '../simulation/random.ts';
import { Clients, SUBSCRIPTION, unlessRefused } from './clients.ts';
import { type Command, DeliveryChecker } from './delivery-checker.ts';
import { Knowledge, type Period } from './knowledge.ts';
import { Ledger, ORDERS, type Stored } from './ledger.ts';
import { RetentionChecker } from './retention-checker.ts';
import { TimerChecker } from './timer-checker.ts';

/** Idle nodes cost most of a run, so they tick and beat less often than by default. */
const TUNING = {
  raft: { tickMilliseconds: 100 },
  storage: { scrubIntervalMilliseconds: 600_000 },
};
export const RETENTION_CHECK_MILLISECONDS = 500;
const FLAGS = [
  '--raft-heartbeat-milliseconds=300',
  `--retention-check-milliseconds=${RETENTION_CHECK_MILLISECONDS}`,
];
/** A cluster without faults must reach a goal in this time. */
const WAIT_MILLISECONDS = 120_000;
/** A call that took longer may have been sent twice. */
const PROMPT_MILLISECONDS = 500;
/** An attempt without an answer can take effect for this long. */
const LATE_MILLISECONDS = 10_000;
const POSTPONE_MILLISECONDS = 200;

/** A cluster with its clients and checkers: what the actions of one run work on. */
export class Scene {
  readonly random: Random;
  readonly world: SimulatedCluster;
  readonly knowledge: Knowledge;
  readonly ledger: Ledger;
  readonly checker: DeliveryChecker;
  readonly retention: RetentionChecker;
  readonly timers: TimerChecker;
  readonly counts: Record<string, number> = {};
  readonly founders: readonly NodeId[];
  /** The only node whose clock may be wrong. */
  readonly badClock: NodeId;
  /** By default only a few, so that the actions meet. */
  readonly groups: readonly string[];
  /** Nodes that a fault keeps from starting, until this time. */
  readonly downUntil: Map<NodeId, number> = new Map();
  /** Confirmed actions on groups, each with its reason and the group's last message then. */
  readonly listed: { readonly why: string; readonly message: Stored }[] = [];
  /** Work that goes on beside later actions. The end of the run waits for it. */
  readonly pending: Promise<unknown>[] = [];
  /** Faults that may not overlap with themselves. */
  readonly active: Set<string> = new Set();
  readonly consumers: Clients[] = [];
  /** What each consumer process runs. So a fault of that process meets all subscriptions. */
  readonly programs: ((clients: Clients) => void)[] = [];
  clients: Clients;
  /** False: handlers succeed with every message. */
  handlersFail = true;
  stopSupervising: () => void = () => {};
  hasHadFault = false;
  readonly #postponed = new Map<Stored, { readonly at: number; readonly attempt: number }>();
  #sent = 0;

  constructor(random: Random, nodes: number, groups?: readonly string[]) {
    this.random = random;
    this.world = new SimulatedCluster(random.fork('world'), TUNING);
    this.knowledge = new Knowledge(this.world.scheduler);
    this.ledger = new Ledger(this.world, this.knowledge);
    this.checker = new DeliveryChecker(this.ledger, this.knowledge, this.world.faults);
    this.retention = new RetentionChecker(this.ledger, this.checker, this.knowledge, this.world.faults);
    this.timers = new TimerChecker(this.ledger, this.world.faults);
    this.founders = Array.from({ length: nodes }, (_, at) => (at + 1) as NodeId);
    this.badClock = random.pick(this.founders);
    this.groups = groups ?? ['a', 'b', 'c', 'd'].slice(0, 1 + random.below(4));
    this.clients = new Clients(this.world, random.fork('clients'));
  }

  get now(): number {
    return this.world.scheduler.now;
  }

  sleep(milliseconds: number): Promise<void> {
    return this.world.scheduler.sleep(milliseconds);
  }

  count(name: string, more = 1): void {
    this.counts[name] = (this.counts[name] ?? 0) + more;
  }

  nextValue(kind: string): string {
    return `${++this.#sent} ${kind}`.padEnd(600);
  }

  start(node: NodeId, peers: readonly number[] = this.founders): void {
    this.world.start(node, peers, FLAGS);
  }

  /** Starts the members that no fault keeps down, until {@link stopSupervising}. */
  supervise(): void {
    const views = [...this.world.nodes.values()].map(({ state }) => state.nodes().map(({ id }) => id));
    for (const node of new Set([...views.flat(), ...this.downUntil.keys()])) {
      if ((this.downUntil.get(node) ?? 0) > this.now) continue;
      this.downUntil.delete(node);
      this.start(node);
    }
    this.stopSupervising = this.world.scheduler.after(200, 'world', null, () => this.supervise());
  }

  /** Kills a node, and keeps it down for so long. */
  kill(node: NodeId, milliseconds: number): void {
    this.world.kill(node);
    this.downUntil.set(node, this.now + milliseconds);
    this.knowledge.trouble(milliseconds);
  }

  /** Lets work go on beside later actions. */
  begin(work: Promise<unknown>): void {
    this.pending.push(
      work.catch(unlessRefused).catch((error: Error) => this.world.faults.push(inspect(error))),
    );
  }

  /** Waits until `obstacle` returns nothing. A refusal counts as an obstacle. */
  async until(rule: string, obstacle: () => Promise<string | undefined> | string | undefined): Promise<void> {
    for (const end = this.now + WAIT_MILLISECONDS; this.world.faults.length === 0; await this.sleep(300)) {
      const found = await Promise.resolve(obstacle()).catch((error) => unlessRefused(error) ?? `${error}`);
      if (found === undefined) return;
      if (this.now > end) throw new Error(`${rule}: ${found}`);
    }
  }

  /** Makes a call, and sets the time after which it can't take effect any more. */
  async within<Result>(period: Period, call: Promise<Result>): Promise<Result> {
    let isCertain = true;
    try {
      return await call;
    } catch (error) {
      isCertain = error instanceof SeriatimError && error.outcome !== 'unknown';
      throw error;
    } finally {
      isCertain &&= this.now - period.from < PROMPT_MILLISECONDS;
      period.until = this.now + (isCertain ? 0 : LATE_MILLISECONDS);
    }
  }

  /** Tells the checker of a command, and makes its call. */
  command<Result>(what: Omit<Command, keyof Period>, call: () => Promise<Result>): Promise<Result> {
    const command = { ...what, from: this.now, until: Number.POSITIVE_INFINITY };
    this.checker.commands.push(command);
    return this.within(command, call());
  }

  send(group: string, kinds: readonly ('sound' | 'flaky' | 'poison')[], timeout?: number): Promise<void> {
    const values = kinds.map((kind) => this.nextValue(kind));
    return this.sendValues(group, values, timeout);
  }

  /** Sends messages to a group, and holds their receipts against the ledger. */
  async sendValues(group: string, values: readonly string[], timeout?: number): Promise<void> {
    const messages = values.map((value) => ({ group, value }));
    const { producer } = this.clients;
    producer.resumeGroup(ORDERS, group);
    const { horizon } = this.knowledge;
    const receipts = await producer.send(ORDERS, messages, { timeout }).catch((error: SeriatimError) => {
      if (error.code !== 'BACKLOG_FULL') throw error;
      this.count('refusals');
      this.retention.refused(error.message, SUBSCRIPTION, horizon);
      throw error;
    });
    for (const [at, { partition, offset, sequence }] of receipts.entries()) {
      const stored = this.ledger.at(ORDERS, partition, offset);
      if (stored?.value !== messages[at]?.value || stored?.sequence !== sequence)
        this.world.faults.push(`no loss: ${group} #${sequence} is not stored where its receipt says`);
    }
  }

  addConsumer(): void {
    const clients = new Clients(
      this.world,
      this.random.fork(`consumer ${this.now} ${this.consumers.length}`),
    );
    for (const program of this.programs) program(clients);
    this.consumers.push(clients);
  }

  /** The handler of the subscription without steps. */
  handle(message: ConsumedMessage): void {
    const { group, sequence, token, attempt, value } = message;
    this.world.note(`delivered ${group} #${sequence}, token ${Object.values(token).join('/')}`);
    const stored = this.checker.delivered(message);
    const at = this.now;
    const postponed = this.#postponed.get(stored);
    // A fault can lose a postponement, and an operator can end it.
    const isKept =
      postponed &&
      !this.hasHadFault &&
      this.checker.commands.every(({ until }) => until < stored.stampedAfter);
    if (isKept && (at < postponed.at + POSTPONE_MILLISECONDS || attempt > postponed.attempt))
      this.world.faults.push(`postponed: ${group} #${sequence} comes early, or has counted a failure`);
    if (value.includes('busy') && postponed === undefined) {
      if (message.postpone(POSTPONE_MILLISECONDS)) this.#postponed.set(stored, { at, attempt });
    } else if (this.handlersFail && value.includes('poison')) message.reject('poison');
    else if (this.handlersFail && value.includes('flaky') && attempt < 3) message.nack({ reason: 'flaky' });
    else {
      this.checker.acknowledged(stored, token);
      void message.ackAndWait().then((isDurable) => isDurable && this.checker.settled(stored, at));
    }
  }
}
