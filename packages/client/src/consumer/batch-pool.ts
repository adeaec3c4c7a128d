import { TASK_MESSAGES_MAX } from '@seriatim/protocol';
import type { ClientClock } from '../contracts/ports.ts';
import { isPostpone } from '../contracts/postpone.ts';
import { outsideStep } from '../runtime/step-context.ts';
import { BatchCall } from './batch-call.ts';
import { type Batch, BatchQueue } from './batch-queue.ts';
import type { FailedEvent } from './consumer-events.ts';
import type { DeliveredMessage } from './delivery.ts';
import { type HandlerPace, WAITING_MILLISECONDS_MAX } from './demand.ts';
import { failedEvent, processChannel, settleWith, tracedCall } from './handler-call.ts';
import type { HandlerWatch } from './handler-watch.ts';
import type { Intake } from './intake.ts';
import { throwIfError } from './returned-error.ts';
import type { Task } from './task.ts';
import { unwrapped } from './wrapped-signals.ts';

export interface BatchPoolOptions {
  readonly intake: Intake;
  readonly clock: ClientClock;
  readonly watch: HandlerWatch;
  readonly handler: (messages: DeliveredMessage[]) => unknown;
  /** The most messages in a batch. */
  readonly size: number;
  readonly concurrency: number;
  readonly onFailed: (event: FailedEvent) => void;
  /** Otherwise, a handler that can't take a whole batch would be slow, and nobody would know why. */
  readonly onBatchFailed: (messages: number, error: unknown) => void;
}

/** A batch, from its first call to its last one. */
interface Turn {
  readonly batch: Batch;
  /** The messages of the calls to come. The next call's are at the end. */
  readonly parts: DeliveredMessage[][];
  /** Monotonic milliseconds. */
  readonly since: number;
  /** The first one of a call with several messages. */
  failure: Failure | null;
}

interface Failure {
  readonly error: unknown;
}

/**
 * Runs a handler for batches across groups. A call that fails or postpones is repeated with each
 * half, so a message fails or waits only when it does so alone.
 */
export class BatchPool {
  readonly #options: BatchPoolOptions;
  readonly #intake: Intake;
  readonly #pace: HandlerPace;
  readonly #queue: BatchQueue;
  readonly #turns = new Set<Turn>();
  /** The turns that wait for their next call. */
  readonly #resting: Turn[] = [];
  #working = 0;
  #isPlanned = false;
  /** End the waits for calls that have passed their time limit. */
  readonly #graces = new Set<() => void>();
  #resolve: () => void = () => {};
  /** Resolves when the intake is over and the last handler has ended, or on {@link abandon}. */
  readonly finished: Promise<void>;

  constructor(options: BatchPoolOptions) {
    const { intake, size, concurrency } = options;
    this.#options = options;
    this.#intake = intake;
    this.#queue = new BatchQueue(size);
    this.#pace = intake.demand.pace;
    // After a crash, the broker delivers this many messages of a group one by one, to find the cause.
    this.#pace.usePool(concurrency, Math.min(size, TASK_MESSAGES_MAX));
    this.#pace.groupMessages *= 2;
    this.#pace.onLook = (now) => this.#look(now);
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
    for (const cancel of this.#graces) cancel();
    this.#resolve();
  }

  /** How many more handlers may run. */
  get #free(): number {
    return Math.max(0, Math.min(this.#options.concurrency, this.#intake.slots) - this.#working);
  }

  #arrived(): void {
    for (let delivery = this.#intake.take(); delivery !== null; delivery = this.#intake.take())
      this.#queue.add(delivery);
    if (!this.#intake.over) this.#intake.onArrival(() => this.#arrived());
    this.#pumpSoon();
  }

  /** What arrives in one turn of the event loop shares a batch. */
  #pumpSoon(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#options.clock.soon(() => {
      this.#isPlanned = false;
      this.#pump();
    });
  }

  #pump(): void {
    while (this.#free > 0 && this.#intake.open) {
      const now = this.#intake.touch();
      const turn = this.#resting.shift() ?? this.#newTurn(now);
      if (turn === null) break;
      const call = new BatchCall(turn.parts.pop() ?? [], now);
      if (call.messages.length === 0) this.#goOn(turn);
      else void this.#run(turn, call, now);
    }
    this.#ask();
    if (this.#intake.over && this.#working === 0) this.#resolve();
  }

  /** Asks for a batch for each free handler, and for one in stock unless the handlers hang. */
  #ask(): void {
    const batches = this.#free + (this.#pace.hangs && this.#free === 0 ? 0 : 1);
    this.#intake.demand.ready(this.#intake.isHeld ? 0 : batches * this.#options.size);
  }

  #newTurn(now: number): Turn | null {
    const batch = this.#queue.take(now);
    if (batch === null) return null;
    const turn = { batch, parts: [batch.messages], since: now, failure: null };
    this.#turns.add(turn);
    return turn;
  }

  async #run(turn: Turn, call: BatchCall, now: number): Promise<void> {
    this.#working++;
    this.#pace.began(false);
    const failure = await this.#call(call.messages as Task, now);
    this.#pace.ended(this.#intake.touch() - now, call.messages.length);
    this.#working--;
    if (call.isLost) turn.parts.push(call.messages);
    else if (failure !== null) this.#failed(turn, call.messages as Task, unwrapped(failure.error));
    else {
      call.acknowledge();
      this.#intake.demand.finished(call.messages.length);
    }
    call.end(this.#intake.over);
    this.#goOn(turn);
    this.#pump();
  }

  /**
   * Resolves when the handler has ended. After its time limit, the late writes of a batch could
   * overtake those of its halves. So it gets one more lease time to end.
   */
  #call(task: Task, now: number): Promise<Failure | null> {
    const { watch, handler, clock } = this.#options;
    // The handler gets its own array, because it may change it.
    const handle = async (): Promise<void> => throwIfError(await outsideStep(handler, [...task]));
    return new Promise((resolve) => {
      let late: Failure | null = null;
      let cancel = (): void => {};
      const end = (failure: Failure | null): void => {
        watch.end(running);
        cancel();
        this.#graces.delete(cancel);
        resolve(late ?? failure);
      };
      const running = watch.begin(task, now, (error) => {
        watch.end(running);
        late = { error };
        cancel = clock.schedule(task[0].lease.leaseMilliseconds, () => end(late), 'pause');
        this.#graces.add(cancel);
        if (task.length === 1) end(late);
      });
      const working = processChannel.hasSubscribers ? tracedCall(task, handle) : handle();
      working?.then(
        () => end(null),
        (error) => end({ error }),
      );
    });
  }

  #failed(turn: Turn, task: Task, error: unknown): void {
    const open = task.filter((message) => !message.settled);
    if (task.length === 1) {
      if (!isPostpone(error)) this.#options.onFailed(failedEvent(task[0], error));
      settleWith(error, task[0]);
      return;
    }
    if (!isPostpone(error)) turn.failure ??= { error };
    const half = Math.ceil(open.length / 2);
    turn.parts.push(open.slice(half), open.slice(0, half));
  }

  #goOn(turn: Turn): void {
    if (turn.parts.length > 0) {
      this.#resting.push(turn);
      return;
    }
    this.#turns.delete(turn);
    this.#queue.end(turn.batch);
    const { messages } = turn.batch;
    if (turn.failure !== null && messages.every(({ lease, sequence }) => lease.ackTo >= sequence))
      this.#options.onBatchFailed(messages.length, turn.failure.error);
  }

  /** The waiting messages of a slow batch's groups would fill the credit of the free handlers. */
  #look(now: number): void {
    this.#ask();
    if (this.#free === 0) return;
    for (const { batch, since } of this.#turns) {
      if (now - since < WAITING_MILLISECONDS_MAX) continue;
      for (const { runs } of batch.groups) {
        for (const run of runs.splice(0)) {
          run.lease.dropWaiting();
          run.lease.release();
          run.take(now);
        }
      }
    }
  }
}
