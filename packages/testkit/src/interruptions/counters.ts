import { type Clients, REPORTED_EVENTS } from '../operations/clients.ts';
import { DEAD_LETTERS, ORDERS, TIMEOUT } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import { atEachNode } from './node-views.ts';

export const COUNTERS = 'counters';

/** A subscription with steps. Its states only rise, so a stale read shows. */
export class Counters {
  readonly #scene: Scene;
  /** The other groups have no state, so they can end. */
  readonly #groups: readonly string[];
  /** The highest state that a read has returned, by group. */
  readonly #seen = new Map<string, number>();

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#groups = scene.groups.filter((_, at) => at % 2 === 0);
  }

  async open(): Promise<void> {
    const { clients, consumers, ledger, programs } = this.#scene;
    // The checker of timers knows only those of producers.
    ledger.onFired = () => {};
    await clients.admin.subscriptions.create({
      topic: ORDERS,
      name: COUNTERS,
      steps: true,
      emitsTo: [DEAD_LETTERS],
      maxDeliveries: 100,
    });
    programs.push((worker) => this.#work(worker));
    for (const worker of consumers) this.#work(worker);
  }

  /** Changes a state, and reads it a few times at every node. */
  async read(): Promise<void> {
    const scene = this.#scene;
    const group = scene.random.pick(this.#groups);
    await scene.send(group, ['sound']);
    for (let left = 4; left > 0; left--) {
      await scene.sleep(scene.random.exponential(100));
      this.#readEverywhere(group);
    }
  }

  #readEverywhere(group: string): void {
    const scene = this.#scene;
    const least = this.#seen.get(group) ?? 0;
    atEachNode(scene, async ({ answer, node }, deadline) => {
      const { state } = await answer('GetState', { topic: ORDERS, name: COUNTERS, group }, deadline);
      const count = Number(Buffer.from(state).toString());
      if (count < least)
        scene.world.faults.push(`stale state: node ${node} gives ${count} for ${group}, after ${least}`);
      this.#seen.set(group, Math.max(count, this.#seen.get(group) ?? 0));
      scene.count('statesRead');
    });
  }

  #work({ cluster }: Clients): void {
    const { random, world } = this.#scene;
    const consumer = cluster.consumer({ topic: ORDERS, subscription: COUNTERS, name: 'worker', steps: true });
    for (const event of REPORTED_EVENTS) consumer.events.on(event, () => {});
    const running = consumer.run(({ group, value }, step) => {
      if (this.#groups.includes(group)) step.set(`${Number(`${step.state ?? 0}`) + 1}`);
      if (value.includes(TIMEOUT)) return;
      if (random.chance(0.2))
        step.setTimer('reminder', { after: random.pick([300, 1_500, 3_600_000]), value: TIMEOUT });
      if (random.chance(0.05)) step.emit(DEAD_LETTERS, { group, value: 'emitted' });
    });
    running.catch((error: Error) => world.faults.push(`consumer: ${error.stack}`));
  }
}
