/** Visitors use wallets over HTTP. Processes die before, during and after a rolling deploy. */
import { until } from '../../../../scripts/lib/node-process.mjs';
import { randomBelow } from '../../../support/random.mjs';
import { PATIENCE_MILLISECONDS, StepCluster } from '../steps/step-cluster.ts';
import { audit, oldStepsOnNewStates, total } from './audit.ts';
import { BAD_ENVELOPES, BAD_REQUESTS } from './bad-requests.ts';
import { Fleet } from './fleet.ts';
import { SUBSCRIPTION, Visitors } from './visitors.ts';
import { NEW, TOPIC, type Wallet } from './wallets.mjs';
import { WebClient } from './web-client.ts';

const VISITORS = 48;
const BOOKINGS_BETWEEN_KILLS = 200;
const VICTIMS = ['node', 'worker', 'web'] as const;
const BAD = [...Object.keys({ ...BAD_REQUESTS, ...BAD_ENVELOPES }), 'reusedId', 'handler'];

/** A run fails if one of these has not happened. */
const CASES = Object.entries({
  kills: VICTIMS,
  booked: ['deposit', 'transfer', 'hold', 'capture', 'timeout', 'sendGift'],
  refused: ['transfer', 'hold', 'capture'],
  repeats: ['atOnce', 'later', 'ofRefusal', 'afterNoAnswer', 'acrossDeploy'],
  bad: BAD,
  oldWorkerLacked: ['sendGift', 'receiveGift'],
  oldWorkerMetNewField: ['deposit', 'transfer'],
}).flatMap(([kind, names]) => names.map((name) => `${kind}.${name}`));

export interface WalletSoak {
  readonly counts: Readonly<Record<string, number>>;
  readonly problems: readonly string[];
}

/** The kills go on for at least `seconds`. A wrong answer throws. */
export function walletSoak(seconds: number, report: (line: string) => void = () => {}): Promise<WalletSoak> {
  return StepCluster.run({}, (steps) => new Run(steps, report).play(seconds));
}

class Run {
  readonly #steps: StepCluster;
  readonly #report: (line: string) => void;
  readonly #fleets: Readonly<Record<'worker' | 'web', Fleet>>;
  readonly #visitors: Visitors;
  readonly #counts: Record<string, number> = Object.fromEntries(CASES.map((name) => [name, 0]));
  /** The first failure ends all parts of the run. */
  readonly #failure = new AbortController();
  #kills = 0;
  #isOver = false;

  constructor(steps: StepCluster, report: (line: string) => void) {
    this.#steps = steps;
    this.#report = report;
    this.#fleets = { worker: new Fleet(steps, 'worker'), web: new Fleet(steps, 'web') };
    const count = (name: string): void => this.#count(name);
    const web = new WebClient(this.#fleets.web, count, this.#failure.signal);
    this.#visitors = new Visitors(web, steps.nodes.cluster.producer(), count);
  }

  async play(seconds: number): Promise<WalletSoak> {
    const { worker, web } = this.#fleets;
    await Promise.all([web, web, worker, worker].map((fleet) => fleet.start('old')));
    await this.#visitors.openAccounts();
    this.#report('the accounts are open');
    const visits = Array.from({ length: VISITORS }, async () => {
      while (!this.#isOver) await this.#visitors.visit();
    });
    const parts = [...visits, this.#visitors.meetBug(), this.#disturb(seconds)];
    await Promise.all(parts.map((part) => part.catch((error) => this.#failure.abort(error))));
    this.#failure.signal.throwIfAborted();
    const problems = await this.#check();
    const missing = CASES.filter((name) => this.#counts[name] === 0).map((name) => `${name} did not happen`);
    return { counts: this.#counts, problems: [...problems, ...missing] };
  }

  /** The web servers get the new release first, which is the harder order. */
  async #disturb(seconds: number): Promise<void> {
    const { worker, web } = this.#fleets;
    const start = performance.now();
    const endOf = (third: number): number => start + (third * seconds * 1_000) / 3;
    await this.#killUntil('old release', 0, endOf(1));
    await Promise.all([web.upgradeOne(), web.upgradeOne()]);
    this.#report('the web servers have the new release');
    this.#visitors.sendsGifts = true;
    await this.#untilWaitingFor('sendGift');
    await worker.upgradeOne();
    this.#report('one worker has the new release');
    await this.#untilWaitingFor('receiveGift');
    await this.#killUntil('both releases', VICTIMS.length, endOf(2));
    await this.#untilOldStep('deposit');
    await this.#untilOldStep('transfer');
    await worker.upgradeOne();
    await this.#killUntil('new release', 0, endOf(3));
    this.#isOver = true;
  }

  /** Each kill waits for the visitors' progress, so that it hits requests on any machine. */
  async #killUntil(stage: string, killsMin: number, end: number): Promise<void> {
    const { bookings } = this.#visitors;
    for (let kills = 0; ; kills++) {
      const goal = bookings.length + BOOKINGS_BETWEEN_KILLS;
      await this.#until('progress of the visitors', () => bookings.length >= goal);
      if (kills >= killsMin && performance.now() >= end) return;
      const victim = VICTIMS[this.#kills++ % VICTIMS.length] ?? 'node';
      await (victim === 'node' ? this.#crashLeader() : this.#fleets[victim].crash());
      this.#count(`kills.${victim}`);
      this.#report(`${stage}, ${bookings.length} requests: killed a ${victim} process`);
    }
  }

  async #crashLeader(): Promise<void> {
    const { nodes } = this.#steps;
    const { partitions } = await nodes.admin.topics.get(TOPIC);
    await nodes.kill(await nodes.leaderOf(TOPIC, randomBelow(partitions.length)));
    await nodes.startAll();
  }

  #untilWaitingFor(method: string): Promise<void> {
    const name = `oldWorkerLacked.${method}`;
    return this.#until(name, async () => {
      for (const line of await this.#waitingAccounts()) if (line.includes(method)) this.#count(name);
      return this.#counts[name] !== 0;
    });
  }

  async #untilOldStep(method: string): Promise<void> {
    const name = `oldWorkerMetNewField.${method}`;
    const steps = (): number => oldStepsOnNewStates(this.#visitors.bookings, method);
    await this.#until(name, () => steps() > 0);
    this.#count(name, steps());
  }

  async #check(): Promise<string[]> {
    await this.#until('the end of all holds', async () =>
      [...(await this.#wallets()).values()].every(({ holds }) => Object.keys(holds).length === 0),
    );
    await this.#steps.drained(TOPIC, SUBSCRIPTION);
    const wallets = await this.#wallets();
    this.#count('booked.timeout', total(wallets, 'timeouts'));
    this.#count('cents', total(wallets, 'cents'));
    return [...(await this.#waitingAccounts()), ...audit(this.#visitors.bookings, wallets)];
  }

  async #wallets(): Promise<Map<string, Wallet>> {
    const wallets = new Map<string, Wallet>();
    for await (const { key, state } of this.#steps.nodes.cluster.entity(TOPIC, NEW).states())
      wallets.set(key, state);
    return wallets;
  }

  /** A line for each account that is parked, blocked, postponed or retrying. */
  async #waitingAccounts(): Promise<string[]> {
    const lines: string[] = [];
    const waiting = this.#steps.nodes.admin.groups.listWaiting(TOPIC, SUBSCRIPTION, { withRetrying: true });
    for await (const { group, kind, reason } of waiting) lines.push(`${group} is ${kind}: ${reason}`);
    return lines;
  }

  async #until(what: string, isReached: () => boolean | Promise<boolean>): Promise<void> {
    const { signal } = this.#failure;
    await until(what, PATIENCE_MILLISECONDS, () => signal.aborted || isReached());
    signal.throwIfAborted();
  }

  #count(name: string, more = 1): void {
    this.#counts[name] = (this.#counts[name] ?? 0) + more;
  }
}
