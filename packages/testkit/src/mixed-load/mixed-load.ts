import type { Cluster, OrderedProducer } from '@seriatim/client';
import { Stopwatches } from './stopwatches.ts';

/** What a {@link MixedLoad} times. */
export const WORK_KINDS = [
  'known group',
  'new group',
  'emit',
  'timer',
  'delivery',
  'Work',
  'state',
  'admin call',
  'move',
] as const;

type WorkKind = (typeof WORK_KINDS)[number];

const STEPS = 'steps';
const HANDLER_TIMER_MILLISECONDS = 50;
const PRODUCER_TIMER_MILLISECONDS = 500;
/** The timers of producers take turns among this many groups. */
const TIMER_GROUPS = 7;
/** One of this many rounds has administrative calls. */
const ADMIN_ROUNDS = 3;
/** Three of these in a second are a light load, for which one node gathers the leaders. */
const FILLER = 'x'.repeat(4_000);

/** Runs a worker on the call `Work` until the end of the run. It finishes each task at once. */
export type RunWorker = (
  firstNode: number,
  open: { readonly topic: string; readonly subscription: string },
  onMessage: (group: string, value: string) => void,
) => void;

/** What a {@link MixedLoad} needs. Simulated and real nodes both offer it. */
export interface MixedLoadOptions {
  readonly cluster: Cluster;
  /** Gives milliseconds. */
  readonly now: () => number;
  readonly topic: string;
  readonly partitions: number;
  readonly compress?: 1;
  /** Each of these nodes gets a subscription, whose worker begins at that node. */
  readonly workerNodes: readonly number[];
  readonly runWorker: RunWorker;
}

/**
 * All kinds of work at once, with a stopwatch on each. It sends to each partition of a topic, and
 * each step emits to each partition of a second topic. So the work crosses every link.
 */
export class MixedLoad {
  readonly watches: Stopwatches;
  /** Failed calls, and messages that were lost, doubled or out of order. */
  readonly violations: string[] = [];
  readonly topic: string;
  readonly #target: string;
  readonly #options: MixedLoadOptions;
  /** With one producer, the sends of one kind could lead those of another to a working node. */
  readonly #producers: Readonly<Record<'known' | 'fresh' | 'timers', OrderedProducer>>;
  /** One group in each partition of both topics. */
  readonly #groups: readonly string[];
  /** The last round of each group whose step is known to be committed. */
  readonly #committed = new Map<string, number>();
  #rounds = 0;

  constructor(options: MixedLoadOptions) {
    const { cluster, now, partitions, topic } = options;
    this.watches = new Stopwatches(now);
    this.topic = topic;
    this.#target = `${topic}-emits`;
    this.#options = options;
    this.#producers = { known: cluster.producer(), fresh: cluster.producer(), timers: cluster.producer() };
    this.#groups = Array.from({ length: partitions }, (_, at) => `g${at}`);
  }

  /** Creates the topics, and starts the consumers and the workers. */
  async start(): Promise<void> {
    const { cluster, compress, partitions, topic, workerNodes } = this.#options;
    const { routes, subscriptions, topics } = cluster.admin;
    for (const name of [topic, this.#target]) {
      await topics.create({ name, partitions, ...(compress && { compress }) });
      for (const [partition, group] of this.#groups.entries()) {
        await this.#producers.known.send(name, { group, value: 'first' });
        await routes.move(name, [group], partition);
      }
    }
    await subscriptions.create({ topic, name: STEPS, steps: true, emitsTo: [this.#target] });
    await subscriptions.create({ topic: this.#target, name: 'emits' });
    this.#runSteps();
    this.#checkEmits();
    for (const node of workerNodes) {
      await subscriptions.create({ topic, name: `work-${node}` });
      this.#checkWork(node);
    }
  }

  /** Begins each kind of work once, and waits for none. */
  round(): void {
    const round = ++this.#rounds;
    const { cluster, topic, workerNodes } = this.#options;
    for (const group of this.#groups) {
      const name = `${group} ${round}`;
      for (const kind of ['delivery', 'timer']) this.watches.start(kind, name);
      for (const node of workerNodes) this.watches.start('Work', `${node} ${name}`);
      for (const target of this.#groups) this.watches.start('emit', `${target} ${name}`);
      this.#time('known group', name, this.#producers.known.send(topic, { group, value: `round ${round}` }));
      this.#time('state', name, this.#readState(group));
    }
    this.#time('state', `absent ${round}`, cluster.admin.subscriptions.state(topic, STEPS, 'absent'));
    const first = { group: `new-${round}`, value: 'first' };
    this.#time('new group', `${round}`, this.#producers.fresh.send(topic, first));
    this.#schedule(round);
    if (round % ADMIN_ROUNDS === 1) this.#administer(`${topic}-${round}`);
  }

  /** Sends some bytes that no stopwatch follows. Never rejects. */
  async fill(): Promise<void> {
    const sending = this.#producers.fresh.send(this.topic, { group: 'filler', value: FILLER });
    await sending.catch((error: unknown) => this.violations.push(`filler: ${error}`));
  }

  async #readState(group: string): Promise<void> {
    const committed = this.#committed.get(group) ?? 0;
    const found = await this.#options.cluster.admin.subscriptions.state(this.topic, STEPS, group);
    const round = Number(found?.toString() ?? 0);
    if (round < committed) throw new Error(`it is ${round} after the commit of ${committed}`);
  }

  #schedule(round: number): void {
    const group = `timers-${round % TIMER_GROUPS}`;
    const timer = { group, after: PRODUCER_TIMER_MILLISECONDS, value: `timer ${round}` };
    this.#time('timer', `call ${round}`, this.#producers.timers.schedule(this.topic, timer));
    this.watches.start('timer', `${group} ${round}`, PRODUCER_TIMER_MILLISECONDS);
  }

  #administer(name: string): void {
    const { cluster, partitions } = this.#options;
    const { routes, subscriptions, topics } = cluster.admin;
    const topic = this.#target;
    this.#time('admin call', `topic ${name}`, topics.create({ name, partitions: 1 }), () =>
      this.#time('admin call', `end of topic ${name}`, topics.delete(name)),
    );
    this.#time('admin call', name, subscriptions.create({ topic, name, start: 'latest' }), () =>
      this.#time('admin call', `end of ${name}`, subscriptions.delete(topic, name)),
    );
    const sent = this.#producers.fresh.send(topic, { group: name, value: 'first' });
    this.#time('new group', name, sent, ({ partition }) =>
      this.#time('move', name, routes.move(topic, [name], (partition + 1) % partitions)),
    );
  }

  #time<T>(kind: WorkKind, name: string, work: Promise<T>, next: (result: T) => void = () => {}): void {
    this.watches.start(kind, name);
    void work
      .then(next, (error: unknown) => this.violations.push(`${kind} ${name}: ${error}`))
      .then(() => this.watches.stop(kind, name));
  }

  /** The state of a group is its last round. So a step notices a lost or a doubled message. */
  #runSteps(): void {
    const consumer = this.#options.cluster.consumer({ topic: this.topic, subscription: STEPS, steps: true });
    // Without a listener, a consumer writes this event to stderr.
    consumer.events.on('connected', () => {});
    const running = consumer.run(({ group, value }, step) => {
      const [type, round] = `${value}`.split(' ');
      const name = `${group} ${round}`;
      if (type === 'timer') this.watches.stop('timer', name);
      if (type !== 'round') return;
      this.watches.stop('delivery', name);
      const last = Number(step.state?.toString() ?? 0);
      if (Number(round) !== last + 1) this.violations.push(`${name} has the state ${last}`);
      step.set(`${round}`);
      step.setTimer(`${round}`, { after: HANDLER_TIMER_MILLISECONDS, value: `timer ${round}` });
      for (const target of this.#groups) step.emit(this.#target, { group: target, value: name });
    });
    running.catch((error: unknown) => this.violations.push(`steps: ${error}`));
  }

  /** A message may be delivered again, but each emit is stored once, and in order. */
  #checkEmits(): void {
    const sequences = new Map<string, number>();
    const rounds = new Map<string, number>();
    const consumer = this.#options.cluster.consumer({ topic: this.#target, subscription: 'emits' });
    consumer.events.on('connected', () => {});
    const running = consumer.run(({ group, sequence, value }) => {
      const [source = '', round] = `${value}`.split(' ');
      if (round === undefined || sequence <= (sequences.get(group) ?? 0)) return;
      sequences.set(group, sequence);
      const last = rounds.get(`${group} ${source}`) ?? 0;
      if (Number(round) !== last + 1) this.violations.push(`${group} got ${value} after round ${last}`);
      rounds.set(`${group} ${source}`, Number(round));
      this.#committed.set(source, Math.max(this.#committed.get(source) ?? 0, Number(round)));
      this.watches.stop('emit', `${group} ${value}`);
    });
    running.catch((error: unknown) => this.violations.push(`emits: ${error}`));
  }

  /** A task may come again, but no task skips a message. */
  #checkWork(node: number): void {
    const rounds = new Map<string, number>();
    this.#options.runWorker(node, { topic: this.topic, subscription: `work-${node}` }, (group, value) => {
      const [type, round] = value.split(' ');
      if (type !== 'round') return;
      const last = rounds.get(group) ?? 0;
      if (Number(round) > last + 1) this.violations.push(`work-${node} got ${group} ${round} after ${last}`);
      rounds.set(group, Math.max(last, Number(round)));
      this.watches.stop('Work', `${node} ${group} ${round}`);
    });
  }
}
