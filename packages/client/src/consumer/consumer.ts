import { EventEmitter } from 'node:events';
import { type ConsumeEvent, SETTLEMENT_KIND_ACK, SETTLEMENT_KIND_RELEASE } from '@seriatim/protocol';
import { type ClusterConnection, sharedCluster } from '../connection/cluster-connection.ts';
import { callback, invalidArgument, TIMER_MILLISECONDS_MAX } from '../contracts/arguments.ts';
import type { ConsumedMessage } from '../contracts/consumed-message.ts';
import { SeriatimError } from '../contracts/error.ts';
import type { Identified } from '../contracts/record.ts';
import { randomWord } from '../runtime/random-word.ts';
import { BatchPool } from './batch-pool.ts';
import {
  type BatchOptions,
  CLOSE_OPTIONS,
  type CloseOptions,
  CONSUMER_OPTIONS,
  type ConsumerOptions,
  DEFAULT_CONSUMER_CONFIG,
  type MessageOptions,
  RUN_OPTIONS,
  type RunOptions,
  type StreamConfig,
  type TaskOptions,
} from './consumer-config.ts';
import {
  type ConsumerEvents,
  type FailedEvent,
  lostChannel,
  refusedChannel,
  streamErrorChannel,
} from './consumer-events.ts';
import type { ConsumerStreamsListener } from './consumer-streams.ts';
import { ConsumerStreams } from './consumer-streams.ts';
import { CrashWatch } from './crash-watch.ts';
import type { Delivery } from './delivery.ts';
import { Demand } from './demand.ts';
import { EventReporter } from './event-reporter.ts';
import { HandlerPool, type MessageHandler, type TaskHandler } from './handler-pool.ts';
import { HandlerWatch } from './handler-watch.ts';
import { Intake } from './intake.ts';
import type { Lease } from './lease.ts';
import { LeaseKeeper } from './lease-keeper.ts';
import { LeaseRegistry } from './lease-registry.ts';
import { DeliveryIterator, MessageIterator } from './message-iterator.ts';
import { Pulse } from './pulse.ts';
import { endsLease, kindName, type SentRow, settles } from './settlement-ledger.ts';
import type { ConsumerStatus } from './status-watch.ts';
import type { RunsSteps } from './steps/step.ts';
import { SuspectGate } from './suspect-gate.ts';

const DEFAULT_CONCURRENCY = 16;
const DEFAULT_CLOSE_MILLISECONDS = 10_000;

interface Parts {
  readonly config: StreamConfig;
  readonly identity: { session: string };
  readonly intake: Intake;
  readonly reporter: EventReporter;
  readonly suspects: SuspectGate;
  readonly deliveries: () => AsyncIterableIterator<ConsumedMessage[], undefined>;
  readonly giveBackWaiting: () => void;
}

const parts = new WeakMap<Consumer, Parts>();

/** For a consumer that only passes messages on, so that none of them can cause its crash. */
export function trustSuspects(consumer: Consumer): void {
  const { suspects } = parts.get(consumer) as Parts;
  suspects.policy = 'clear';
}

/** For a consumer that only passes messages on. Gives them as they come from the brokers. */
export const deliveriesOf = (consumer: Consumer): AsyncIterableIterator<ConsumedMessage[], undefined> =>
  (parts.get(consumer) as Parts).deliveries();

/** How a node steers the consumer of a remote worker. */
export interface Embedded {
  /** Holds the handlers back, or lets them start again. */
  hold(isHeld: boolean): void;
  /** Lets at most this many handlers run. */
  setSlots(slots: number): void;
  /** From now on, a task of a fast group can have the messages for several calls. */
  giveAhead(): void;
  /** As `Consumer.stop`, for a worker that has crashed: the leaders may blame its open tasks. */
  giveBackWaiting(): void;
}

/**
 * Prepares a consumer to run inside a node, for a remote worker. It then writes nothing to stderr.
 * Its session begins with `sessionPrefix`. The node's linger does not delay emits.
 */
export function embed(
  consumer: Consumer,
  sessionPrefix: string,
  onStepBytes?: Intake['onStepBytes'],
): Embedded {
  const { config, intake, reporter, identity, giveBackWaiting } = parts.get(consumer) as Parts;
  config.hurriesEmits = true;
  identity.session = sessionPrefix + identity.session;
  reporter.isQuiet = true;
  intake.isRemote = true;
  intake.onStepBytes = onStepBytes;
  return {
    hold(isHeld) {
      if (intake.isHeld === isHeld) return;
      intake.isHeld = isHeld;
      if (isHeld) intake.demand.ready(0);
      else intake.wakeUp();
    },
    setSlots(slots) {
      intake.slots = slots;
      intake.wakeUp();
    },
    giveAhead() {
      intake.givesAhead = true;
    },
    giveBackWaiting,
  };
}

/** A consumer with the option `steps`. It takes messages only with `run`. */
export type StepConsumer = RunsSteps<Identified<ConsumedMessage>> & Consumer;

/**
 * A member of a subscription. It gets the messages of each group in order. While it holds the lease
 * of a group, no other consumer gets that group. Any number of consumers can share a subscription,
 * and join or leave without a rebalance. Delivery is at least once. For a message that crashes the
 * process, see {@link ConsumedMessage.attempt}.
 *
 * Take messages with {@link run}, or with `for await (const message of consumer)`. The consumer
 * opens its streams when you start.
 *
 * @example
 * ```ts
 * const consumer = cluster.consumer({ topic: 'orders', subscription: 'billing' });
 * for await (const message of consumer) {
 *   if (message.value.length > 0) message.ack();
 *   else message.nack({ delay: '5s', reason: 'it is empty' });
 * }
 * ```
 */
export class Consumer implements AsyncIterable<ConsumedMessage> {
  readonly topic: string;
  readonly subscription: string;
  readonly name: string;
  /** Events of this consumer; see {@link ConsumerEvents}. */
  readonly events: EventEmitter<ConsumerEvents> = new EventEmitter();
  readonly #cluster: ClusterConnection;
  readonly #reporter: EventReporter;
  readonly #leases = new LeaseRegistry();
  readonly #crashes = new CrashWatch(this.#leases);
  readonly #intake: Intake;
  readonly #suspects: SuspectGate;
  readonly #streams: ConsumerStreams;
  readonly #keeper: LeaseKeeper;
  readonly #pulse: Pulse;
  readonly #hasSteps: boolean;
  #taking = false;
  #unwatchCluster: (() => void) | null = null;
  #watch: HandlerWatch | null = null;
  #pool: HandlerPool | BatchPool | null = null;
  #closing: Promise<void> | null = null;
  #closeMilliseconds = DEFAULT_CLOSE_MILLISECONDS;
  #failure: SeriatimError | null = null;
  /** Why it has closed itself. Unlike after a failure, it leaves cleanly, so nothing counts as a crash. */
  #halted: SeriatimError | null = null;
  /** Set if the time limit ended `close`. */
  #unclean: SeriatimError | null = null;

  /** @hidden */
  constructor(cluster: ClusterConnection, options: ConsumerOptions) {
    const {
      topic,
      subscription,
      name: given,
      steps = false,
      ...limits
    } = CONSUMER_OPTIONS(options, 'options');
    const hurriesEmits = limits.linger === undefined;
    const config = { ...DEFAULT_CONSUMER_CONFIG, ...limits, hurriesEmits };
    const { clock } = sharedCluster(cluster, 'cluster');
    const session = randomWord(clock);
    const name = given ?? `consumer-${session.slice(0, 8)}`;
    this.topic = topic;
    this.subscription = subscription;
    this.name = name;
    this.#hasSteps = steps;
    this.#cluster = cluster;
    this.#reporter = new EventReporter(this.events, clock, name);
    const demand = new Demand(config.creditMessages, config.creditBytes);
    this.#pulse = new Pulse(clock);
    this.#intake = new Intake(clock, demand, this.#pulse);
    this.#suspects = new SuspectGate(this.#intake);
    const identity = {
      topic,
      subscription,
      consumer: name,
      session,
      groupMessagesMax: config.groupMessagesMax,
      steps,
    };
    parts.set(this, {
      config,
      intake: this.#intake,
      reporter: this.#reporter,
      suspects: this.#suspects,
      identity,
      deliveries: () => new DeliveryIterator(...this.#beginLoop()),
      giveBackWaiting: () => this.#giveBackWaiting(),
    });
    this.#streams = new ConsumerStreams(cluster, config, identity, this.#leases, demand, this.#listener());
    this.#keeper = new LeaseKeeper(config, this.#leases, this.#intake);
  }

  /** Which partitions the consumer hears at this moment, for example for a health check. */
  get status(): ConsumerStatus {
    return this.#streams.status;
  }

  /**
   * Gives one message after another. The application settles each of them. Ends after {@link stop}
   * or {@link close}. Throws a {@link SeriatimError}.
   */
  [Symbol.asyncIterator](): AsyncIterableIterator<ConsumedMessage, undefined> {
    return new MessageIterator(...this.#beginLoop());
  }

  /**
   * Calls `handler` for each *batch*: up to `batch` messages of any groups, each group's in order.
   * The handler must do all of its work or none, or be safe to repeat.
   *
   * - If it returns, all messages are acknowledged.
   * - If it throws, it is called with each half. A message fails, is rejected or is postponed only
   *   when it comes alone. The later messages of its group then wait.
   * - The messages of a call share one signal. If it aborts because a lease is lost, nothing is
   *   acknowledged, and the other groups come again without a failure.
   * - Messages whose attempt is above 1 come in batches of their own.
   *
   * `concurrency` and the time limits count calls. Throws INVALID_ARGUMENT with steps.
   */
  run<Result>(
    handler: TaskHandler<Identified<ConsumedMessage>, Result>,
    options: BatchOptions,
  ): Promise<void>;
  /**
   * Calls `handler` for each *task*: the next messages of one group, 1 to `messagesPerTask`.
   *
   * - If the handler returns, all messages are acknowledged.
   * - `ack()` on a message records that it and the earlier ones are done.
   * - If the handler throws before any message is done, the messages come again one by one. So
   *   only the bad message counts a failure.
   * - If it throws later, the first message that is not acknowledged fails, or is rejected.
   * - A message whose attempt is above 1 comes alone.
   *
   * `concurrency` and the time limits count tasks. All else is as for single messages.
   */
  run<Result>(handler: TaskHandler<Identified<ConsumedMessage>, Result>, options: TaskOptions): Promise<void>;
  /**
   * Calls `handler` for each message: groups in parallel, and the messages of a group one after
   * another.
   *
   * - If the handler returns, the message is acknowledged.
   * - If it throws, the message failed, and is delivered again after the subscription's back-off.
   * - If it throws a {@link RejectMessage}, the message is not tried again.
   * - If it throws a {@link Postpone}, the group waits, and no failure is counted.
   * - Both also count as the `cause` of an error, and in an AggregateError that has no others.
   * - An error that it returns counts as thrown.
   *
   * The consumer extends the lease while the handler runs. If the lease is lost anyway, the
   * message's signal aborts. A handler that blocks the event loop keeps its lease for two thirds
   * of the subscription's lease time, unless its connection breaks.
   *
   * Resolves after {@link close}. Throws a {@link SeriatimError} if the consumer can't continue,
   * and DEADLINE if handlers or answers were missing when the time for closing was over. It waits
   * for running handlers first, but no longer than {@link close} does.
   *
   * @example
   * ```ts
   * process.once('SIGTERM', () => consumer.close());
   * await consumer.run(({ value, signal }) => bill(value, signal), { concurrency: 64 });
   * ```
   */
  run(handler: MessageHandler<Identified<ConsumedMessage>>, options?: MessageOptions): Promise<void>;
  async run(handler: MessageHandler<never> | TaskHandler<never>, options: RunOptions = {}): Promise<void> {
    const call = callback<(...given: unknown[]) => void | Promise<void>>()(handler, 'handler');
    const {
      batch,
      concurrency = batch === undefined ? DEFAULT_CONCURRENCY : 1,
      messagesPerTask,
      signal,
      close: closeMilliseconds = DEFAULT_CLOSE_MILLISECONDS,
      ...times
    } = RUN_OPTIONS(options, 'options');
    if (batch !== undefined && this.#hasSteps)
      throw invalidArgument('batch', 'a step is for one group; use messagesPerTask');
    this.#begin();
    this.#closeMilliseconds = closeMilliseconds;
    this.#keeper.handled = true;
    const abort = (): void => void this.close();
    if (signal?.aborted === true) abort();
    else signal?.addEventListener('abort', abort, { once: true });
    this.#watch = new HandlerWatch(times, (event) => this.#reporter.tell('slow', event));
    const shared = {
      intake: this.#intake,
      clock: this.#cluster.clock,
      watch: this.#watch,
      concurrency,
      onFailed: (event: FailedEvent) => this.#reporter.tell('failed', event),
    };
    if (batch !== undefined)
      this.#pool = new BatchPool({
        ...shared,
        handler: call,
        size: batch,
        onBatchFailed: (messages, error) =>
          this.#reporter.tell('batchFailed', { topic: this.topic, messages, error }),
      });
    else
      this.#pool = new HandlerPool({
        ...shared,
        handler: (task, step) => {
          // The handler gets a copy of the task, because it may change its array.
          const given = messagesPerTask === undefined ? task[0] : [...task];
          return step === null ? call(given) : call(given, step);
        },
        messagesPerTask: messagesPerTask ?? 1,
      });
    await this.#pool.finished;
    signal?.removeEventListener('abort', abort);
    if (this.#failure !== null) throw this.#failure;
    await this.close();
    if (this.#halted !== null) throw this.#halted;
    if (this.#unclean !== null) throw this.#unclean;
  }

  /**
   * Sends all settlements at once. Resolves when each is durable, or was reported as refused or
   * lost.
   */
  async flush(): Promise<void> {
    const answers: Promise<void>[] = [];
    const watch = (lease: Lease, sequence: number): void => {
      answers.push(new Promise((resolve) => lease.watch(sequence, resolve)));
    };
    for (const lease of this.#leases.failing) watch(lease, Number.POSITIVE_INFINITY);
    for (const lease of this.#leases.all()) {
      // With a stream, the lease is among the failing ones, or its failure was refused.
      if (lease.failure !== null && lease.stream === null) watch(lease, Number.POSITIVE_INFINITY);
      else if (lease.ackTo > lease.ackedTo && !lease.ended) watch(lease, lease.ackTo);
    }
    this.#streams.flush();
    await Promise.all(answers);
  }

  /**
   * Takes no more messages, and gives back all groups that wait: other consumers get them at once.
   * A loop ends after its current message, which can still be settled. Call {@link close}
   * afterwards.
   *
   * From now on, the end of this process counts against no message, even if it is killed. That does
   * not hold if a message of the consumer was being handled at an uncaught exception, and still is.
   */
  stop(): void {
    this.#announceClose();
    this.#giveBackWaiting();
  }

  /**
   * Leaves the subscription. It stops as {@link stop} does, waits for running handlers, and waits
   * for the broker's answers as {@link flush} does. Each group is free as soon as its handler ends.
   *
   * After the time limit it stops waiting, and the signals of the handlers abort. Their messages
   * come again 2 s later, as the same attempt. The default is `close` of {@link run}, or 10 s;
   * Infinity: no limit. It does not wait for the last message of a loop, so end the loop first,
   * with {@link stop}.
   *
   * May be called again. Rejects with INVALID_ARGUMENT if the limit is not a number from 0 on.
   */
  close(options: CloseOptions = {}): Promise<void> {
    try {
      const { timeout: timeoutMilliseconds = this.#closeMilliseconds } = CLOSE_OPTIONS(options, 'options');
      this.#closing ??= this.#close(timeoutMilliseconds);
    } catch (error) {
      return Promise.reject(error);
    }
    return this.#closing;
  }

  /**
   * Ends at once, as if the process had crashed: it settles nothing more, and gives no group back.
   * {@link run} resolves without waiting for handlers. Their messages are delivered again.
   */
  abort(): void {
    this.#closing ??= Promise.resolve();
    this.#shut('CLOSED');
    this.#pool?.abandon();
  }

  /** `await using`: as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #announceClose(): void {
    if (!this.#crashes.isCrashing) this.#streams.announceClose();
  }

  #giveBackWaiting(): void {
    this.#intake.close();
    for (const lease of this.#leases.all()) lease.release();
  }

  async #close(timeoutMilliseconds: number): Promise<void> {
    this.stop();
    let cancel = (): void => {};
    const late = new Promise<'late'>((resolve) => {
      if (timeoutMilliseconds === TIMER_MILLISECONDS_MAX) return;
      cancel = this.#cluster.clock.schedule(timeoutMilliseconds, () => resolve('late'), 'pause');
    });
    const handled = this.#pool?.finished ?? Promise.resolve();
    // After leaving, nothing is sent again. So all settlements must have an answer before.
    const left = handled.then(() => this.flush()).then(() => this.#streams.leave());
    if ((await Promise.race([left, late])) === 'late')
      this.#unclean = uncleanEnd(timeoutMilliseconds, this.#pool?.working ?? 0);
    else await Promise.race([this.#streams.leaveNewLeaders(), late]);
    cancel();
    this.#shut('CLOSED');
    this.#pool?.abandon();
  }

  #beginLoop(): ConstructorParameters<typeof MessageIterator> {
    if (this.#hasSteps) throw invalidArgument('steps', 'a loop has no steps; take the messages with run()');
    this.#begin();
    const onReturn = (): void => {
      this.#taking = false;
    };
    return [this.#intake, () => this.#failure ?? this.#halted, onReturn];
  }

  #begin(): void {
    if (this.#failure !== null) throw this.#failure;
    if (this.#intake.over) throw new SeriatimError('CLOSED', 'the consumer is closed');
    if (this.#taking) {
      throw new SeriatimError(
        'INVALID_ARGUMENT',
        'another loop already takes the messages: only one at a time is allowed',
      );
    }
    this.#taking = true;
    this.#unwatchCluster ??= this.#cluster.onClose(() => {
      // A loop that has ended without `stop` may have thrown because of its last message.
      if (this.#taking) this.#announceClose();
    });
    this.#intake.touch();
    this.#pulse.start({
      beat: (now) => this.#beat(now),
      stalled: (now, milliseconds) => {
        this.#keeper.look(now, milliseconds);
        this.#streams.flush();
        if (this.#pool instanceof HandlerPool) this.#pool.stalled(milliseconds);
      },
      recovered: (now) => {
        this.#watch?.look(now);
        this.#intake.wakeUp();
      },
    });
    this.#streams.start();
  }

  #beat(now: number): void {
    this.#keeper.look(now, 0);
    this.#crashes.look();
    this.#suspects.look(now);
    // What a handler waits for may have arrived during a stall.
    if (!this.#pulse.stalled) this.#watch?.look(now);
  }

  /**
   * Ends all streams and leases. Acknowledgements without an answer are reported as lost, because
   * {@link flush} may wait for them. The signals of all leases abort with `code`.
   */
  #shut(code: string): void {
    this.#intake.close();
    this.#pulse.stop();
    this.#unwatchCluster?.();
    this.#streams.cancel();
    for (const lease of [...this.#leases.all(), ...this.#leases.failing]) {
      if (lease.ackTo > lease.ackedTo) this.#lost(lease, 'LEASE_LOST');
      lease.end(code);
      this.#leases.release(lease);
    }
  }

  #listener(): ConsumerStreamsListener {
    const { topic, subscription } = this;
    return {
      connected: (address) => this.#reporter.tell('connected', { topic, subscription, address }),
      partial: (missingPartitions, error) =>
        this.#reporter.tell('partial', { topic, subscription, missingPartitions, error }),
      complete: () => this.#reporter.tell('complete', { topic, subscription }),
      disconnected: (error) => this.#reporter.tell('disconnected', { topic, subscription, error }),
      delivered: (delivery: Delivery) => {
        this.#pulse.leaseMilliseconds = delivery.runs[0]?.lease.leaseMilliseconds ?? 0;
        if (!this.#intake.over) this.#suspects.add(delivery);
        else for (const { lease } of delivery.runs) lease.release();
      },
      attached: (partition, address) => this.#reporter.tell('attached', { topic, partition, address }),
      detached: (partition, address) => this.#reporter.tell('detached', { topic, partition, address }),
      fellBehind: ({ partition, group, routeEpoch, firstSequence, lastSequence }: ConsumeEvent) =>
        this.#reporter.tell('fellBehind', {
          topic,
          partition,
          group,
          routeEpoch,
          firstSequence,
          lastSequence,
        }),
      lost: (lease, code) => this.#lost(lease, code),
      expired: (lease) => this.#expired(lease),
      refused: (sent, code) => this.#refused(sent, code),
      stepRefused: (event) => this.#stepRefused(event),
      unreadable: (event) => this.#reporter.tell('failed', event),
      halt: (error) => {
        this.#halted ??= error;
        void this.close();
        return this.flush();
      },
      streamError: (address, error) => {
        this.#reporter.tell('streamError', { topic, address, error });
        streamErrorChannel.publish({ topic, address, error });
      },
      failed: (error) => {
        this.#failure = error;
        this.#shut(error.code);
        // Limits how long `run` waits for its handlers.
        void this.close();
      },
    };
  }

  #lost(lease: Lease, code: string): void {
    const { topic, partition, group, failure } = lease;
    if (code === 'GROUP_PARKED' && failure !== null && this.#leases.failing.has(lease)) {
      const { sequence, reason } = failure;
      this.#reporter.tell('parked', { topic, partition, group, sequence, reason });
      // The answer to its failure ends the lease.
      return;
    }
    this.#endLease(lease, code);
    this.#leases.release(lease);
  }

  /**
   * Ends a lease whose time is over by the local clock. The broker may still send messages for it,
   * because its clock may be behind. So while a stream has the lease, it stays in the registry, and
   * such messages are dropped. A lease without a stream is released, and never named again.
   */
  #expired(lease: Lease): void {
    this.#endLease(lease, 'LEASE_EXPIRED');
    if (lease.stream === null) this.#leases.release(lease);
    else lease.over();
  }

  #endLease(lease: Lease, code: string): void {
    // A failed lease is over for the application, but earlier acknowledgements may still have no
    // answer.
    const open = lease.ended ? lease.ackTo : lease.last;
    const told = lease.toldLost || lease.ackedTo >= open;
    lease.end(code);
    if (told) return;
    lease.toldLost = true;
    const { topic, partition, group, routeEpoch } = lease;
    const event = { topic, partition, group, routeEpoch, code };
    this.#reporter.tell('leaseLost', event);
    if (lostChannel.hasSubscribers) lostChannel.publish(event);
  }

  #stepRefused(event: ConsumeEvent): void {
    const { partition, group, firstSequence, stepProblem: reason } = event;
    const lease = this.#leases.find(partition, event.tokenEpoch, event.tokenCounter);
    const step = lease?.steps?.unanswered(lease.ackedTo).find((one) => one.firstSequence >= firstSequence);
    const place = { topic: this.topic, partition, group, sequence: step?.firstSequence ?? firstSequence };
    const error = new SeriatimError('INVALID_MESSAGE', `the broker refused the step: ${reason}`);
    this.#reporter.tell('failed', { ...place, attempt: step?.attempt ?? 1, error });
    // The broker ignores a failure behind this step, so that one has parked nothing.
    if (lease) this.#leases.failing.delete(lease);
    if (event.code === 'GROUP_PARKED') this.#reporter.tell('parked', { ...place, reason });
  }

  #refused({ lease, kind, sequence }: SentRow, code: string): void {
    const { topic, partition, group } = lease;
    if (settles(kind) || code !== 'LEASE_LOST') {
      const event = { topic, partition, group, sequence, kind: kindName(kind), code };
      this.#reporter.tell('refused', event);
      if (refusedChannel.hasSubscribers) refusedChannel.publish(event);
    }
    if (lease.stream === null) return;
    if (code === 'LEASE_LOST') this.#lost(lease, code);
    else if (kind === SETTLEMENT_KIND_ACK) lease.answered(sequence);
    else if (endsLease(kind)) {
      // For the broker this consumer still has the lease, but the application has given it up. The
      // lease stays in the registry, so that later messages of the group are dropped.
      this.#leases.failing.delete(lease);
      lease.over();
      // A new leader can lack acknowledgements of an earlier lease, and so refuse the failure of a
      // later message. Without a release, the group would wait until its lease expires.
      if (code === 'SETTLEMENT_OUT_OF_ORDER' && kind !== SETTLEMENT_KIND_RELEASE)
        lease.stream.failed(lease, {
          kind: SETTLEMENT_KIND_RELEASE,
          sequence: 0,
          milliseconds: 0,
          reason: '',
        });
    }
  }
}

function uncleanEnd(milliseconds: number, handlers: number): SeriatimError {
  const what = handlers === 0 ? 'without an answer to each settlement' : `with ${handlers} running handlers`;
  return new SeriatimError(
    'DEADLINE',
    `the consumer was closed after ${milliseconds} ms ${what}; messages may be handled twice`,
    { outcome: 'unknown', details: { handlers } },
  );
}
