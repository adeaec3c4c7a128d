import { createServer, type Socket } from 'node:net';
import { RefusalError, testingService } from '@seriatim/protocol';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import { listenAt } from '../../net/address.ts';
import { pause } from '../../runtime/deadline.ts';
import type { GrpcServer } from '../../server/grpc-server.ts';
import { splitAddress } from '../config/config.ts';
import { type RunningNode, startNode } from '../start.ts';
import type { NodeOptions, OpenNode } from '../wiring.ts';
import { ClockAdvance } from './clock-advance.ts';
import { NO_LINKS } from './no-links.ts';
import { NodeActivity, type OpenWork } from './node-activity.ts';
import { type TestClock, TestNodeClock } from './test-clock.ts';
import { type TestingAnswers, type TestingCall, TestingCalls } from './testing-calls.ts';

/** After a restart, Drain waits this long for the workers that were connected. */
const RECONNECT_MILLISECONDS = 5_000;
const RECONNECT_LOOK_MILLISECONDS = 5;
/** A stop gives running handlers less than half of this time. */
const STOP_MILLISECONDS = 1_000;
/** The clock stays below this time. Ids store their times as seconds in 32 bits. */
const TIME_MAX = Date.UTC(2100, 0);

/** What a test node is given. */
export interface TestNodeOptions extends NodeOptions {
  readonly clock: TestClock;
}

/** One start of the node. */
interface Started extends RunningNode {
  readonly node: OpenNode;
  readonly grpc: GrpcServer;
  readonly activity: NodeActivity;
}

/**
 * The node of `seriatim dev --test-clock`, and the only one with the service Testing. It keeps its
 * client port open across restarts. So no other process can take the port, and no client is refused
 * and begins to back off.
 */
export class TestNode implements RunningNode, TestingAnswers {
  readonly #options: TestNodeOptions;
  readonly #calls = new TestingCalls(this);
  readonly #listener = createServer({ noDelay: true }, (socket) => this.#accept(socket));
  /** Connections that came while no node was ready. */
  readonly #waiting: Socket[] = [];
  #address = '';
  /** Null during a start, and after the stop. */
  #started: Started | null = null;
  /** The last advance, restart or stop. The next one waits for it. */
  #turn: Promise<unknown> = Promise.resolve();
  /** How many workers each subscription had before a restart, until they are back. */
  readonly #expected = new Map<SubscriptionId, number>();
  /** The servers of earlier starts close when their calls of Testing are answered. */
  #closed: Promise<unknown> = Promise.resolve();

  private constructor(options: TestNodeOptions) {
    this.#options = options;
  }

  /** Resolves when the node takes requests. The port in `listen.client` may be 0. */
  static async start(options: TestNodeOptions): Promise<TestNode> {
    const node = new TestNode(options);
    const wanted = splitAddress(options.config.listen.client);
    node.#address = `${wanted.host}:${await listenAt(node.#listener, wanted)}`;
    await node.#start().catch((error: unknown) => {
      node.#closePort();
      throw error;
    });
    return node;
  }

  /** Where clients connect, as host:port. */
  get address(): string {
    return this.#address;
  }

  async advance(milliseconds: number, call: TestingCall): Promise<number> {
    const { clock } = this.#options;
    if (milliseconds === 0) return clock.wallTime();
    await this.#inTurn(call, ({ activity }) => {
      const most = TIME_MAX - clock.wallTime();
      if (milliseconds > most) {
        const message = `by_ms is ${milliseconds}, but the clock ends with the year 2099; give at most ${most}`;
        throw new RefusalError('INVALID_REQUEST', message);
      }
      return new ClockAdvance({ activity, call, clock, openWork: () => this.#openWork() }).run(milliseconds);
    });
    return clock.wallTime();
  }

  async drain(call: TestingCall): Promise<void> {
    for (;;) {
      // The first pause lets the node read the requests that came together with this one.
      await call.wait(pause(this.#options.clock, 1));
      const open = await call.wait(this.#openWork());
      if (open === undefined) return;
      call.waitsFor = open.text;
    }
  }

  restart(call: TestingCall): Promise<void> {
    return this.#inTurn(call, async (started) => {
      call.waitsFor = 'the node restarts';
      for (const [id, count] of started.activity.workers())
        this.#expected.set(id, Math.max(count, this.#expected.get(id) ?? 0));
      this.#started = null;
      await started.stop();
      try {
        void this.#awaitWorkers(await this.#start());
      } catch (error) {
        if (!this.#options.signal.aborted) this.#options.onFault(error as Error);
        throw error;
      }
    });
  }

  async stop(): Promise<void> {
    this.#calls.endAll(shuttingDown());
    this.#turn = this.#turn.then(async () => {
      const started = this.#started;
      this.#started = null;
      this.#closePort();
      await started?.stop();
      this.#calls.endAll(shuttingDown());
    });
    await this.#turn;
    await this.#closed;
  }

  /** Runs `work` after all earlier work, unless the call has ended by then. */
  #inTurn(call: TestingCall, work: (started: Started) => Promise<void>): Promise<void> {
    const earlier = this.#turn;
    const done = call.wait(earlier).then(() => {
      if (this.#started === null) throw shuttingDown();
      return work(this.#started);
    });
    this.#turn = Promise.allSettled([earlier, done]);
    return call.wait(done);
  }

  async #start(): Promise<Started> {
    const { config } = this.#options;
    const advertise = { ...config.advertise, client: this.#address };
    const parts: { node?: OpenNode; grpc?: GrpcServer } = {};
    const { stop } = await startNode(
      { ...this.#options, config: { ...config, advertise, shutdownMilliseconds: STOP_MILLISECONDS } },
      {
        links: NO_LINKS,
        openClock: (options) => new TestNodeClock(options),
        serve: (grpc, node) => {
          Object.assign(parts, { grpc, node });
          grpc.serveTesting(testingService, this.#calls.handlers);
          return () => {
            this.#closed = Promise.all([this.#closed, grpc.close(this.#calls.answered())]);
          };
        },
      },
    );
    const { grpc, node } = parts as Required<typeof parts>;
    this.#started = { stop, grpc, node, activity: new NodeActivity(node) };
    for (const socket of this.#waiting.splice(0)) if (!socket.destroyed) grpc.take(socket);
    return this.#started;
  }

  #accept(socket: Socket): void {
    socket.on('error', () => socket.destroy());
    if (this.#started === null) this.#waiting.push(socket);
    else this.#started.grpc.take(socket);
  }

  #closePort(): void {
    this.#listener.close();
    for (const socket of this.#waiting.splice(0)) socket.destroy();
  }

  /** It looks all the time, so that Drain does not wait for a worker that came back and left. */
  async #awaitWorkers(started: Started): Promise<void> {
    const { clock } = this.#options;
    const end = clock.now() + RECONNECT_MILLISECONDS;
    while (this.#started === started && this.#expected.size > 0) {
      const workers = started.activity.workers();
      for (const [id, count] of this.#expected) {
        const isDeleted = started.node.state.subscriptionById(id) === undefined;
        if (isDeleted || (workers.get(id) ?? 0) >= count || clock.now() >= end) this.#expected.delete(id);
      }
      await pause(clock, RECONNECT_LOOK_MILLISECONDS);
    }
  }

  async #openWork(): Promise<OpenWork | undefined> {
    const started = this.#started;
    const restarts = { text: 'the node restarts' };
    if (started === null) return restarts;
    for (const id of this.#expected.keys()) {
      const name = started.node.state.subscriptionById(id)?.name;
      return { text: `a worker of subscription ${name} has not reconnected after the restart` };
    }
    const open = await started.activity.openWork().catch((error: unknown) => {
      // A read fails if its partition closes meanwhile.
      if (error instanceof RefusalError || this.#started !== started) return { text: String(error) };
      throw error;
    });
    return this.#started === started ? open : restarts;
  }
}

const shuttingDown = (): RefusalError => new RefusalError('SHUTTING_DOWN', 'the test node is shutting down');
