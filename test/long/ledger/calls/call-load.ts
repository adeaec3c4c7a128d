import { setTimeout as sleep } from 'node:timers/promises';
import type { CallAttempt, CallOutcome, CallRequest } from '@seriatim/testkit';
import type { ProcessCluster } from '../../../support/process-cluster.ts';
import { randomBelow } from '../../../support/random.mjs';
import { PATIENCE_MILLISECONDS } from '../steps/step-cluster.ts';
import type { Way } from './caller-main.ts';
import { CallerProcess } from './caller-process.ts';

const PROCESSES = 2;
const RETRY_MILLISECONDS = 100;
const WAYS: readonly Way[] = ['call', 'send', 'grpc', 'http'];
/** No fault of this run explains these codes. */
const WRONG_CODES = /^(?:INTERNAL|INVALID_|UNKNOWN_|UNSUPPORTED|ID_REUSED|TOO_MANY_|NO_REPLY|GROUP_BLOCKED)/;

/** Caller processes, and all that they have tried and heard. */
export class CallLoad {
  readonly attempts: CallAttempt[] = [];
  readonly #nodes: ProcessCluster;
  readonly #topic: string;
  readonly #count: (name: string) => void;
  readonly #callers: CallerProcess[];

  constructor(nodes: ProcessCluster, topic: string, count: (name: string) => void) {
    this.#nodes = nodes;
    this.#topic = topic;
    this.#count = count;
    this.#callers = Array.from({ length: PROCESSES }, () => new CallerProcess(nodes, topic));
  }

  async started(): Promise<void> {
    await Promise.all(this.#callers.map(({ started }) => started));
  }

  /** Calls with the SDK until the reply comes. */
  async call(request: CallRequest): Promise<void> {
    await this.#insist(request, 'call', randomBelow(PROCESSES), 0);
  }

  /** Makes the same call three times at once: with the SDK, and through two nodes. */
  async callAtOnce(request: CallRequest): Promise<void> {
    const [caller, node] = [randomBelow(PROCESSES), randomBelow(this.#nodes.nodes.length)];
    await Promise.all([
      this.#insist(request, 'call', caller, node),
      this.#insist(request, 'grpc', caller + 1, node),
      this.#insist(request, 'http', caller + 1, node + 1),
    ]);
    this.#count('repeatsAtOnce');
  }

  /** Repeats a call that has had its reply, in any way. */
  async repeat(request: CallRequest): Promise<void> {
    const way = WAYS[randomBelow(WAYS.length)] ?? 'call';
    await this.#insist(request, way, randomBelow(PROCESSES), randomBelow(this.#nodes.nodes.length));
    this.#count(`laterRepeats.${way}`);
  }

  /** Kills the oldest process. Its successor repeats the calls that waited in it. */
  async killCaller(successor: CallerProcess): Promise<void> {
    const oldest = this.#callers.shift();
    this.#callers.push(successor);
    await oldest?.kill();
  }

  /** A process for {@link killCaller}. */
  async startCaller(): Promise<CallerProcess> {
    const caller = new CallerProcess(this.#nodes, this.#topic);
    await caller.started;
    return caller;
  }

  async close(): Promise<void> {
    await Promise.all(this.#callers.map((caller) => caller.kill()));
  }

  /** Repeats until it is answered. After a failure, it goes to the next node. */
  async #insist(request: CallRequest, way: Way, caller: number, firstNode: number): Promise<void> {
    const end = performance.now() + PATIENCE_MILLISECONDS;
    for (let node = firstNode; ; node++) {
      const { code, receipt, reply } = await this.#attempt(request, way, caller, node);
      if (code === undefined && (receipt ?? reply) !== undefined) return;
      if (WRONG_CODES.test(code ?? '') || performance.now() > end || this.#nodes.unexpectedEnds.length > 0)
        throw new Error(`${way} ${JSON.stringify(request)} gets ${code}; ${this.#nodes.unexpectedEnds}`);
      this.#count(code === undefined ? 'repeatsAfterCrash' : 'repeatsAfterFailure');
      await sleep(RETRY_MILLISECONDS);
    }
  }

  async #attempt(request: CallRequest, way: Way, caller: number, node: number): Promise<CallOutcome> {
    const from = performance.now();
    const task = { ...request, way, node: node % this.#nodes.nodes.length };
    const outcome = (await this.#callers[caller % PROCESSES]?.attempt(task)) ?? {};
    this.attempts.push({ ...request, ...outcome, from, until: performance.now() });
    return outcome;
  }
}
