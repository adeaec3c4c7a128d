import type { Cluster } from '@seriatim/client';
import { pause, until } from '../../../scripts/lib/node-process.mjs';
import { Program } from '../../support/program.ts';

const TOPIC = 'timeouts';
const GROUPS = 100;
const PAUSE_MILLISECONDS = 20;
/** Every second timer is cancelled after so many rounds, which is about when it fires. */
const ROUNDS_TO_CLOSE = 40;
const PATIENCE_MILLISECONDS = 60_000;

type State = { opened: number; expired: number; stale: number; open: string[] };

/**
 * Handlers set and cancel timers without a break. The workers of several builds share the groups.
 */
export class TimeoutLoad {
  readonly #cluster: Cluster;
  #workers: Program[] = [];
  #rounds = 0;
  #isStopped = false;
  #sending: Promise<void> = Promise.resolve();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async start(endpoints: readonly string[], builds: readonly string[]): Promise<void> {
    const { subscriptions, topics } = this.#cluster.admin;
    await topics.create({ name: TOPIC, partitions: 3 });
    await subscriptions.create({ topic: TOPIC, name: 's', steps: true });
    this.#workers = builds.map((BUILD) =>
      Program.node('test/long/upgrade/timer-worker.mjs', { BUILD, ENDPOINTS: endpoints.join() }),
    );
    this.#sending = this.#send();
  }

  /** Waits until no timer is open. Gives the sums of all states, and how many were sent. */
  async stop(): Promise<Omit<State, 'open'> & { sent: number }> {
    this.#isStopped = true;
    await this.#sending;
    let states: State[] = [];
    const sum = (field: 'opened' | 'expired' | 'stale'): number =>
      states.reduce((total, state) => total + state[field], 0);
    await until('the end of all timers', PATIENCE_MILLISECONDS, async () => {
      states = await Promise.all(Array.from({ length: GROUPS }, (_, at) => this.#stateOf(`g${at}`)));
      return sum('opened') >= this.#rounds && states.every(({ open }) => open.length === 0);
    });
    return { sent: this.#rounds, opened: sum('opened'), expired: sum('expired'), stale: sum('stale') };
  }

  close(): void {
    this.#isStopped = true;
    for (const worker of this.#workers) worker.signal('SIGKILL');
  }

  async #stateOf(group: string): Promise<State> {
    const state = await this.#cluster.admin.subscriptions.state(TOPIC, 's', group);
    return state ? JSON.parse(`${state}`) : { opened: 0, expired: 0, stale: 0, open: [] };
  }

  async #send(): Promise<void> {
    const producer = this.#cluster.producer();
    const message = (action: string, round: number) => ({
      group: `g${round % GROUPS}`,
      value: `${action} ${round}`,
    });
    for (; !this.#isStopped; this.#rounds++) {
      const old = this.#rounds - ROUNDS_TO_CLOSE;
      const closing = old >= 0 && old % 2 === 0 ? [message('close', old)] : [];
      await producer.send(TOPIC, [message('open', this.#rounds), ...closing]);
      await pause(PAUSE_MILLISECONDS);
    }
    await producer.close();
  }
}
