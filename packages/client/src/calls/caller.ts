import type { Buffer } from 'node:buffer';
import { TOPIC_NAME } from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { accepting } from '../contracts/arguments.ts';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import { asksForIndependence } from '../contracts/independent.ts';
import type { Receipt } from '../contracts/message.ts';
import { randomWord } from '../runtime/random-word.ts';
import { isInStep } from '../runtime/step-context.ts';
import type { CallReceipt } from './call-error.ts';
import { callReceipt, type FurtherOption, readCallOptions } from './call-options.ts';
import type { WaitOrder } from './reply-wait.ts';
import { ReplyWaits } from './reply-waits.ts';
import { SubscriptionChecks } from './subscription-checks.ts';
import { type CallWaiter, callChannel, traceCall } from './traced-call.ts';

/** While this many calls of one cluster connection wait, further ones fail with BUFFER_FULL. */
export const WAITING_CALLS_MAX = 100_000;

/** What `call` or `reply` was given. Nothing is checked yet. */
export interface CallArguments<Reply> {
  readonly topic: string;
  readonly subscription: string;
  readonly options: unknown;
  /** The producer's timeout. */
  readonly defaultMilliseconds: number;
  /** Makes a {@link ReplyReader} from the option `schema`. Without it, the reply is a Buffer. */
  readonly readerFor?: ((schema: unknown) => ReplyReader<Reply>) | undefined;
}

/** Turns the bytes of a reply into what the caller gets. Throws a CallError. */
export type ReplyReader<Reply> = (bytes: Buffer, receipt: CallReceipt) => Reply | Promise<Reply>;

/** The part of a call that its producer does: it sends one message. */
export interface CallSend<Reply> {
  /** The options of the send. */
  readonly options: unknown;
  /** Gives the reason to refuse the message, or null. It neither throws nor rejects. */
  objection(group: string): SeriatimError | null | Promise<SeriatimError | null>;
  /** Gives the result of the call. */
  stored(receipt: Receipt): Promise<Reply>;
}

const IN_STEP =
  "a step can't make a call, because each attempt of the step would call again; nothing was sent. " +
  "Use step.emit, or self.to in an entity's method";

const callers = new WeakMap<ClusterConnection, Caller>();
const name = accepting<string>(
  '1 to 128 of [A-Za-z0-9._-]',
  (value) => typeof value === 'string' && TOPIC_NAME.test(value),
);
const CALL_OPTIONS: Record<'plain' | 'typed', FurtherOption[]> = {
  plain: ['id', 'independent'],
  typed: ['id', 'independent', 'schema'],
};

/** Makes the calls of all producers of one cluster connection: a send with an id, and a wait. */
export class Caller {
  readonly #cluster: ClusterConnection;
  readonly #checks: SubscriptionChecks;
  readonly #waits: ReplyWaits;
  /** The ids that it makes up are this text and a number. */
  readonly #idPrefix: string;
  #ids = 0;

  private constructor(cluster: ClusterConnection) {
    this.#cluster = cluster;
    this.#checks = new SubscriptionChecks(cluster);
    this.#waits = new ReplyWaits(cluster, (topic, subscription) => this.#checks.forget(topic, subscription));
    this.#idPrefix = randomWord(cluster.clock);
  }

  static of(cluster: ClusterConnection): Caller {
    let caller = callers.get(cluster);
    if (caller === undefined) {
      caller = new Caller(cluster);
      callers.set(cluster, caller);
    }
    return caller;
  }

  /** It uses `send` before it returns, so that the message takes its place in its group at once. */
  call<Reply>(
    given: CallArguments<Reply>,
    send: (order: CallSend<Reply>, waiter: CallWaiter<Reply>) => void,
  ): Promise<Reply> {
    return traced('call', given, (waiter) => {
      if (isInStep()) throw new SeriatimError('INVALID_ARGUMENT', IN_STEP);
      let order: CallSend<Reply>;
      try {
        order = this.#orderOf(given);
      } catch (error) {
        // An ordered call still takes its place, so that later messages don't overtake it.
        const refusal = toSeriatimError(error);
        const options = { independent: asksForIndependence(given.options, true) };
        order = { options, objection: () => refusal, stored: () => Promise.reject(refusal) };
      }
      send(order, waiter);
    });
  }

  /** Waits for the reply to a stored message. */
  reply<Reply>(given: CallArguments<Reply>, receipt: unknown): Promise<Reply> {
    return traced('reply', given, (waiter) => {
      const topic = name(given.topic, 'topic');
      const subscription = name(given.subscription, 'subscription');
      const checked = callReceipt(receipt, 'receipt');
      const options = readCallOptions(given.options, given.readerFor ? ['schema'] : []);
      const read = given.readerFor?.(options.schema);
      this.#requireRoom();
      const deadline = this.#cluster.clock.now() + (options.timeoutMilliseconds ?? given.defaultMilliseconds);
      const { signal } = options;
      waiter.resolve(this.#wait({ topic, subscription, receipt: checked, deadline, signal }, read));
    });
  }

  #orderOf<Reply>(given: CallArguments<Reply>): CallSend<Reply> {
    const { topic, readerFor } = given;
    const subscription = name(given.subscription, 'subscription');
    const options = readCallOptions(given.options, CALL_OPTIONS[readerFor ? 'typed' : 'plain']);
    const { signal, independent, timeoutMilliseconds = given.defaultMilliseconds } = options;
    const read = readerFor?.(options.schema);
    this.#requireRoom();
    // Otherwise a race between the send and its deadline would decide if the message is stored.
    if (timeoutMilliseconds <= 0)
      throw new SeriatimError('DEADLINE', `the timeout is ${timeoutMilliseconds} ms; nothing was sent`);
    const deadline = this.#cluster.clock.now() + timeoutMilliseconds;
    let group = '';
    const id = options.id ?? `${this.#idPrefix}-${this.#ids++}`;
    const isPlain = signal === undefined && timeoutMilliseconds === given.defaultMilliseconds;
    return {
      // The producer gathers only sends without a limit of their own.
      options: isPlain ? { id, independent } : { id, timeout: timeoutMilliseconds, signal, independent },
      objection: (messageGroup) => {
        group = messageGroup;
        return this.#checks.problem(topic, subscription, deadline);
      },
      stored: ({ partition, offset, sequence, routeEpoch = 0 }) => {
        const receipt = { group, partition, offset, sequence, routeEpoch };
        return this.#wait({ topic, subscription, receipt, deadline, signal }, read);
      },
    };
  }

  #wait<Reply>(order: WaitOrder, read: ReplyReader<Reply> | undefined): Promise<Reply> {
    const reply = this.#waits.add(order);
    return read === undefined ? (reply as Promise<Reply>) : reply.then((bytes) => read(bytes, order.receipt));
  }

  #requireRoom(): void {
    if (this.#waits.size < WAITING_CALLS_MAX) return;
    const message = `${this.#waits.size} calls wait for replies (limit ${WAITING_CALLS_MAX}); nothing was sent`;
    throw new SeriatimError('BUFFER_FULL', message, { details: { limit: WAITING_CALLS_MAX } });
  }
}

/** Gives the promise that `run` settles. It rejects if `run` throws. */
function traced<Reply>(
  method: 'call' | 'reply',
  { topic, subscription }: CallArguments<Reply>,
  run: (waiter: CallWaiter<Reply>) => void,
): Promise<Reply> {
  const isTraced =
    callChannel.hasSubscribers && typeof topic === 'string' && typeof subscription === 'string';
  const guarded = (waiter: CallWaiter<Reply>): void => {
    try {
      run(waiter);
    } catch (error) {
      waiter.reject(error);
    }
  };
  return new Promise((resolve, reject) => {
    if (isTraced) traceCall({ method, topic, subscription }, guarded, { resolve, reject });
    else guarded({ resolve, reject });
  });
}
