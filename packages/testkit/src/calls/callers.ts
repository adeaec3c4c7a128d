import { RefusalError, requestFromJson, type SmallCalls } from '@seriatim/protocol';
import { type Cuts, NO_CUTS } from '../nodes/cut-transport.ts';
import { Clients } from '../operations/clients.ts';
import { CALLS } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import type { CallAttempt, CallOutcome, CallRequest } from './call-history.ts';
import { outcomeOfError, outcomeOfReceipt, outcomeOfResponse } from './outcomes.ts';

export const TELLER = 'teller';
const PROCESSES = 2;
const TIMEOUT_MILLISECONDS = 5_000;
const CUTS: Cuts = { answer: 0.1, request: 0.05, late: 0.5, lateMillisecondsMax: 500 };

/**
 * `call` and `send` use the SDK, and `raw` is the call `Call` at any node. `plain` is a send
 * without the id. Only sends can have several messages.
 */
export type Way = 'call' | 'raw' | 'send' | 'plain';

/** The messages of one group under one id. */
export interface Order extends Omit<CallRequest, 'value'> {
  readonly values: readonly string[];
  /** The option of the SDK's sends and calls. */
  readonly independent?: boolean;
}

/** Processes that send and call. They can crash, and their requests and answers can get lost. */
export class Callers {
  /** One for each message of each attempt. */
  attempts: CallAttempt[] = [];
  /** True: the network loses requests and answers. */
  hasCuts = false;
  readonly #scene: Scene;
  /** Each process, with what ends the attempts that wait in it. */
  readonly #processes = new Map<Clients, Set<(outcomes: []) => void>>();
  #starts = 0;

  constructor(scene: Scene) {
    this.#scene = scene;
    while (this.#processes.size < PROCESSES) this.#start();
  }

  any(): Clients {
    return this.#scene.random.pick([...this.#processes.keys()]);
  }

  /** Kills a process, and starts another one. */
  crash(caller: Clients): void {
    const waiting = this.#processes.get(caller);
    if (waiting === undefined) return;
    caller.process.kill();
    this.#processes.delete(caller);
    for (const end of waiting) end([]);
    this.#start();
  }

  crashAll(): void {
    for (const caller of [...this.#processes.keys()]) this.crash(caller);
  }

  /** Makes one attempt, and gives the outcome of its first message. */
  async attempt(order: Order, way: Way, caller: Clients = this.any()): Promise<CallOutcome> {
    const scene = this.#scene;
    const { group, id, values } = order;
    const period = { from: scene.now, until: Number.POSITIVE_INFINITY };
    const attempts = values.map((value, part) => ({ group, id: partOf(id, part), value, ...period }));
    this.attempts.push(...attempts);
    scene.world.note(`${way} ${id} of ${group}`);
    const waiting = this.#processes.get(caller);
    const outcomes = await new Promise<readonly CallOutcome[]>((resolve, reject) => {
      waiting?.add(resolve);
      this.#send(order, way, caller)
        .catch((error) => values.map(() => this.#failed(error, group, caller)))
        .then(resolve, reject)
        .finally(() => waiting?.delete(resolve));
    });
    for (const [part, outcome] of outcomes.entries())
      Object.assign(attempts[part] ?? {}, outcome, { until: scene.now });
    scene.world.note(`${way} ${id} of ${group} has ${JSON.stringify(outcomes)}`);
    return outcomes[0] ?? {};
  }

  async #send(order: Order, way: Way, { producer }: Clients): Promise<CallOutcome[]> {
    const { group, id, values, independent } = order;
    const timeout = TIMEOUT_MILLISECONDS;
    const [value = ''] = values;
    if (way === 'call')
      return [
        { reply: `${await producer.call(CALLS, TELLER, { group, value }, { id, timeout, independent })}` },
      ];
    if (way === 'raw') {
      const request = callRequest({ group, id, value });
      const response = await this.#scene.world.call(({ answer }, end) => answer('Call', request, end));
      return [outcomeOfResponse(response)];
    }
    const messages = values.map((one) => ({ group, value: one }));
    const options = way === 'plain' ? { independent } : { id, independent };
    return (await producer.send(CALLS, messages, options)).map(outcomeOfReceipt);
  }

  #failed(error: unknown, group: string, { producer }: Clients): CallOutcome {
    // A node that has not answered may still store the message.
    if (error instanceof RefusalError && error.code !== 'INTERNAL') return { code: error.code };
    const outcome = outcomeOfError(error);
    if (outcome.receipt === undefined) producer.resumeGroup(CALLS, group);
    return outcome;
  }

  #start(): void {
    const { world, random } = this.#scene;
    const cuts = (): Cuts => (this.hasCuts ? CUTS : NO_CUTS);
    this.#processes.set(new Clients(world, random.fork(`caller ${++this.#starts}`), cuts), new Set());
  }
}

/** The checker takes each message of a send as an id of its own. */
export const partOf = (id: string, part: number): string => `${id}.${part}`;

function callRequest({ group, id, value }: CallRequest): SmallCalls['Call'][0] {
  const message = { messageGroup: group, value: Buffer.from(value).toString('base64') };
  const json = { topic: CALLS, name: TELLER, id, timeoutMs: TIMEOUT_MILLISECONDS, message };
  return requestFromJson('Call', JSON.stringify(json)) as SmallCalls['Call'][0];
}
