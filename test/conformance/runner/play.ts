import type { Driver } from './driver.ts';
import { type Fault, isNamed, type Load, type Scenario } from './scenario.ts';
import type { Testbed } from './testbed.ts';
import { type Candidate, Trial } from './trial.ts';

/** Scenarios mostly wait, so each candidate plays this many at a time. */
const SCENARIOS_AT_ONCE = 3;
const STEP_MILLISECONDS = 200;

/** How a candidate did in a scenario. */
export interface Result {
  readonly candidate: string;
  readonly scenario: string;
  readonly seconds: number;
  /** Undefined: it passed. */
  readonly failure: string | undefined;
  /** The end of the driver's stderr. */
  readonly log: string;
}

/** Plays the scenarios for all candidates at the same time, and reports each result. */
export async function play(
  testbed: Testbed,
  scenarios: readonly Scenario[],
  candidates: readonly Candidate[],
  report: (result: Result) => void,
): Promise<void> {
  const players = candidates.map((candidate) => new Player(testbed, candidate, scenarios, report));
  try {
    await Promise.all(players.map((player) => player.playPlain()));
    const faults = players
      .flatMap((player) => player.scenarios)
      .flatMap((one) => ('fault' in one ? one.fault : []));
    for (const fault of new Set(faults)) await playFault(testbed, fault, players);
  } finally {
    for (const player of players) player.killDrivers();
  }
}

/** Strikes each node in turn, so that every client is hit, whichever node it uses. */
async function playFault({ nodes }: Testbed, fault: Fault, players: readonly Player[]): Promise<void> {
  const loads = new Map<Attempt, Load>();
  const starts = players.flatMap((player) =>
    player.scenarios.map(async (scenario) => {
      if (!('fault' in scenario) || scenario.fault !== fault) return;
      const attempt = player.attempt(scenario);
      await attempt.run(async (trial) => void loads.set(attempt, await scenario.start(trial)));
    }),
  );
  await Promise.all(starts);
  const forEachLoad = (when: string, action: (load: Load) => Promise<void>): Promise<unknown> =>
    Promise.all([...loads].map(([attempt, load]) => attempt.run(() => action(load), when)));
  const steps = setInterval(() => {
    for (const [attempt, load] of loads) if (!attempt.ended) load.step();
  }, STEP_MILLISECONDS);
  try {
    for (const node of nodes.nodes) {
      await forEachLoad(`before the fault of node ${node.id}: `, (load) => load.progress());
      await fault.begin(nodes, node);
      await forEachLoad(`during the fault of node ${node.id}: `, (load) => load.progress());
      fault.end(nodes, node);
      await nodes.ready();
    }
  } finally {
    clearInterval(steps);
  }
  await forEachLoad('', (load) => load.check());
  await Promise.all([...loads.keys()].map((attempt) => attempt.end()));
}

/** A candidate with its scenarios and its idle drivers. */
class Player {
  readonly scenarios: readonly Scenario[];
  readonly #testbed: Testbed;
  readonly #candidate: Candidate;
  readonly #report: (result: Result) => void;
  readonly #idle: Driver[] = [];

  constructor(
    testbed: Testbed,
    candidate: Candidate,
    all: readonly Scenario[],
    report: (result: Result) => void,
  ) {
    this.scenarios = all.filter(
      (scenario) => candidate.only?.some((word) => isNamed(scenario, word)) ?? true,
    );
    this.#testbed = testbed;
    this.#candidate = candidate;
    this.#report = report;
  }

  attempt(scenario: Scenario): Attempt {
    return new Attempt(new Trial(this.#testbed, this.#candidate, this.#idle), (result) =>
      this.#report({ candidate: this.#candidate.name, scenario: scenario.name, ...result }),
    );
  }

  async playPlain(): Promise<void> {
    // The loops share one iterator, so each scenario is played once.
    const queue = this.scenarios.filter((scenario) => 'play' in scenario).values();
    const playLoop = async (): Promise<void> => {
      for (const scenario of queue) {
        const attempt = this.attempt(scenario);
        await attempt.run(scenario.play);
        await attempt.end();
      }
    };
    await Promise.all(Array.from({ length: SCENARIOS_AT_ONCE }, playLoop));
  }

  killDrivers(): void {
    for (const driver of this.#idle) driver.kill();
  }
}

/** Runs the parts of a trial until one of them fails, and reports one result. */
class Attempt {
  ended = false;
  readonly #trial: Trial;
  readonly #report: (result: Omit<Result, 'candidate' | 'scenario'>) => void;
  readonly #start = performance.now();

  constructor(trial: Trial, report: (result: Omit<Result, 'candidate' | 'scenario'>) => void) {
    this.#trial = trial;
    this.#report = report;
  }

  async run(part: (trial: Trial) => Promise<void>, when = ''): Promise<void> {
    if (this.ended) return;
    await part(this.#trial).catch((error: Error) => this.end(when + error.message));
  }

  async end(failure?: string): Promise<void> {
    if (this.ended) return;
    this.ended = true;
    this.#report({ failure, seconds: (performance.now() - this.#start) / 1_000, log: this.#trial.log });
    await this.#trial.end(failure === undefined);
  }
}
