import type { Cluster, OrderedProducer } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import type { ServingNode, SimulatedCluster } from '../../src/nodes/simulated-cluster.ts';
import { SimulatedWorker } from '../work/simulated-worker.ts';
import { Waits } from './waits.ts';

export const TOPIC = 'orders';
/** The target of emits. */
const ECHOES = 'echoes';
const STEPS = 'steps';
const TIMER_MILLISECONDS = 500;
/** A worker's pause before it opens a stream at the next node. */
const REOPEN_MILLISECONDS = 200;
/** So many rounds have one round of administrative calls. */
const ADMIN_ROUNDS = 3;

/** Uses every kind of call with default settings, and measures how long each takes. */
export class Application {
  readonly waits: Waits;
  readonly #world: SimulatedCluster;
  readonly #ids: readonly NodeId[];
  readonly #cluster: Cluster;
  readonly #producers: Readonly<Record<'known' | 'fresh' | 'timers', OrderedProducer>>;
  /** One group in each partition, with the sequence of its last message. */
  readonly #groups = new Map<string, number>();
  #rounds = 0;

  constructor(world: SimulatedCluster, ids: readonly NodeId[], cluster: Cluster) {
    this.waits = new Waits(world.scheduler);
    this.#world = world;
    this.#ids = ids;
    this.#cluster = cluster;
    this.#producers = { known: cluster.producer(), fresh: cluster.producer(), timers: cluster.producer() };
  }

  /** Creates topics with a partition for each node, and starts the consumers and workers. */
  async start(): Promise<void> {
    const { subscriptions, topics } = this.#cluster.admin;
    const partitions = this.#ids.length;
    for (const name of [TOPIC, ECHOES]) await topics.create({ name, partitions });
    await subscriptions.create({ topic: TOPIC, name: STEPS, steps: true, emitsTo: [ECHOES] });
    await subscriptions.create({ topic: ECHOES, name: ECHOES });
    for (const node of this.#ids) await subscriptions.create({ topic: TOPIC, name: `work-${node}` });
    for (const used = new Set<number>(); used.size < partitions; ) {
      const group = `known-${this.#rounds++}`;
      const { partition, sequence } = await this.#producers.known.send(TOPIC, { group, value: 'first' });
      if (!used.has(partition)) this.#groups.set(group, sequence);
      used.add(partition);
    }
    this.#consume();
    for (const node of this.#ids) this.#work(`work-${node}`, node);
  }

  /** Sends enough bytes for a light load. */
  async load(): Promise<void> {
    await this.#producers.fresh.send(TOPIC, { group: 'load', value: 'x'.repeat(4_000) });
  }

  /** Begins one call of each kind, in each partition. */
  round(): void {
    const { waits } = this;
    const { admin } = this.#cluster;
    const round = this.#rounds++;
    for (const group of this.#groups.keys()) {
      const value = `${group}/${round}`;
      void waits.call('known group', this.#send(group, value));
      for (const kind of ['delivery', 'emit']) waits.begin(kind, value);
      for (const node of this.#ids) waits.begin('work', `work-${node} ${value}`);
      void waits.call('state', admin.subscriptions.state(TOPIC, STEPS, group));
    }
    void waits.call('state', admin.subscriptions.state(TOPIC, STEPS, 'absent'));
    void waits.call('new group', this.#producers.fresh.send(TOPIC, { group: `new-${round}`, value: 'new' }));
    const timer = { group: `timers-${round % 7}`, after: '500ms', value: `timer ${round}` } as const;
    void waits.call('timer', this.#producers.timers.schedule(TOPIC, timer));
    waits.begin('timer', timer.value, TIMER_MILLISECONDS);
    if (round % ADMIN_ROUNDS === 0) this.#administer(`passing-${round}`);
  }

  /** A retry must store nothing twice, so the sequences have no gaps. */
  async #send(group: string, value: string): Promise<void> {
    const expected = (this.#groups.get(group) ?? 0) + 1;
    this.#groups.set(group, expected);
    const { sequence } = await this.#producers.known.send(TOPIC, { group, value });
    if (sequence !== expected) throw new Error(`${value} has sequence ${sequence}, not ${expected}`);
  }

  #administer(name: string): void {
    const { subscriptions, topics } = this.#cluster.admin;
    const measured = (call: Promise<unknown>): Promise<void> => this.waits.call('admin', call);
    void measured(topics.create({ name, partitions: 1 })).then(() => measured(topics.delete(name)));
    void measured(subscriptions.create({ topic: ECHOES, name })).then(() =>
      measured(subscriptions.delete(ECHOES, name)),
    );
  }

  #consume(): void {
    const { waits } = this;
    const failed = (error: unknown): void => void waits.failures.push(`a consumer ended: ${error}`);
    const steps = this.#cluster.consumer({ topic: TOPIC, subscription: STEPS, steps: true });
    const echoes = this.#cluster.consumer({ topic: ECHOES, subscription: ECHOES });
    // Without a listener, a consumer writes this event to stderr.
    for (const { events } of [steps, echoes]) events.on('connected', () => {});
    steps
      .run(({ group, value }, step) => {
        for (const kind of ['delivery', 'timer']) waits.end(kind, `${value}`);
        if (!this.#groups.has(group)) return;
        step.set(value);
        step.emit(ECHOES, { group: `echo-${value.at(-1)}`, value });
      })
      .catch(failed);
    echoes.run(({ value }) => waits.end('emit', `${value}`)).catch(failed);
  }

  /** Like the workers of our clients, it goes to the next node when its stream ends. */
  #work(subscription: string, node: NodeId): void {
    const { nodes, scheduler } = this.#world;
    const open = { topic: TOPIC, subscription, concurrency: 16 };
    const worker = new SimulatedWorker(nodes.get(node) as ServingNode, open);
    worker.onTask = (task) => {
      for (const value of task.values) this.waits.end('work', `${subscription} ${value}`);
      worker.answer(task);
    };
    const next = ((node % this.#ids.length) + 1) as NodeId;
    worker.onEnd = () =>
      scheduler.after(REOPEN_MILLISECONDS, 'world', null, () => this.#work(subscription, next));
  }
}
