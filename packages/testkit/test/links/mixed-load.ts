import type { Cluster } from '@seriatim/client';
import * as protocol from '@seriatim/protocol';
import type { ServingNode } from '../../src/nodes/simulated-cluster.ts';
import type { Scheduler } from '../../src/simulation/scheduler.ts';
import { Stopwatches } from './stopwatches.ts';

/** A step of each message of `IN` emits to each partition of `OUT`. */
export const [IN, OUT] = ['in', 'out'];
const TIMER_MILLISECONDS = 50;

/** All kinds of work at once, between all partitions, with a stopwatch on each. */
export class MixedLoad {
  readonly watches: Stopwatches;
  /** Failed calls, and messages that were lost, doubled or out of order. */
  readonly violations: string[] = [];
  readonly #cluster: Cluster;
  readonly #producer: ReturnType<Cluster['producer']>;
  readonly #partitions: number;
  /** One group in each partition of both topics. */
  readonly #groups: readonly string[];
  readonly #workers: readonly ServingNode[];
  #rounds = 0;

  /** Each of the `workers` gets a subscription, and a worker on the call `Work`. */
  constructor(scheduler: Scheduler, cluster: Cluster, partitions: number, workers: readonly ServingNode[]) {
    this.watches = new Stopwatches(scheduler);
    this.#cluster = cluster;
    this.#producer = cluster.producer();
    this.#partitions = partitions;
    this.#groups = Array.from({ length: partitions }, (_, at) => `g${at}`);
    this.#workers = workers;
  }

  async start(): Promise<void> {
    const { routes, subscriptions, topics } = this.#cluster.admin;
    for (const name of [IN, OUT]) {
      await topics.create({ name, partitions: this.#partitions });
      for (const [partition, group] of this.#groups.entries()) {
        await this.#producer.send(name, { group, value: 'first' });
        await routes.move(name, [group], partition);
      }
    }
    await subscriptions.create({ topic: IN, name: 'steps', steps: true, emitsTo: [OUT] });
    await subscriptions.create({ topic: OUT, name: 'emits' });
    this.#runSteps();
    this.#checkEmits();
    for (const node of this.#workers) {
      await subscriptions.create({ topic: IN, name: `work-${node.node}` });
      this.#work(node);
    }
  }

  /** Begins each kind of work once, and waits for none. */
  round(): void {
    const round = ++this.#rounds;
    for (const group of this.#groups) {
      const name = `${group} ${round}`;
      for (const kind of ['delivery', 'timer']) this.watches.start(kind, name);
      for (const { node } of this.#workers) this.watches.start('Work', `${node} ${name}`);
      for (const target of this.#groups) this.watches.start('emit', `${target} ${name}`);
      this.#time('known group', name, this.#producer.send(IN, { group, value: `round ${round}` }));
      this.#time('state', name, this.#cluster.admin.subscriptions.state(IN, 'steps', group));
    }
    this.#time('new group', `${round}`, this.#producer.send(OUT, { group: `new-${round}`, value: 'first' }));
    if (round % 2 === 0) this.#administer(round);
  }

  #administer(round: number): void {
    const { routes, subscriptions } = this.#cluster.admin;
    const name = `admin-${round}`;
    const created = subscriptions.create({ topic: OUT, name, start: 'latest' });
    this.#time('admin call', name, created);
    void created.then(
      () => this.#time('admin call', `end of ${name}`, subscriptions.delete(OUT, name)),
      () => {},
    );
    const moved = this.#producer
      .send(OUT, { group: name, value: 'first' })
      .then(({ partition }) => routes.move(OUT, [name], (partition + 1) % this.#partitions));
    this.#time('move', name, moved);
  }

  #time(kind: string, name: string, work: Promise<unknown>): void {
    this.watches.start(kind, name);
    work.then(
      () => this.watches.stop(kind, name),
      (error: unknown) => this.violations.push(`${kind} ${name}: ${error}`),
    );
  }

  /** The state of a group is its last round. */
  #runSteps(): void {
    const consumer = this.#cluster.consumer({ topic: IN, subscription: 'steps', steps: true });
    consumer.events.on('connected', () => {});
    const running = consumer.run(({ group, value }, step) => {
      const [type, round] = `${value}`.split(' ');
      const name = `${group} ${round}`;
      if (type === 'timer') this.watches.stop('timer', name);
      if (type !== 'round') return;
      this.watches.stop('delivery', name);
      const last = Number(step.state?.toString() ?? 0);
      if (Number(round) !== last + 1) this.violations.push(`${name} has the state ${last}`);
      step.set(Buffer.from(`${round}`));
      step.setTimer(`${round}`, { after: TIMER_MILLISECONDS, value: `timer ${round}` });
      for (const target of this.#groups) step.emit(OUT, { group: target, value: name });
    });
    running.catch((error: unknown) => this.violations.push(`steps: ${error}`));
  }

  /** A message may be delivered again, but each emit is stored once, and in order. */
  #checkEmits(): void {
    const sequences = new Map<string, number>();
    const rounds = new Map<string, number>();
    const consumer = this.#cluster.consumer({ topic: OUT, subscription: 'emits' });
    consumer.events.on('connected', () => {});
    const running = consumer.run(({ group, sequence, value }) => {
      const [source, round] = `${value}`.split(' ');
      if (round === undefined || sequence <= (sequences.get(group) ?? 0)) return;
      sequences.set(group, sequence);
      const last = rounds.get(`${group} ${source}`) ?? 0;
      if (Number(round) !== last + 1) this.violations.push(`${group} got ${value} after round ${last}`);
      rounds.set(`${group} ${source}`, Number(round));
      this.watches.stop('emit', `${group} ${value}`);
    });
    running.catch((error: unknown) => this.violations.push(`emits: ${error}`));
  }

  /** A worker that finishes each task at once, and opens its stream again if that ends. */
  #work(serving: ServingNode): void {
    const { api, caller, node, process } = serving;
    const send = (request: Parameters<typeof protocol.writeWorkRequest>[1]): void => {
      const writer = new protocol.WireWriter(64);
      protocol.writeWorkRequest(writer, request);
      stream.take(writer.take());
    };
    const finish = ({ id, group, bytes, messageStarts, messageEnds }: protocol.DecodedTask): void => {
      const { value } = protocol.decodeMessage(bytes, messageStarts[0] ?? 0, messageEnds[0] ?? 0);
      const [type, round] = `${value}`.split(' ');
      if (type === 'round') this.watches.stop('Work', `${node} ${group} ${round}`);
      send({ results: [{ task: id, outcome: protocol.TASK_OUTCOME_DONE }] });
    };
    const stream = api.work(caller, {
      write: (bytes) => {
        const { tasks } = protocol.decodeWorkResponse(Buffer.from(bytes));
        for (const task of tasks as readonly protocol.DecodedTask[]) process.clock.soon(() => finish(task));
        return true;
      },
      end: () => void process.clock.after(200, () => this.#work(serving)),
    });
    send({ open: { topic: IN, subscription: `work-${node}`, concurrency: 16 } });
  }
}
