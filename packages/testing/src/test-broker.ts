import { defaultSubscriptionLimits } from '@seriatim/broker/internal';
import {
  Cluster,
  type ClusterOptions,
  type Consumer,
  type ConsumerOptions,
  type Duration,
  type StoredMessage,
} from '@seriatim/client';
import { type ClientClock, argumentChecks as checks, UnreachableError } from '@seriatim/client/internal';
import { type ErrorCode, type ParkedGroup, RefusalError, readTimeOption } from '@seriatim/protocol';
import { type FaultOptions, Faults, invalid } from './faults.ts';
import { MemoryConnection } from './memory-connection.ts';
import { MemoryFileSystem } from './memory-file-system.ts';
import { type MemoryNode, NODE_ADDRESS, startMemoryNode } from './memory-node.ts';
import { Pacer } from './pacer.ts';
import { seededRandom } from './seeded-random.ts';
import { VirtualClock } from './virtual-clock.ts';

/** Options of {@link TestBroker.start}. */
export interface TestBrokerOptions {
  /**
   * How long `advance` and `drain` wait for a running handler, in real time. After that, `advance`
   * goes on without it, and `drain` throws.
   * @defaultValue 2 s
   */
  readonly handlerWait?: Duration | undefined;
}

/** A group that waits for an operator. */
export interface ParkedTestGroup extends ParkedGroup {
  readonly topic: string;
  readonly subscription: string;
}

const DEFAULT_HANDLER_MILLISECONDS_MAX = 2_000;
/** After `close`, clients have this much time to notice it, in milliseconds. */
const LAST_MILLISECONDS = 60_000;

const wait = checks.optional(checks.milliseconds());
const START_OPTIONS = checks.options<{ readonly [Name in keyof TestBrokerOptions]: number | undefined }>({
  handlerWait: checks.duration(wait),
});
const TIME = checks.accepting<number | string>(
  'a time such as 500ms, 30s or 7d',
  (value) => ['number', 'string'].includes(typeof value) && readTimeOption(`${value}`) !== undefined,
);
const CONSUMER = checks.accepting('a consumer', (value) => checks.hasMethods(value, 'abort'));

/**
 * A broker in the memory of a test. It runs the code of a real node, without ports and files.
 *
 * Its clock is virtual. Time passes while a call waits for an answer, and in {@link advance} and
 * {@link drain}. Otherwise it stands still: no back-off ends and no lease expires.
 *
 * - `Date.now()` and your own timers still use real time. The fake timers of a test runner don't
 *   affect the broker.
 * - Settling a message takes about 12 virtual ms, storing a step's emits about 50, and starting a
 *   consumer up to 200. A reader finds an added partition after 5 virtual seconds.
 * - While a call waits for its reply, virtual time runs quickly up to the call's timeout. So start
 *   the consumer before you await anything that takes real time.
 * - A topic gets one replica, even if you ask for more. Every client has all rights.
 * - Only clients in the same process can reach it. For others, use `seriatim dev --test-clock`.
 *
 * @example
 * ```ts
 * await using broker = await TestBroker.start();
 * await startMyService(broker.cluster);
 * await broker.cluster.producer().send('orders', { group: 'order-17', value: 'paid' });
 * await broker.drain();
 * console.log(await broker.parked());
 * ```
 */
export class TestBroker {
  /** Options for a client that opens its own connection: `new Cluster(broker.clientOptions)`. */
  readonly clientOptions: ClusterOptions;
  readonly #clock = new VirtualClock();
  readonly #random = seededRandom();
  readonly #files = new MemoryFileSystem();
  readonly #faults = new Faults();
  readonly #pacer: Pacer;
  readonly #cluster: OwningCluster;
  /** Stays open if the test closes {@link cluster}. */
  readonly #own: Cluster;
  /** The last restart. A further one, or `close`, waits for it. */
  #restarted: Promise<void> = Promise.resolve();
  #kill = new AbortController();
  #node: MemoryNode | 'starting' | 'closed' = 'starting';

  private constructor(handlerMillisecondsMax: number) {
    const clock = this.#clock;
    const node = (): MemoryNode => this.#running();
    const optionsWith = (faults: Faults): ClusterOptions => ({
      endpoints: [NODE_ADDRESS],
      transport: { connect: () => new MemoryConnection({ clock, faults, node }) },
      clock: clientClock(clock, this.#random),
      quiet: true,
    });
    this.clientOptions = optionsWith(this.#faults);
    this.#cluster = new OwningCluster(this.clientOptions);
    // The broker's own questions must not use up the faults of the test.
    this.#own = new Cluster(optionsWith(new Faults()));
    this.#pacer = new Pacer(
      clock,
      () => (typeof this.#node === 'string' ? null : this.#node),
      handlerMillisecondsMax,
    );
  }

  /** Starts an empty broker. Brokers share nothing, so each test can have its own. */
  static async start(options: TestBrokerOptions = {}): Promise<TestBroker> {
    const { handlerWait } = START_OPTIONS(options, 'options');
    const broker = new TestBroker(handlerWait ?? DEFAULT_HANDLER_MILLISECONDS_MAX);
    await broker.#startNode();
    return broker;
  }

  /** A connection to this broker. Pass it to the code under test. */
  get cluster(): Cluster {
    return this.#cluster;
  }

  /** The broker's time, in milliseconds since 1970. It starts at the real time. Use it for `at`. */
  get now(): number {
    return this.#clock.wallTime();
  }

  /**
   * Lets time pass: milliseconds, or a text such as `500ms`, `30s`, `5m`, `24h` or `7d`. It waits
   * for the handlers that run before and meanwhile. So `advance(0)` handles what is ready now.
   * Each timer fires at its due time. It also waits for the emits and timer changes of steps.
   * Throws DEADLINE if these continue for 10 virtual seconds without a pause. With `retryFor`, the
   * retries of several groups come together: a back-off can last its full length, or 5% longer.
   */
  async advance(time: Duration): Promise<void> {
    const milliseconds = readTimeOption(`${TIME(time, 'time')}`) as number;
    await this.#clock.steer(() => this.#pacer.advance(milliseconds));
  }

  /**
   * Lets time pass until each message is handled, or its group is parked, paused or postponed. It
   * ignores subscriptions without a consumer, and timers that are not due.
   *
   * With `retryFor`, which is an hour by default, it stretches pauses after a minute of failures, to
   * a fifth of that time. So the hour takes about 30 attempts. {@link advance} skips none.
   *
   * Throws INVALID_ARGUMENT if there is no consumer at all, or if a timer would fire while a group
   * waits. Throws DEADLINE if a handler hangs, a consumer takes no messages, or a target keeps
   * refusing a step's emit.
   * With `retryFor: 'forever'`, it also throws DEADLINE if a message fails for the 20th time, or
   * later.
   *
   * Don't call `drain` or {@link advance} inside a handler, because they would wait for that same
   * handler. Don't call them while an endless loop is sending messages, either.
   */
  async drain(): Promise<void> {
    await this.#restarted;
    this.#running();
    await this.#clock.steer(() => this.#pacer.drain());
  }

  /**
   * Refuses the next send, or another call, with this code. Nothing is stored. The client retries
   * if the code allows it, as `OVERLOADED` does. After a code such as `PERMISSION_DENIED`, the
   * producer halts the group, as in production. Returns a function that removes the fault.
   */
  failNext(code: ErrorCode, options: FaultOptions = {}): () => void {
    return this.#faults.add({ type: 'refuse', code }, options);
  }

  /**
   * Carries out the next send, or another call, and loses its answer. Returns a function that
   * removes the fault.
   */
  loseAnswer(options: FaultOptions = {}): () => void {
    return this.#faults.add({ type: 'lose answer' }, options);
  }

  /**
   * Ends the lease of a group now. The handler's `message.signal` aborts, and the message is
   * delivered again. Throws INVALID_ARGUMENT if no consumer holds the group.
   */
  async expireLease(topic: string, subscription: string, group: string): Promise<void> {
    checks.text(subscription, 'subscription');
    checks.text(group, 'group');
    const { id } = (await this.#own.admin.subscriptions.get(topic, subscription)).subscription;
    await this.#clock.still();
    for (const dispatcher of this.#running().dispatchers()) {
      const { groups, settings, state } = dispatcher;
      const lease = [...groups.leases.values()].find((one) => state.nameOf(one.group.key) === group);
      if (settings().id !== id || lease === undefined) continue;
      groups.deadlines.renew(lease, this.#clock.now(), false);
      dispatcher.wake();
      return this.#clock.still();
    }
    throw invalid(`no consumer holds group "${group}" of subscription ${subscription}`);
  }

  /**
   * Ends a consumer as if its process had died. Its `run` resolves. Then 2 s pass, so that other
   * consumers can take its groups.
   */
  async crashConsumer(consumer: Pick<Consumer, 'abort'>): Promise<void> {
    CONSUMER(consumer, 'consumer');
    consumer.abort();
    await this.advance(defaultSubscriptionLimits.resumeMilliseconds);
  }

  /** Kills the broker and starts it again on its data. All calls and streams break. */
  restart(): Promise<void> {
    const restarted = this.#restarted.then(() => this.#stopNode('starting')).then(() => this.#startNode());
    this.#restarted = restarted.catch(() => {});
    return restarted;
  }

  /** The parked groups of all subscriptions, sorted by topic, subscription and group. */
  async parked(): Promise<ParkedTestGroup[]> {
    await this.#clock.still();
    const parked: ParkedTestGroup[] = [];
    for (const { topic, name } of await this.#own.admin.subscriptions.list()) {
      for await (const group of this.#own.admin.groups.listParked(topic, name))
        parked.push({ topic, subscription: name, ...group });
    }
    const key = ({ topic, subscription, group }: ParkedTestGroup): string =>
      `${topic} ${subscription} ${group}`;
    return parked.sort((a, b) => (key(a) < key(b) ? -1 : 1));
  }

  /**
   * The stored messages of a topic or of one group, handled or not. They are sorted by group, and
   * each group is in its order. Throws UNKNOWN_TOPIC, or INVALID_ARGUMENT for a group that is
   * `''`, `null` or `undefined`.
   */
  async messages(topic: string, ...group: [group?: string]): Promise<StoredMessage[]> {
    const only = group.length === 0 ? undefined : checks.text(group[0], 'group');
    if (only === '') throw checks.invalidArgument('group', 'it is empty; leave it out for all groups');
    await this.#clock.still();
    const messages: StoredMessage[] = [];
    for await (const message of this.#own.reader().read({ topic, untilEnd: true })) {
      if (only === undefined || message.group === only) messages.push(message);
    }
    return messages.sort(inGroupOrder);
  }

  /** Stops the broker, and aborts the consumers of {@link cluster}. May be called again. */
  async close(): Promise<void> {
    this.#cluster.abortConsumers();
    await this.#restarted;
    if (this.#node === 'closed') return;
    // A client that the test has forgotten may retry for ever. It must not keep the process busy.
    this.#clock.endAfter(LAST_MILLISECONDS);
    await this.#stopNode('closed');
  }

  /** `await using`: as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #startNode(): Promise<void> {
    this.#kill = new AbortController();
    const release = this.#clock.hold();
    this.#node = await startMemoryNode(this.#clock, this.#files, this.#random, this.#kill.signal).finally(
      release,
    );
  }

  async #stopNode(next: 'starting' | 'closed'): Promise<void> {
    this.#running();
    this.#node = next;
    this.#kill.abort();
    // File operations that have begun end within this turn of the event loop.
    await new Promise<void>((resolve) => this.#clock.soon(resolve));
  }

  #running(): MemoryNode {
    if (this.#node === 'starting') throw new UnreachableError('PEER_UNREACHABLE', 'the test broker restarts');
    // Clients do not retry after this code.
    if (this.#node === 'closed')
      throw new RefusalError('INTERNAL', 'the test broker is closed; is an await missing?');
    return this.#node;
  }
}

/** Remembers its consumers, so that a test need not close them. */
class OwningCluster extends Cluster {
  readonly #consumers: Consumer[] = [];

  override consumer(options: ConsumerOptions): Consumer {
    const consumer = super.consumer(options);
    // Without a listener, each test would print a line.
    consumer.events.on('connected', () => {});
    this.#consumers.push(consumer);
    return consumer;
  }

  abortConsumers(): void {
    for (const consumer of this.#consumers.splice(0)) consumer.abort();
  }
}

const clientClock = (clock: VirtualClock, random: () => number): ClientClock => ({
  jumps: true,
  now: () => clock.now(),
  random,
  schedule: (milliseconds, task, kind) =>
    clock.after(milliseconds, task, kind === 'limit' ? 'idly' : kind === 'pause'),
  soon: (task) => clock.soon(task),
});

function inGroupOrder(a: StoredMessage, b: StoredMessage): number {
  if (a.group !== b.group) return a.group < b.group ? -1 : 1;
  return a.routeEpoch - b.routeEpoch || a.partition - b.partition || a.offset - b.offset;
}
