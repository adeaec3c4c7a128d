import { EventEmitter } from 'node:events';
import { type CallArguments, Caller } from '../calls/caller.ts';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import {
  accepting,
  flag,
  type InMilliseconds,
  list,
  optional,
  options,
  text,
} from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import type { Receipt, TimerReceipt } from '../contracts/message.ts';
import type { GroupPosition } from './lane-opener.ts';
import type { ProducerConfig } from './producer-config.ts';
import type { ProducerEvents } from './producer-events.ts';
import type { SendResult, Waiter } from './send-call.ts';
import {
  checkGroup,
  type Objection,
  optionalTimeout,
  type SendArguments,
  SendIntake,
  type SendOptions,
} from './send-intake.ts';
import { SendLoop } from './send-loop.ts';

/** Options of a call that only takes a timeout. @inline */
export type TimeLimit = Omit<SendOptions, 'signal' | 'id' | 'independent'>;

/** Options of a producer's `close`. */
export interface ProducerCloseOptions extends TimeLimit {
  /**
   * `close` throws if a message fails that was pending when it was called. The error has the code
   * of the first such message, and their number in `details.lost`. False: only the sends fail.
   * @defaultValue true
   */
  readonly throwIfLost?: boolean | undefined;
}

/** Checks the topic of a call. */
export const topicName: (value: unknown, field: string) => string = accepting(
  'the name of a topic',
  (value) => typeof value === 'string' && value !== '',
);
const timeLimit = options<InMilliseconds<TimeLimit, 'timeout'>>({ timeout: optionalTimeout });
const closeOptions = options<InMilliseconds<ProducerCloseOptions, 'timeout'>>({
  timeout: optionalTimeout,
  throwIfLost: optional(flag),
});
const groupNames = list(text);

/** What plain and typed producers share. `OrderedProducer` documents the methods. */
export class ProducerCore {
  readonly events: EventEmitter<ProducerEvents> = new EventEmitter();
  readonly loop: SendLoop;
  readonly #cluster: ClusterConnection;
  readonly #ownsCluster: boolean;
  readonly #config: ProducerConfig;
  readonly #intake: SendIntake;
  #closed = false;

  constructor(cluster: ClusterConnection, config: ProducerConfig, ownsCluster: boolean) {
    this.#cluster = cluster;
    this.#ownsCluster = ownsCluster;
    this.#config = config;
    this.loop = new SendLoop(cluster, config, this.events);
    this.#intake = new SendIntake(config, cluster.clock, this.loop.calls, this.loop.gatherer);
  }

  /**
   * Resolves with what `resultOf` makes of the results. Return this promise to the caller as it is:
   * each `then` or `await` in between lets the error of a later call arrive first.
   */
  send<Result>(given: SendArguments, resultOf: (result: SendResult) => Result): Promise<Result> {
    return new Promise((resolve, reject) => this.#take(given, resultOf, { resolve, reject }));
  }

  /** As {@link send}, for one message with a `timerMethod`. */
  changeTimer(given: SendArguments): Promise<TimerReceipt> {
    let name = '';
    const validate: SendArguments['validate'] = (messages) => {
      name = messages[0]?.timers?.[0]?.name as string;
      return given.validate?.(messages) ?? null;
    };
    return new Promise((resolve, reject) => {
      this.#requireOpen(given.topic);
      this.loop.watchCluster();
      const waiter = { resolve: (receipt: unknown) => resolve({ ...(receipt as Receipt), name }), reject };
      this.#intake.take({ ...given, validate, gathers: true }, receiptOf, waiter);
    });
  }

  /** Sends one message, and waits for its reply. */
  call<Reply>(
    given: SendArguments,
    subscription: string,
    readerFor?: CallArguments<Reply>['readerFor'],
  ): Promise<Reply> {
    const { topic, options } = given;
    const call = {
      topic,
      subscription,
      options,
      readerFor,
      defaultMilliseconds: this.#config.timeout,
    };
    return Caller.of(this.#cluster).call(call, (order, waiter) => {
      const validate: SendArguments['validate'] = (messages) => {
        const own = given.validate?.(messages) ?? null;
        if (own instanceof SeriatimError) return own;
        return firstObjection(own, order.objection(messages[0]?.group as string));
      };
      const send = { neverHalts: true, ...given, options: order.options, validate, gathers: true };
      const resolve = (receipt: Receipt): void => waiter.resolve(order.stored(receipt));
      this.#take(send, receiptOf, { resolve, reject: waiter.reject });
    });
  }

  async reply<Reply>(
    given: Omit<CallArguments<Reply>, 'defaultMilliseconds'>,
    receipt: unknown,
  ): Promise<Reply> {
    this.#requireOpen(given.topic);
    const defaultMilliseconds = this.#config.timeout;
    return Caller.of(this.#cluster).reply({ ...given, defaultMilliseconds }, receipt);
  }

  async positions(topic: string, groups: unknown, limit: unknown): Promise<readonly GroupPosition[]> {
    this.#requireOpen(topic);
    const names = groupNames(groups, 'groups');
    for (const [index, name] of names.entries()) checkGroup(name, index, this.#config.groupBytesMax, 'group');
    const { timeout = this.#config.timeout } = timeLimit(limit, 'options');
    const { opener, lanes } = this.loop;
    if (opener === null) {
      throw new SeriatimError('INVALID_ARGUMENT', 'positions need a producer with a producerName');
    }
    lanes.topic(topic);
    return opener.positions(topic, names, timeout);
  }

  resumeGroup(topic: string, group: string): boolean {
    checkGroup(text(group, 'group'), 0, this.#config.groupBytesMax, 'group');
    // Messages that still linger must fail first. Otherwise they would overtake the refused one.
    this.loop.gatherer.flush(topicName(topic, 'topic'));
    return this.loop.lanes.resumeGroup(topic, group);
  }

  async flush(): Promise<void> {
    this.loop.gatherer.flushAll();
    await this.loop.calls.whenSettled();
  }

  async close(given: unknown): Promise<void> {
    const { timeout, throwIfLost = true } = closeOptions(given, 'options');
    this.#closed = true;
    let cancel = (): void => {};
    if (timeout !== undefined) {
      this.loop.calls.stopGivingWay();
      cancel = this.#cluster.clock.schedule(Math.max(0, timeout), () => this.abort());
    }
    this.loop.gatherer.flushAll();
    const errors = await this.loop.calls.comingErrors();
    cancel();
    this.#shut();
    if (throwIfLost) throwLost(errors);
  }

  abort(): void {
    this.#closed = true;
    this.loop.abandon('the producer was closed');
    this.#shut();
  }

  #take<Result>(
    given: SendArguments,
    resultOf: (result: SendResult) => Result,
    waiter: Waiter<Result>,
  ): void {
    this.#requireOpen(given.topic);
    this.loop.watchCluster();
    this.#intake.take(given, resultOf, waiter as Waiter<unknown>);
  }

  #shut(): void {
    this.loop.close();
    if (this.#ownsCluster) this.#cluster.close();
  }

  #requireOpen(topic: string): void {
    if (this.#closed) throw new SeriatimError('CLOSED', 'the producer is closed');
    if (this.#cluster.closed) throw new SeriatimError('CLOSED', 'the cluster is closed');
    if (this.loop.lanes.fenced !== null) throw this.loop.lanes.fenced;
    topicName(topic, 'topic');
  }
}

function throwLost(errors: readonly SeriatimError[]): void {
  const [first] = errors;
  if (first === undefined) return;
  const outcome = errors.some((error) => error.outcome === 'unknown') ? 'unknown' : 'not-applied';
  const message = `the producer is closed, and ${errors.length} of its messages failed: ${first.message}`;
  throw new SeriatimError(first.code, message, { outcome, details: { lost: errors.length }, cause: first });
}

/** The result is a promise only if it has to wait for one. */
function firstObjection(
  first: Promise<Objection> | null,
  second: Objection | Promise<Objection>,
): Objection | Promise<Objection> {
  if (first === null || second instanceof SeriatimError) return second;
  return first.then((objection) => objection ?? second);
}

/** The receipt of a call's only message. Throws its error. */
export const receiptOf = (result: SendResult): Receipt => result.receipt(0);

/** The receipts of all messages. Throws the error of the first one that failed. */
export function receiptsOf(result: SendResult): readonly Receipt[] {
  const [failure] = result.failures;
  if (failure !== undefined) {
    const { error, index } = failure;
    throw new SeriatimError(error.code, `message ${index}: ${error.message}`, {
      outcome: result.failures.some((one) => one.error.outcome === 'unknown') ? 'unknown' : error.outcome,
      details: { ...error.details, index, failed: result.failures.length, result },
      cause: error,
    });
  }
  const receipts: Receipt[] = [];
  for (let index = 0; index < result.length; index++) receipts.push(result.receipt(index));
  return receipts;
}
