import type { Clock } from '@seriatim/multiraft';
import { type MethodName, type SmallCalls, toRefusal } from '@seriatim/protocol';
import { CALL_RULES, type CallRule } from '../access/call-rules.ts';
import type { Caller } from '../access/caller.ts';
import type { AccessAdmin } from '../access/identity.ts';
import type { BackupAnswers } from '../backup/service.ts';
import type { MetaView } from '../contracts/cluster.ts';
import type { MetaNodeAdmin } from '../control/admin/nodes.ts';
import { pauseUnless } from '../runtime/deadline.ts';
import type { Desk } from './admin/overview-service.ts';
import type { ConsumeWire } from './consume/consume-responses.ts';
import type { ConsumeSession } from './consume/consume-session.ts';
import type { FrontDoor } from './front-door.ts';
import { type Answers, type StreamName, type Streams, smallAnswers, smallStreams } from './small-calls.ts';

/** What one step of a stream may take, milliseconds. */
const STEP_MILLISECONDS = 30_000;
/** Fields of requests that the audit log leaves out. */
const CONFIDENTIAL: ReadonlySet<string> = new Set(['tokenHash', 'replacement']);
/** Characters of `who` that are kept beside the identity's name. Both fit into 256 bytes. */
const WHO_LENGTH_MAX = 30;

/** What the API is built on. */
export interface ApiOptions {
  readonly door: FrontDoor;
  readonly clock: Clock;
  readonly view: MetaView;
  readonly access: AccessAdmin;
  readonly desk: Desk;
  readonly nodes: MetaNodeAdmin;
  readonly backup: BackupAnswers;
}

/**
 * The only way from the network to the front door, for gRPC and for HTTP. It applies the rule of
 * each call to its caller, and records administrative actions.
 */
export class Api {
  readonly #options: ApiOptions;
  readonly #answers: Answers;
  readonly #streams: Streams;

  constructor(options: ApiOptions) {
    this.#options = options;
    this.#answers = smallAnswers(options.door, options.access, options.desk, options.nodes, options.backup);
    this.#streams = smallStreams(options.door, options.desk, () => options.clock.now() + STEP_MILLISECONDS);
  }

  /** True for the calls of {@link answer}. */
  answers(name: string): name is keyof SmallCalls {
    return Object.hasOwn(this.#answers, name);
  }

  /** True for the calls of {@link stream}. */
  streams(name: string): name is StreamName {
    return Object.hasOwn(this.#streams, name);
  }

  /** Answers a call that has one request and one response. */
  async answer<Name extends keyof SmallCalls>(
    name: Name,
    caller: Caller,
    request: SmallCalls[Name][0],
    deadline: number,
  ): Promise<SmallCalls[Name][1]> {
    this.#check(name, caller, request);
    const { audited } = CALL_RULES[name];
    const answer = () => {
      // It may run again after a catch-up, and the rule may then need more.
      this.#check(name, caller, request);
      return this.#answers[name](audited ? signed(request, caller) : request, deadline, caller);
    };
    const answered = this.#options.door.confirmed(answer, deadline);
    if (audited) {
      const code = await answered.then(
        () => 'OK',
        (error: unknown) => toRefusal(error).code,
      );
      caller.acted(name, summaryOf(request), code);
    }
    return answered;
  }

  /** Answers a call that has one request and many responses. */
  async *stream(
    name: StreamName,
    caller: Caller,
    request: unknown,
    signal: AbortSignal,
    responseBytesMax: () => number,
  ): AsyncGenerator<unknown> {
    const { clock, door } = this.#options;
    this.#check(name, caller, request);
    const open = () => this.#streams[name](request as never, signal, responseBytesMax, caller);
    for await (const response of door.confirmedStream<unknown>(open, clock.now() + STEP_MILLISECONDS)) {
      const wait = Buffer.isBuffer(response) ? caller.fetch(response.length) : 0;
      if (wait > 0) await pauseUnless(clock, wait, signal);
      yield response;
    }
  }

  /** Answers one produce request. */
  produce(name: ProduceName, caller: Caller, request: Buffer, deadline: number): Promise<Buffer> {
    const { door } = this.#options;
    let isCounted = false;
    const admit = (topic: string, messages: number): void => {
      this.#check(name, caller, { topic });
      if (!isCounted) caller.produce(name, messages, request.length);
      isCounted = true;
    };
    return name === 'Produce'
      ? door.produce(request, deadline, admit)
      : door.orderedProduce(request, deadline, admit);
  }

  /** Opens a consumer's stream. */
  consume(caller: Caller, wire: ConsumeWire): ConsumeSession {
    return this.#options.door.consume(wire, (topic) => this.#check('Consume', caller, { topic }));
  }

  #check(name: MethodName, caller: Caller, request: unknown): void {
    const { needs } = CALL_RULES[name] as CallRule<unknown>;
    for (const need of needs(request, this.#options.view)) caller.require(name, need);
  }
}

/** The calls that store messages. */
export type ProduceName = 'OrderedProduce' | 'OrderedProduceStream' | 'Produce';

/** A caller can write anything into `who`. So the name that it has proved comes first. */
function signed<Request extends object>(request: Request, { identity: { name } }: Caller): Request {
  if (name === '' || !('who' in request)) return request;
  const given = [...String(request.who).slice(0, 2 * WHO_LENGTH_MAX)].slice(0, WHO_LENGTH_MAX).join('');
  return { ...request, who: given === '' || given === name ? name : `${name} (${given})` };
}

/** The fields of a request that are set, as `name=orders partitions=8`. Lists come last. */
function summaryOf(request: object): string {
  const text = (value: unknown): string => {
    if (Array.isArray(value)) return value.slice(0, 64).map(text).join(',');
    if (typeof value === 'object' && value !== null) return summaryOf(value);
    // Quotes keep a text from looking like further fields.
    return typeof value === 'string' && /[\s="]/.test(value) ? JSON.stringify(value) : String(value || '');
  };
  return Object.entries(request)
    .filter(([field]) => !CONFIDENTIAL.has(field))
    .sort(([, a], [, b]) => Number(Array.isArray(a)) - Number(Array.isArray(b)))
    .map(([field, value]) => `${field}=${text(value)}`)
    .filter((pair) => !pair.endsWith('='))
    .join(' ');
}
