/** Callers repeat calls, while callers, workers and leaders die, and groups move and sleep. */
import type { Route } from '@seriatim/protocol';
import { type CallEffect, type CallRequest, checkCalls, type StoredCall } from '@seriatim/testkit';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { random, randomBelow } from '../../../support/random.mjs';
import { SUBSCRIPTION } from '../steps/account.ts';
import { PATIENCE_MILLISECONDS, StepCluster } from '../steps/step-cluster.ts';
import { CallLoad } from './call-load.ts';
import { inParallel } from './in-parallel.ts';

const TOPIC = 'calls';
/** The handler emits each of its replies to this topic. */
const EFFECTS = `${TOPIC}-effects`;
const PARTITIONS = 6;
const WORKERS = 2;
const CALLS_AT_ONCE = 256;
const ROUND_CALLS_MAX = 17_000;
/** The rounds use two sets of groups in turn, so that one set has the time to fall asleep. */
const SETS = 2;
/** A prime, so that each group has each kind of repeat. */
const GROUPS_PER_SET = 397;
const GROUPS_PER_MOVE = 25;
/** Each round kills the next of these. */
const VICTIMS = ['caller', 'worker', 'leader'] as const;
/** With small images, a restart begins from an image and not only from the log. */
const SETTINGS = { storage: { imageAfterBytes: '1MiB', segmentBytes: '4MiB' } };

/** A run fails if one of these has not happened. */
const CASES = [
  ...VICTIMS.map((victim) => `kills.${victim}`),
  'groupsMoved',
  'groupsAsleep',
  'repeatsAtOnce',
  ...['call', 'send', 'grpc', 'http'].map((way) => `laterRepeats.${way}`),
  'repeatsAfterCrash',
  'repeatsAfterMove',
  'repeatsAfterSleep',
];

export interface RepeatedCalls {
  readonly counts: Readonly<Record<string, number>>;
  readonly problems: readonly string[];
}

/**
 * Of six calls, one is repeated at the same moment, and one two rounds later. By then, its group
 * has slept, and may have moved.
 */
export function repeatedCalls(
  calls: number,
  report: (line: string) => void = () => {},
): Promise<RepeatedCalls> {
  return StepCluster.run({ settings: SETTINGS }, async (steps) => {
    const { topics, subscriptions } = steps.nodes.cluster.admin;
    const times = { groupTtl: '1s', cleanupInterval: '1s', idWindow: '1h' } as const;
    await topics.create({ name: TOPIC, partitions: PARTITIONS, compress: 1, ...times });
    await topics.create({ name: EFFECTS, partitions: 3 });
    // The kill of a worker can count as a failure, and must not park a group.
    const retries = { maxDeliveries: 1_000, backoff: 10 };
    await subscriptions.create({
      topic: TOPIC,
      name: SUBSCRIPTION,
      steps: true,
      emitsTo: [EFFECTS],
      ...retries,
    });
    const run = new Run(steps, calls, report);
    try {
      return await run.play();
    } finally {
      await run.load.close();
    }
  });
}

class Run {
  readonly load: CallLoad;
  readonly #steps: StepCluster;
  readonly #calls: number;
  readonly #rounds: number;
  readonly #report: (line: string) => void;
  readonly #counts: Record<string, number> = Object.fromEntries(CASES.map((name) => [name, 0]));
  /** For each later repeat, the partition that its group had just before. */
  readonly #partitionAtRepeat = new Map<string, number>();

  constructor(steps: StepCluster, calls: number, report: (line: string) => void) {
    this.#steps = steps;
    this.#calls = calls;
    this.#rounds = Math.max(VICTIMS.length, Math.ceil(calls / ROUND_CALLS_MAX));
    this.#report = report;
    this.load = new CallLoad(steps.nodes, TOPIC, (name) => this.#count(name));
  }

  async play(): Promise<RepeatedCalls> {
    const workers = Array.from({ length: WORKERS }, () => this.#steps.startWorker('teller', TOPIC));
    await Promise.all([this.load.started(), ...workers.map((worker) => worker.printed('connected to'))]);
    for (let round = 0; round < this.#rounds + SETS; round++) {
      if (round >= SETS) await this.#repeatRound(round - SETS);
      if (round < this.#rounds) await this.#callRound(round);
    }
    await this.#steps.drained(TOPIC);
    const problems = await this.#check();
    const missing = CASES.filter((name) => this.#counts[name] === 0).map((name) => `${name} did not happen`);
    return {
      counts: { attempts: this.load.attempts.length, ...this.#counts },
      problems: [...problems, ...missing],
    };
  }

  /** The kill follows the callers' progress, so that it hits calls on a machine of any speed. */
  async #callRound(round: number): Promise<void> {
    const requests = this.#requestsOf(round);
    const victim = VICTIMS[round % VICTIMS.length] ?? 'caller';
    const kill = await this.#prepareKill(victim);
    const killAt = Math.floor((0.3 + 0.4 * random()) * requests.length);
    const disturbances: Promise<unknown>[] = [];
    const disturb = (work: Promise<unknown>): void => {
      disturbances.push(work);
      // The failure is thrown when the round's calls are done.
      work.catch(() => {});
    };
    await inParallel(CALLS_AT_ONCE, requests, (request, at) => {
      if (at === Math.floor(killAt / 2) || at === killAt) disturb(this.#move(requests.slice(0, at + 1)));
      if (at === killAt) disturb(kill().then(() => this.#count(`kills.${victim}`)));
      return at % 6 === 0 ? this.load.callAtOnce(request) : this.load.call(request);
    });
    await Promise.all(disturbances);
    this.#report(`round ${round + 1} of ${this.#rounds}: killed a ${victim}`);
  }

  async #repeatRound(round: number): Promise<void> {
    const requests = this.#requestsOf(round).filter((_, at) => at % 6 === 3);
    const routes = await this.#routesWhenAsleep(new Set(requests.map(({ group }) => group)));
    this.#count('groupsAsleep', [...routes.values()].filter(({ asleep }) => asleep).length);
    await inParallel(CALLS_AT_ONCE, requests, async (request) => {
      const { partition = 0, asleep = false } = routes.get(request.group) ?? {};
      this.#partitionAtRepeat.set(request.id, partition);
      await this.load.repeat(request);
      this.#count('repeatsAfterSleep', Number(asleep));
    });
  }

  #requestsOf(round: number): CallRequest[] {
    const firstOf = (number: number): number => Math.floor((number * this.#calls) / this.#rounds);
    return Array.from({ length: firstOf(round + 1) - firstOf(round) }, (_, at) => {
      const id = `call-${firstOf(round) + at}`;
      return { group: `set-${round % SETS}-${at % GROUPS_PER_SET}`, id, value: id };
    });
  }

  /** Waits until half of these groups sleep. */
  async #routesWhenAsleep(groups: ReadonlySet<string>): Promise<Map<string, Route>> {
    const routes = new Map<string, Route>();
    await until('the sleep of idle groups', PATIENCE_MILLISECONDS, async () => {
      for await (const route of this.#steps.nodes.cluster.admin.routes.list({ topic: TOPIC }))
        if (groups.has(route.group)) routes.set(route.group, route);
      return [...routes.values()].filter(({ asleep }) => asleep).length >= groups.size / 2;
    });
    return routes;
  }

  /** Moves some groups of these calls. It tries again while one of them has no route yet. */
  async #move(requests: readonly CallRequest[]): Promise<void> {
    const pick = (): string => requests[randomBelow(requests.length)]?.group ?? '';
    const groups = [...new Set(Array.from({ length: GROUPS_PER_MOVE }, pick))];
    await until('a move', PATIENCE_MILLISECONDS, async () => {
      this.#count(
        'groupsMoved',
        await this.#steps.nodes.admin.routes.move(TOPIC, groups, randomBelow(PARTITIONS)),
      );
      return true;
    });
  }

  /** Returns a function that kills at once. */
  async #prepareKill(victim: (typeof VICTIMS)[number]): Promise<() => Promise<void>> {
    const steps = this.#steps;
    if (victim === 'caller') {
      const successor = await this.load.startCaller();
      return () => this.load.killCaller(successor);
    }
    if (victim === 'worker')
      return async () => {
        const [oldest] = steps.workers;
        if (oldest !== undefined) await steps.killWorker(oldest);
        steps.startWorker('teller', TOPIC);
      };
    const leader = await steps.nodes.leaderOf(TOPIC, randomBelow(PARTITIONS));
    return () => steps.nodes.kill(leader).then(() => steps.nodes.startAll());
  }

  async #check(): Promise<string[]> {
    const reader = this.#steps.nodes.cluster.reader();
    const stored: StoredCall[] = [];
    const effects: CallEffect[] = [];
    // No id ends in this run, so the checker needs no times of messages and steps.
    const anyTime = { from: 0, until: Number.POSITIVE_INFINITY };
    for await (const { group, partition, offset, sequence, value } of reader.read({
      topic: TOPIC,
      untilEnd: true,
    }))
      stored.push({ group, id: `${value}`, value: `${value}`, partition, offset, sequence, ...anyTime });
    for await (const { value } of reader.read({ topic: EFFECTS, untilEnd: true })) {
      const { partition, offset } = JSON.parse(`${value}`);
      effects.push({ partition, offset, at: 0, reply: `${value}` });
    }
    const hasMoved = ({ id, partition }: StoredCall): boolean =>
      (this.#partitionAtRepeat.get(id) ?? partition) !== partition;
    this.#count('repeatsAfterMove', stored.filter(hasMoved).length);
    const { attempts } = this.load;
    const history = {
      windowMilliseconds: Number.POSITIVE_INFINITY,
      attempts,
      stored,
      effects,
      interventions: [],
    };
    const problems = [...checkCalls(history), ...(await this.#checkStates(stored))];
    if (stored.length !== this.#calls)
      problems.unshift(`${this.#calls} calls have ${stored.length} messages`);
    return problems;
  }

  /** A group's state counts its steps. */
  async #checkStates(stored: readonly StoredCall[]): Promise<string[]> {
    const calls = new Map<string, number>();
    for (const { group } of stored) calls.set(group, (calls.get(group) ?? 0) + 1);
    const states = await this.#steps.states(TOPIC, [...calls.keys()]);
    return [...calls].flatMap(([group, count], at) =>
      `${states[at]}` === `${count}` ? [] : `state: ${group} has counted ${states[at]} of ${count} calls`,
    );
  }

  #count(name: string, more = 1): void {
    this.#counts[name] = (this.#counts[name] ?? 0) + more;
  }
}
