import { type ConsumedMessage, Postpone, Reader } from '@seriatim/client';
import { checkBlame, checkDeaths, checkDone } from './job-checker.ts';
import type { JobScene } from './job-scene.ts';
import type { JobProgram, JobWorker } from './job-worker.ts';

const KILLER = 'killer';
const DEAD_LETTERS = 'dead';
/** So many deaths show that the poison policy never applies. */
const DEATHS_MAX = 20;
/** The leader has committed the previous death after this time. */
const COMMIT_MILLISECONDS = 500;

/** One message kills each worker that runs it. It alone is parked or skipped, at its sixth death. */
export function playKiller(scene: JobScene): Promise<void> {
  return new KillerScenario(scene).play();
}

class KillerScenario {
  readonly #scene: JobScene;
  readonly #hasLongJobs: boolean;
  readonly #hasFaults: boolean;
  readonly #program: JobProgram;
  /** The killer's place in its group. */
  readonly #sequence: number;
  readonly #killMilliseconds: number;
  /** After so many deaths, one attempt is postponed instead. Null: none is. */
  #survivesAfter: number | null;
  /** Since the last attempt that a worker survived. */
  #deaths = { all: 0, hidden: 0 };
  /** The token epoch at the last death, until the next attempt starts. Null if it is hidden. */
  #epochAtDeath: number | null = null;

  constructor(scene: JobScene) {
    const { random } = scene;
    this.#scene = scene;
    this.#hasLongJobs = random.chance(0.6);
    this.#hasFaults = random.chance(0.5);
    this.#sequence = random.pick([1, 1, 2, 4]);
    this.#killMilliseconds = random.pick([0, 30, 1_000]);
    const style = this.#hasLongJobs
      ? random.pick(['messages', 'messages', 'tasks', 'steps'] as const)
      : random.pick(['messages', 'tasks', 'steps', 'batches', 'loop'] as const);
    const concurrency = random.pick(this.#hasLongJobs ? [16, 16, 16, 80] : [1, 4, 16]);
    this.#program = { style, concurrency, job: this.#job };
    this.#survivesAfter = style === 'messages' && random.chance(0.4) ? 2 + random.below(3) : null;
  }

  async play(): Promise<void> {
    const scene = this.#scene;
    const { random, runs, violations } = scene;
    const skips = random.chance(0.3);
    if (skips) await scene.admin.topics.create({ name: DEAD_LETTERS, partitions: 1 });
    await scene.subscribe({
      steps: this.#program.style === 'steps',
      ...random.pick([{}, { maxDeliveries: 1 }, { maxDeliveries: 3 }, { maxDeliveries: 100 }]),
      ...random.pick([{}, {}, { retryFor: 1_000 }, { retryFor: 3_600_000 }]),
      ...(skips ? { poisonPolicy: 'skip', deadLetterTopic: DEAD_LETTERS } : {}),
    });
    const others = await this.#send();
    for (let left = 1 + random.below(3); left > 0; left--) scene.startWorker(this.#program);
    const parked = await scene.untilEnded();
    if (violations.length > 0) return;
    const poisoned = [...parked.map((group) => `parked ${group}`), ...(skips ? await this.#skipped() : [])];
    if (`${poisoned}` !== (skips ? `skipped ${KILLER} ${KILLER}` : `parked ${KILLER}`))
      violations.push(`only the killer: ${poisoned.join(', ') || 'nothing is parked or skipped'}`);
    // Only a leader's memory says that the rest of a group must come one by one.
    const ofEarlierMessagesMax = this.#hasFaults ? this.#sequence - 1 : Math.min(1, this.#sequence - 1);
    violations.push(...checkDeaths({ ...this.#deaths, ofEarlierMessagesMax }));
    violations.push(...checkBlame(runs, scene.counts.deaths));
    for (const group of others) violations.push(...checkDone(group, scene.sequencesOf(group), runs));
    const around = scene
      .sequencesOf(KILLER)
      .filter((at) => (skips ? at !== this.#sequence : at < this.#sequence));
    violations.push(...checkDone(KILLER, around, runs));
  }

  /** Returns the healthy groups. Some groups have messages in two partitions. */
  async #send(): Promise<string[]> {
    const scene = this.#scene;
    const { random } = scene;
    const count = this.#hasLongJobs ? this.#program.concurrency - random.below(12) : 60;
    const others = Array.from({ length: count }, (_, at) => `job-${at}`);
    const first = this.#hasLongJobs ? 'long' : 'short';
    await Promise.all(
      random.shuffled([KILLER, ...others]).map((group) => {
        if (group !== KILLER) return scene.send(group, [first, ...shortJobs(random.below(3))]);
        return scene.send(group, [...shortJobs(this.#sequence - 1), KILLER]);
      }),
    );
    for (const group of [KILLER, random.pick(others)]) {
      if (random.chance(0.5)) await scene.move(group);
      await scene.send(group, shortJobs(1));
    }
    return others;
  }

  readonly #job = async (message: ConsumedMessage, worker: JobWorker): Promise<void> => {
    const { random } = this.#scene;
    const value = `${message.value}`;
    if (value === KILLER) return this.#kill(message, worker);
    // A long job outlasts the killer, so it dies with it whenever they run together.
    const longMilliseconds = this.#hasFaults ? random.between(9_000, 11_000) : random.between(2_000, 4_000);
    if (value === 'long') await worker.work(longMilliseconds, message.signal);
    else if (random.chance(0.7)) await worker.work(random.exponential(20), message.signal);
  };

  async #kill(message: ConsumedMessage, worker: JobWorker): Promise<void> {
    const { group, partition, signal } = message;
    const scene = this.#scene;
    const { random, scheduler } = scene;
    // Long after a fault, nodes still hand partitions over to balance them.
    if (this.#epochAtDeath !== null && this.#epochAtDeath !== message.token.epoch) this.#deaths.hidden++;
    this.#epochAtDeath = null;
    if (this.#hasFaults && scheduler.now >= scene.calmAt && random.chance(0.4)) {
      await worker.work(COMMIT_MILLISECONDS);
      if (random.chance(0.3)) await scene.move(group);
      scene.changeLeader(partition);
    }
    await worker.work(Math.max(this.#killMilliseconds, scene.calmAt - scheduler.now), signal);
    if (signal.aborted) throw signal.reason;
    if (this.#deaths.all === this.#survivesAfter) {
      this.#survivesAfter = null;
      this.#deaths = { all: 0, hidden: 0 };
      throw new Postpone(100, '', { keepFailures: false });
    }
    scene.kill(worker);
    scene.counts.deaths++;
    if (++this.#deaths.all === DEATHS_MAX) scene.violations.push(`sixth death: ${DEATHS_MAX} deaths so far`);
    if (this.#hasFaults && random.chance(0.15)) {
      this.#deaths.hidden++;
      scene.changeLeader(partition);
    } else this.#epochAtDeath = message.token.epoch;
    scheduler.after(random.pick([0, 500, 4_000]), 'world', null, () => scene.startWorker(this.#program));
    await worker.work(0);
  }

  async #skipped(): Promise<string[]> {
    const letters: string[] = [];
    const reader = new Reader({ cluster: this.#scene.client });
    for await (const { group, value } of reader.read({ topic: DEAD_LETTERS, untilEnd: true }))
      letters.push(`skipped ${group} ${value}`);
    return letters;
  }
}

function shortJobs(count: number): string[] {
  return Array.from({ length: count }, () => 'short');
}
