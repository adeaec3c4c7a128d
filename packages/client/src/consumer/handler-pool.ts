import type { ConsumedMessage } from '../contracts/consumed-message.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { isPostpone } from '../contracts/postpone.ts';
import { Fifo } from '../runtime/fifo.ts';
import { outsideStep, runStep } from '../runtime/step-context.ts';
import { Ahead } from './ahead.ts';
import type { FailedEvent } from './consumer-events.ts';
import type { DeliveredMessage, DeliveredRun, Delivery } from './delivery.ts';
import { type HandlerPace, smoothed, WAITING_MILLISECONDS_MAX } from './demand.ts';
import { failedEvent, processChannel, settleWith, tracedCall } from './handler-call.ts';
import type { HandlerWatch } from './handler-watch.ts';
import type { Intake } from './intake.ts';
import type { Lease } from './lease.ts';
import { RetryLimit } from './retry-limit.ts';
import { throwIfError } from './returned-error.ts';
import type { FinishedStep } from './steps/lease-steps.ts';
import { OpenStep } from './steps/open-step.ts';
import { StepChain } from './steps/step-chain.ts';
import { fillTask, type Task } from './task.ts';
import { unwrapped } from './wrapped-signals.ts';

/**
 * Handles one message. If it returns, the message is acknowledged. If it throws or returns an
 * error, the message failed.
 */
export type MessageHandler<Message = ConsumedMessage> = (message: Message) => unknown;

/** Handles a task or a batch, which has at least one message. If it returns, all are acknowledged. */
export type TaskHandler<Message = ConsumedMessage, Result = unknown> = (
  messages: [Message, ...Message[]],
) => Result;

/** How many tasks of one group are handled in a row before another group has its turn. */
const TURN_TASKS = 64;
/** A turn also ends with the first task that ends after this time. */
const TURN_MILLISECONDS_MAX = 200;
/** A handler that still runs counts for the pace of its group from this time on. */
const LONG_MILLISECONDS = 100;
/** After handlers have blocked for this long, the next few start one by one, with pauses. */
const LONG_STALL_MILLISECONDS = 1_000;
const CAREFUL_WAVE_MILLISECONDS = 100;
const CAREFUL_WAVES = 10;
/**
 * What the way to a remote worker and back may take. It does not count as the handler's time,
 * because brokers deliver to slow handlers in small parts, and that halves the rate of fast ones.
 */
const TRIP_MILLISECONDS = 1;
const TRIP_MILLISECONDS_PER_TASK = 0.1;
/** Smaller steps are limited only by the number of unsettled messages. */
const COUNTED_STEP_BYTES_MIN = 2_048;

/**
 * A group in the pool, with its waiting runs. If the group was lost and leased again, the runs of
 * the new lease wait behind the old ones.
 */
interface PooledGroup {
  readonly key: string;
  readonly runs: DeliveredRun[];
  /** The run of the message that was taken last. */
  run: DeliveredRun | null;
  /** When its turn began, in monotonic milliseconds. */
  turnAt: number;
  /** When its current handler began, in monotonic milliseconds. */
  begunAt: number;
  /** The mean time of its handlers. It is negative until the first one is measured. */
  milliseconds: number;
  /** For how many calls of a remote handler its next task may have messages. */
  calls: number;
  /** True while a handler works on it. */
  busy: boolean;
  /** True while its current or next task begins with an attempt above 1. */
  isRetry: boolean;
  /** The step of its current handler. It is null if the subscription has no steps. */
  step: OpenStep | StepChain | null;
}

export interface HandlerPoolOptions {
  readonly intake: Intake;
  readonly clock: ClientClock;
  readonly watch: HandlerWatch;
  readonly handler: (task: Task, step: OpenStep | StepChain | null) => void | Promise<void>;
  readonly messagesPerTask: number;
  readonly concurrency: number;
  /** Called with each error that a handler throws. */
  readonly onFailed: (event: FailedEvent) => void;
}

/** Runs a handler for tasks: in parallel across groups, one after the other inside a group. */
export class HandlerPool {
  readonly #intake: Intake;
  readonly #handler: HandlerPoolOptions['handler'];
  readonly #watch: HandlerWatch;
  readonly #concurrency: number;
  readonly #onFailed: (event: FailedEvent) => void;
  /** The groups that wait in one of the queues, or have their turn. */
  readonly #groups = new Map<string, PooledGroup>();
  readonly #pace: HandlerPace;
  readonly #ramp: StartRamp;
  readonly #ahead = new Ahead();
  readonly #retryLimit: RetryLimit;
  /** Suspects and quiet groups. They get the next free handler, and end the turns of others. */
  readonly #first: PooledGroup[] = [];
  readonly #ready = new Fifo<PooledGroup>();
  /** Due retries. They get every second free handler while other groups wait. */
  readonly #due = new Fifo<PooledGroup>();
  #working = 0;
  #pumping = false;
  #resolve: () => void = () => {};
  /** Resolves when the intake is over and the last handler has ended, or on {@link abandon}. */
  readonly finished: Promise<void>;

  constructor(options: HandlerPoolOptions) {
    const { intake, clock, watch, handler, messagesPerTask, concurrency, onFailed } = options;
    this.#intake = intake;
    this.#onFailed = onFailed;
    this.#handler = handler;
    this.#watch = watch;
    this.#concurrency = concurrency;
    this.#ramp = new StartRamp(clock, () => this.#pump());
    this.#pace = intake.demand.pace;
    this.#pace.usePool(concurrency, messagesPerTask);
    this.#pace.onLook = (now) => this.#shed(now);
    this.#retryLimit = new RetryLimit(clock);
    intake.demand.retries = () => this.#retryLimit.wanted(Math.min(concurrency, intake.slots));
    this.finished = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    this.#arrived();
  }

  /** Number of handlers that run. */
  get working(): number {
    return this.#working;
  }

  /** Ends the wait for handlers that still run. */
  abandon(): void {
    this.#resolve();
  }

  /** The event loop was blocked for that long. */
  stalled(milliseconds: number): void {
    this.#ramp.stalled(milliseconds);
  }

  #arrived(): void {
    for (let delivery = this.#intake.take(); delivery !== null; delivery = this.#intake.take())
      this.#enter(delivery);
    if (!this.#intake.over) this.#intake.onArrival(() => this.#arrived());
    this.#pump();
  }

  #enter(delivery: Delivery): void {
    for (const run of delivery.runs) {
      const { key, shed } = run.lease;
      if (shed) {
        // This returns its credit.
        run.take(this.#intake.takenAt);
        continue;
      }
      const known = this.#groups.get(key);
      if (known !== undefined) {
        known.runs.push(run);
        if (known.busy) run.begin();
        continue;
      }
      const group = {
        key,
        runs: [run],
        run: null,
        turnAt: 0,
        begunAt: 0,
        milliseconds: -1,
        calls: this.#ahead.first(key),
        busy: false,
        isRetry: false,
        step: null,
      };
      this.#groups.set(key, group);
      this.#setRetry(group, run.attempt > 1);
      if (delivery.suspectWeight > 0) this.#first.unshift(group);
      else if (run.isDue) this.#due.push(group);
      else (delivery.first === true ? this.#first : this.#ready).push(group);
    }
  }

  #setRetry(group: PooledGroup, isRetry: boolean): void {
    if (isRetry === group.isRetry) return;
    group.isRetry = isRetry;
    if (isRetry) this.#retryLimit.came();
    else this.#retryLimit.left();
  }

  /** How many more handlers may run. */
  get #free(): number {
    return Math.max(0, Math.min(this.#concurrency, this.#intake.slots) - this.#working);
  }

  /** True if a group waits, and a handler is free. */
  get #mayStart(): boolean {
    return this.#free > 0 && this.#first.length + this.#ready.length + this.#due.length > 0;
  }

  get #isRetryTurn(): boolean {
    return this.#due.length > 0 && this.#pace.isRetryNext;
  }

  #pump(): void {
    // A turn of synchronous handlers ends inside this loop and calls this method again.
    if (this.#pumping) return;
    this.#pumping = true;
    while (this.#mayStart && this.#intake.open && this.#ramp.take()) {
      const other = this.#isRetryTurn ? undefined : (this.#first.shift() ?? this.#ready.shift());
      const group = (other ?? this.#due.shift()) as PooledGroup;
      this.#working++;
      group.busy = true;
      for (const run of group.runs) run.begin();
      group.turnAt = this.#intake.touch();
      this.#work(group, TURN_TASKS);
    }
    this.#pumping = false;
    if (!this.#mayStart) this.#ramp.rest();
    this.#intake.demand.ready(this.#intake.isHeld ? 0 : this.#free);
    if (this.#intake.over && this.#working === 0) this.#resolve();
  }

  /** Handles tasks of one group, up to `turn`. Synchronous handlers cost no promise. */
  #work(group: PooledGroup, turn: number): void {
    for (let left = turn; left > 0 && this.#intake.open; left--) {
      if (this.#working > this.#intake.slots) break;
      const now = this.#intake.takenAt;
      const isOver =
        this.#first.length > 0 || this.#isRetryTurn || now - group.turnAt > TURN_MILLISECONDS_MAX;
      if ((isOver || group.run?.lease.shed === true) && left < TURN_TASKS) break;
      const first = next(group, now);
      if (first === null) break;
      this.#setRetry(group, first.attempt > 1);
      const taken: Task = [first];
      const { calls } = group;
      if (this.#pace.taskMessages * calls > 1)
        fillTask(taken, (group.run as DeliveredRun).lease, group.runs, this.#pace.taskMessages, calls, now);
      group.begunAt = now;
      this.#pace.began(
        group.run?.quiet === true,
        group.run?.isDue === true && first.sequence === group.run.sequence,
      );
      let working: Promise<void> | null;
      try {
        working = this.#start(group, taken);
      } catch (error) {
        this.#failed(group, taken, error);
        continue;
      }
      if (working === null) {
        this.#handled(group, taken);
        continue;
      }
      this.#await(group, taken, working, left - 1);
      return;
    }
    this.#endTurn(group);
  }

  /** Goes on with the `rest` of the turn when the handler has ended, or was given up. */
  #await(group: PooledGroup, task: Task, working: Promise<void>, rest: number): void {
    const fail = (error: unknown): void => {
      if (!this.#watch.end(running)) return;
      this.#failed(group, task, error);
      this.#work(group, rest);
    };
    const running = this.#watch.begin(task, group.begunAt, fail);
    const succeed = (result: unknown): void => {
      try {
        throwIfError(result);
      } catch (error) {
        fail(error);
        return;
      }
      if (!this.#watch.end(running)) return;
      this.#handled(group, task);
      this.#work(group, rest);
    };
    working.then(succeed, fail);
  }

  /** Returns null if the handler has already ended. */
  #start(group: PooledGroup, task: Task): Promise<void> | null {
    const { lease } = group.run as DeliveredRun;
    const { steps } = lease;
    const { taskMessages } = this.#pace;
    lease.isAhead = task.length > taskMessages;
    if (steps !== null && lease.isAhead) {
      group.step = new StepChain(task, taskMessages, steps, this.#acknowledge.bind(this, lease));
    } else if (steps !== null) {
      group.step = new OpenStep(steps, task[0], lastOf(task));
    }
    const { step } = group;
    return processChannel.hasSubscribers
      ? tracedCall(task, this.#call.bind(this, task, step))
      : this.#call(task, step);
  }

  #call(task: Task, step: OpenStep | StepChain | null): Promise<void> | null {
    // A remote worker's handler runs in another process, so the node has no call to find.
    const result =
      step === null || this.#intake.isRemote
        ? outsideStep(this.#handler, task, step)
        : runStep(this.#handler, task, step);
    if (isPromise(result)) return Promise.resolve(result);
    throwIfError(result);
    return null;
  }

  #handled(group: PooledGroup, task: Task): void {
    this.#measure(group, task, false);
    if (group.step === null) {
      lastOf(task).handled();
      return;
    }
    const { lease } = group.run as DeliveredRun;
    const chain = group.step instanceof StepChain ? group.step : null;
    const step = group.step.finish();
    this.#acknowledge(lease, step, chain?.first ?? task[0], lastOf(task));
    group.calls = this.#ahead.afterStep(group.calls, step.bytes);
    // The replies of a chain linger until here, so that they share a commit.
    if (step.effects?.replies?.length || chain?.hasReplies) lease.stream?.hurry();
  }

  #acknowledge(lease: Lease, step: FinishedStep, first: DeliveredMessage, last: DeliveredMessage): void {
    // A timer of this step belongs between its messages, so they come again one by one.
    if (lease.steps?.isTimerBefore(last.timestamp, step.firstDue)) first.splitTask(last);
    if (!last.settled) {
      lease.steps?.add(step);
      if (step.bytes >= COUNTED_STEP_BYTES_MIN)
        lease.watch(last.sequence, this.#intake.countStep(step.bytes));
    }
    last.handled();
    if (step.effects?.emits.length) lease.stream?.emitted();
  }

  #failed(group: PooledGroup, task: Task, thrown: unknown): void {
    const error = unwrapped(thrown);
    group.step?.end();
    this.#measure(group, task, !isPostpone(error));
    const { ackTo, ended, isCancelled } = (group.run as DeliveredRun).lease;
    const message = task.find((one) => one.sequence > ackTo) ?? lastOf(task);
    const wasStopped = isCancelled || (ended && this.#intake.over);
    if (!isPostpone(error) && !wasStopped) this.#onFailed(failedEvent(message, error));
    // A step can't end early, so only a task of one message shows which message has to wait.
    if (!isPostpone(error) || (group.step !== null && !error.whole)) task[0].splitTask(lastOf(task));
    settleWith(error, message);
  }

  /** A handler has ended. Its time decides how many messages the broker gives at a time. */
  #measure(group: PooledGroup, task: Task, hasFailed: boolean): void {
    const { lease, messageBytes } = group.run as DeliveredRun;
    const ran = this.#intake.givesAhead && lease.ended ? begunOf(task, lease.ackTo) : task.length;
    this.#intake.demand.finished(ran);
    const trip = this.#intake.isRemote ? TRIP_MILLISECONDS + this.#working * TRIP_MILLISECONDS_PER_TASK : 0;
    const elapsed = this.#intake.touch() - group.begunAt;
    const calls = Math.ceil(ran / this.#pace.taskMessages);
    const milliseconds = Math.max(0, elapsed - trip) / calls;
    if (this.#intake.givesAhead)
      group.calls = lease.ended
        ? 1
        : this.#ahead.next(group.calls, calls, elapsed, trip, lease.steps !== null);
    this.#pace.ended(milliseconds);
    const foretellsRetries = hasFailed || group.isRetry;
    this.#setRetry(group, false);
    if (foretellsRetries) this.#retryLimit.ended(elapsed);
    // A pause of all handlers says nothing about this group.
    if (group.begunAt > this.#pace.pausedAt || lease.shed) {
      group.milliseconds = smoothed(group.milliseconds, milliseconds);
      lease.groupMessages = this.#pace.messagesFor(group.milliseconds, messageBytes, this.#groups.size);
      this.#pace.limitGroups(messageBytes, this.#groups.size);
    }
  }

  /**
   * Drops the waiting messages of groups that have become slow, because they fill the credit of all
   * groups. Such a group is given back when its handler ends, and comes again in small parts.
   */
  #shed(now: number): void {
    // Without a free handler, the credit would be of no use to other groups.
    if (this.#free === 0) return;
    for (const { busy, run, runs, begunAt, milliseconds } of this.#groups.values()) {
      // A lost task or a cancelled handler may never end. Its group must not wait here for that.
      if (busy && run?.lease.ended && (this.#intake.isRemote || run.lease.isCancelled)) dropAll(runs, now);
      if (!busy || run === null || run.lease.shed) continue;
      const { lease } = run;
      const each = Math.max(milliseconds, now - begunAt < LONG_MILLISECONDS ? 0 : now - begunAt);
      const tasks = Math.ceil((lease.last - lease.taken) / this.#pace.messagesInTask(run.messageBytes));
      if (tasks * each <= WAITING_MILLISECONDS_MAX) continue;
      lease.dropWaiting();
      while (runs[0]?.lease === lease) runs.shift()?.take(now);
    }
  }

  #endTurn(group: PooledGroup): void {
    this.#working--;
    this.#ramp.ended(!this.#intake.open);
    group.busy = false;
    const lease = group.run?.lease;
    if (this.#intake.over || lease?.shed === true) lease?.release();
    if (group.runs.length > 0) this.#ready.push(group);
    else {
      this.#groups.delete(group.key);
      this.#setRetry(group, false);
      this.#ahead.left(group.key, group.calls);
    }
    this.#pump();
  }
}

function next(group: PooledGroup, now: number): DeliveredMessage | null {
  for (;;) {
    const run = group.runs[0];
    if (run === undefined) return null;
    const message = run.take(now);
    if (run.left === 0) {
      // If messages were dropped, this call returns their credit.
      run.take(now);
      group.runs.shift();
    }
    if (message === null) continue;
    group.run = run;
    return message;
  }
}

/** Gives the runs' group back, and returns their credit. */
function dropAll(runs: DeliveredRun[], now: number): void {
  for (const run of runs.splice(0)) {
    run.lease.release();
    run.take(now);
  }
}

/** How many messages of a task that ended early a handler has seen, at most. */
const begunOf = (task: Task, ackTo: number): number =>
  Math.min(task.length, 1 + task.filter(({ sequence }) => sequence <= ackTo).length);

const lastOf = (task: Task): DeliveredMessage => task[task.length - 1] as DeliveredMessage;

/** Accepts any thenable, such as a promise of a library or of another realm. */
export function isPromise(result: unknown): result is Promise<void> {
  return typeof (result as Promise<void> | null | undefined)?.then === 'function';
}

/**
 * Starts handlers in waves, one for each turn of the event loop: 1, 2, 4, and so on. A handler
 * may await something and then block. If all started at once, they would block back to back, and
 * the consumer could not send anything in between.
 */
class StartRamp {
  readonly #clock: ClientClock;
  readonly #onMore: () => void;
  /** How many handlers may start now. */
  #allowed = 1;
  /** How many handlers the last wave allowed. */
  #waveSize = 1;
  #planned = false;
  /** How many more waves follow a pause. A handler that ends without a stall resets it to 0. */
  #carefulWaves = 0;
  /** True if a handler has ended in the current stall. */
  #blocked = false;

  /** `onMore` is called when more handlers may start. */
  constructor(clock: ClientClock, onMore: () => void) {
    this.#clock = clock;
    this.#onMore = onMore;
  }

  /** True if a handler may start now. Otherwise it plans the next wave. */
  take(): boolean {
    if (this.#allowed > 0) {
      this.#allowed--;
      return true;
    }
    if (this.#planned) return false;
    this.#planned = true;
    const next = (): void => {
      this.#planned = false;
      this.#waveSize = this.#carefulWaves > 0 ? 1 : this.#waveSize * 2;
      this.#carefulWaves = Math.max(0, this.#carefulWaves - 1);
      this.#allowed = this.#waveSize;
      this.#onMore();
    };
    if (this.#carefulWaves > 0) this.#clock.schedule(CAREFUL_WAVE_MILLISECONDS, next, 'pause');
    else this.#clock.soon(next);
    return false;
  }

  /** A handler has ended. Unless that was `inStall`, another one may take its place at once. */
  ended(inStall: boolean): void {
    this.#blocked = inStall;
    if (inStall) return;
    this.#allowed ||= 1;
    this.#carefulWaves = 0;
  }

  /** No handler waits for its start. */
  rest(): void {
    this.#waveSize = 1;
    this.#allowed = Math.min(this.#allowed, 1);
  }

  stalled(milliseconds: number): void {
    if (this.#blocked && milliseconds >= LONG_STALL_MILLISECONDS) this.#carefulWaves = CAREFUL_WAVES;
    this.#blocked = false;
    this.#waveSize = 1;
    this.#allowed = 1;
  }
}
