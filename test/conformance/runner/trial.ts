import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster, OrderedProducer, StoredMessage } from '@seriatim/client';
import type { Answer, Connect, Question } from '../driver-protocol.ts';
import { type Call, Driver } from './driver.ts';
import type { Wire } from './network.ts';
import type { Testbed } from './testbed.ts';

const POLL_MILLISECONDS = 25;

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
  readonly #wires = new Map<string, Wire>();
  #failure: string | undefined;

  /** `idle` has the candidate's drivers that an earlier trial has left in good order. */
  constructor(testbed: Testbed, candidate: Candidate, idle: Driver[]) {
    this.cluster = testbed.cluster;
    this.producer = testbed.cluster.producer({ timeoutMilliseconds: 1_000 * candidate.patienceSeconds });
    this.#testbed = testbed;
    this.#candidate = candidate;
    this.#idle = idle;
  }

  /** A connected driver. With `settings`, it is a new process that no later trial uses. */
  async driver(settings?: Pick<Connect, 'token' | 'sendTimeoutMs'>): Promise<Driver> {
    const idle = settings === undefined ? this.#idle.pop() : undefined;
    const driver = idle ?? new Driver(this.#candidate.command);
    this.#drivers.add(driver);
    if (settings === undefined) this.#reusable.add(driver);
    if (idle !== undefined) return driver;
    const connect = this.#testbed.connectCommand(this.#candidate.proxy);
    // The runner gives up before the client does.
    const sendTimeoutMs = 2_000 * this.#candidate.patienceSeconds;
    await this.succeed(driver, { ...connect, sendTimeoutMs, ...settings });
    return driver;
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

  async succeed(driver: Driver, question: Question): Promise<void> {
    expectOk(question.op, await this.answer(question.op, driver.ask(question)));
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
    this.producer.abort();
    for (const [marker, wire] of this.#wires) {
      this.#testbed.network.forget(marker);
      wire.release();
    }
    for (const driver of this.#drivers) {
      if (passed && this.#reusable.has(driver)) this.#idle.push(driver);
      else driver.kill();
    }
    // Fewer partitions make the later faults quicker. Some trials never create their topic.
    await this.cluster.admin.topics.delete(this.topic).catch(() => {});
  }
}

export function expectEqual(what: string, actual: unknown, expected: unknown): void {
  const [is, should] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (is !== should) throw new Error(`${what} should be ${should}, but is ${is}`);
}

export function expectOk(what: string, answer: Answer): asserts answer is Extract<Answer, { ok: true }> {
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
