import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster, OrderedProducer, StoredMessage } from '@seriatim/client';
import type { Answer, Connect, Question, Success } from '../driver-protocol.ts';
import { type Call, Driver } from './driver.ts';
import type { Gateway } from './gateway.ts';
import type { Wire } from './network.ts';
import type { Testbed } from './testbed.ts';

const POLL_MILLISECONDS = 25;

/** Drivers start one after the other. Many starts at once would leave no core for the nodes. */
let lastStart: Promise<unknown> = Promise.resolve();

function inTurn(start: () => Promise<Driver>): Promise<Driver> {
  const started = lastStart.then(start);
  lastStart = started.catch(() => {});
  return started;
}

/** A client under test. */
export interface Candidate {
  readonly name: string;
  /** The command line of its driver. */
  readonly command: readonly string[];
  /** The driver gets only the address of haproxy. */
  readonly proxy: boolean;
  /** The longest wait for one step. It detects a hang: a correct client needs a few seconds. */
  readonly patienceSeconds: number;
  /** Scenarios, by family, name or both. Default: all. */
  readonly only?: readonly string[] | undefined;
}

/** One scenario for one candidate. It has its own topic, drivers and wires. */
export class Trial {
  readonly topic: string = `topic-${randomBytes(8).toString('hex')}`;
  readonly cluster: Cluster;
  readonly producer: OrderedProducer;
  readonly #testbed: Testbed;
  readonly #candidate: Candidate;
  readonly #idle: Driver[];
  /** The drivers that must stay alive. */
  readonly #drivers = new Set<Driver>();
  readonly #reusable = new Set<Driver>();
  /** The reusable drivers whose clients have settings of this trial. */
  readonly #changed = new Set<Driver>();
  readonly #cleanups: (() => unknown)[] = [];
  readonly #wires = new Map<string, Wire>();
  #failure: string | undefined;
  #hasEnded = false;

  /** `idle` has the candidate's drivers that an earlier trial has left in good order. */
  constructor(testbed: Testbed, candidate: Candidate, idle: Driver[]) {
    this.cluster = testbed.cluster;
    this.producer = testbed.cluster.producer({ timeout: 1_000 * candidate.patienceSeconds });
    this.#testbed = testbed;
    this.#candidate = candidate;
    this.#idle = idle;
  }

  /** A connected driver. With `settings`, it is a new process that no later trial uses. */
  async driver(
    settings?: Pick<Connect, 'token' | 'sendTimeoutMs'>,
    variables?: NodeJS.ProcessEnv,
  ): Promise<Driver> {
    const idle = settings === undefined && !this.#hasEnded ? this.#idle.pop() : undefined;
    const keep = (driver: Driver): Driver => {
      this.#drivers.add(driver);
      if (settings === undefined) this.#reusable.add(driver);
      return driver;
    };
    if (idle !== undefined) return keep(idle);
    return inTurn(async () => {
      if (this.#hasEnded) throw new Error('the trial ended before its driver could start');
      const driver = keep(new Driver(this.#candidate.command, variables));
      await this.#connect(driver, settings);
      return driver;
    });
  }

  /** Gives a driver a new client with these settings. That costs less than a new process. */
  async client(settings: Partial<Connect>, given?: Driver): Promise<Driver> {
    const driver = given ?? (await this.driver());
    this.#changed.add(driver);
    await this.#connect(driver, settings);
    return driver;
  }

  async #connect(driver: Driver, settings: Partial<Connect> = {}): Promise<void> {
    const { token, ...connect } = this.#testbed.connectCommand(this.#candidate.proxy);
    const credentials = settings.tokenFile === undefined && token !== undefined ? { token } : {};
    await this.succeed(driver, {
      ...connect,
      ...credentials,
      sendTimeoutMs: this.longMilliseconds,
      ...settings,
    });
  }

  /** A time limit for the client. The runner gives up before it. */
  get longMilliseconds(): number {
    return 2_000 * this.#candidate.patienceSeconds;
  }

  /** Opens an address of a node for this trial, and gives the settings that lead a client there. */
  async gateway(): Promise<[Gateway, Pick<Required<Connect>, 'endpoints' | 'caFile'>]> {
    const gateway = await this.#testbed.openGateway();
    this.onEnd(() => gateway.close());
    return [gateway, { endpoints: [gateway.address], caFile: this.writeFile('ca', gateway.authority) }];
  }

  /** Creates or replaces a file of this trial, and gives its path. */
  writeFile(name: 'ca' | 'token', text: string): string {
    return this.#testbed.writeFile(`${this.topic}.${name}`, text);
  }

  /** `cleanup` runs when the trial's topic is deleted, whether the trial has passed or not. */
  onEnd(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup);
  }

  kill(driver: Driver): void {
    this.#drivers.delete(driver);
    driver.kill();
  }

  /** Ends the driver's input, and expects the exit code 0. */
  async close(driver: Driver): Promise<void> {
    this.#drivers.delete(driver);
    driver.closeInput();
    await this.until('the driver to exit at the end of its input', () => driver.end !== undefined).finally(
      () => driver.kill(),
    );
    expectEqual('the exit code of the driver', driver.end, 0);
  }

  async createTopic(partitions = 1): Promise<void> {
    await this.cluster.admin.topics.create({ name: this.topic, partitions });
  }

  /** The Raft term of the topic's first partition. Each new leader has a higher one. */
  async term(): Promise<number | undefined> {
    return (await this.cluster.admin.topics.get(this.topic)).partitions[0]?.term;
  }

  /** Creates a token with these rights on the trial's topic. {@link revokeToken} ends it. */
  createToken(right: 'produce' | 'consume'): Promise<string> {
    return this.cluster.admin.identities.create({ name: this.topic, allow: [`${right}:${this.topic}`] });
  }

  revokeToken(): Promise<void> {
    return this.cluster.admin.identities.delete(this.topic);
  }

  /** The connections on which the driver sends `marker` from now on. */
  watch(marker: string): Wire {
    const wire = this.#testbed.network.watch(marker);
    this.#wires.set(marker, wire);
    return wire;
  }

  async stored(): Promise<StoredMessage[]> {
    const messages: StoredMessage[] = [];
    for await (const batch of this.cluster.reader().readBatches({ topic: this.topic, untilEnd: true })) {
      messages.push(...batch);
    }
    return messages;
  }

  answer(what: string, call: Call): Promise<Answer> {
    return this.until(`the answer to ${what}`, () => call.answer);
  }

  async succeed(driver: Driver, question: Question): Promise<Success> {
    const answer = await this.answer(question.op, driver.ask(question));
    expectOk(question.op, answer);
    return answer;
  }

  /** Expects that the command fails; see {@link expectError}. */
  async refuse(driver: Driver, question: Question, ...expected: readonly string[]): Promise<void> {
    expectError(question.op, await this.answer(question.op, driver.ask(question)), ...expected);
  }

  /** Makes the current or next wait throw. It is for mistakes that an event shows. */
  fail(reason: string): void {
    this.#failure ??= reason;
  }

  /** Waits until `look` gives something other than false or undefined. */
  async until<Found>(
    what: string,
    look: () => Found | false | undefined | Promise<Found | false | undefined>,
  ): Promise<Found> {
    const { patienceSeconds } = this.#candidate;
    const deadline = performance.now() + 1_000 * patienceSeconds;
    for (;;) {
      const looking = look();
      const found = await looking;
      const failure = this.#failure ?? [...this.#drivers].find((driver) => driver.failure)?.failure;
      if (failure !== undefined) throw new Error(failure);
      if (found !== undefined && found !== false) return found;
      if (performance.now() > deadline) throw new Error(`waited ${patienceSeconds} s for ${what}`);
      // A question to the cluster costs more than a look at what the driver wrote.
      await sleep(looking instanceof Promise ? 4 * POLL_MILLISECONDS : POLL_MILLISECONDS);
    }
  }

  /** What the drivers wrote to stderr last. */
  get log(): string {
    return [...this.#drivers].map(({ log }) => log).join('');
  }

  async end(passed: boolean): Promise<void> {
    this.#hasEnded = true;
    this.producer.abort();
    for (const [marker, wire] of this.#wires) {
      this.#testbed.network.forget(marker);
      wire.release();
    }
    for (const driver of passed ? this.#changed : []) {
      await this.#connect(driver).catch(() => this.#reusable.delete(driver));
    }
    for (const driver of this.#drivers) {
      if (passed && this.#reusable.has(driver)) this.#idle.push(driver);
      else driver.kill();
    }
    // Fewer partitions make the later faults quicker. Some trials never create their topic.
    await this.cluster.admin.topics.delete(this.topic).catch(() => {});
    await Promise.allSettled(this.#cleanups.map(async (cleanup) => cleanup()));
  }
}

export function expectEqual(what: string, actual: unknown, expected: unknown): void {
  const [is, should] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (is !== should) throw new Error(`${what} should be ${should}, but is ${is}`);
}

export function expectOk(what: string, answer: Answer): asserts answer is Success {
  if (!answer.ok)
    throw new Error(`${what} failed with ${answer.code} (${answer.outcome}): ${answer.message}`);
}

/** `expected` is a code, perhaps followed by an outcome in brackets. */
export function expectError(what: string, answer: Answer, ...expected: readonly string[]): void {
  const should = `${what} should fail with ${expected.join(' or ')}`;
  if (answer.ok) throw new Error(`${should}, but it succeeded`);
  const error = `${answer.code} (${answer.outcome})`;
  if (expected.includes(error) || expected.includes(answer.code)) return;
  throw new Error(`${should}, but it failed with ${error}: ${answer.message}`);
}
