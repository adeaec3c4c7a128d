import { type ClientClock, type DeliveredMessage, type OpenStep, StepChain } from '@seriatim/client/internal';
import {
  encodeWorkResponse,
  messageField,
  RefusalError,
  TASK_OUTCOME_DONE,
  TASK_OUTCOME_FAILED,
  TASK_OUTCOME_NOT_STARTED,
  TASK_OUTCOME_PARKED,
  TASK_OUTCOME_POSTPONED,
  type TaskProgress,
  type TaskResult,
  WireWriter,
} from '@seriatim/protocol';
import { OpenBatch } from './open-batch.ts';
import { applyEffects } from './task-effects.ts';
import { writeBatch, writeGroupTask } from './task-writer.ts';

/** The tasks of one turn of the event loop share a response, up to this size. */
const RESPONSE_BYTES_MAX: number = 256 * 1024;
/** About the size of a task without its messages and its state. */
const TASK_FIELDS_BYTES = 128;
/** The field number of `WorkResponse.tasks`. */
const TASKS_FIELD = 1;

interface OpenTask {
  readonly id: number;
  readonly messages: readonly DeliveredMessage[];
  readonly first: DeliveredMessage;
  readonly last: DeliveredMessage;
  /** The step whose result comes next. */
  step: OpenStep | null;
  /** Null unless the task has several steps. */
  readonly chain: StepChain | null;
  readonly batch: OpenBatch | null;
  /** Ends the consumer's handler, which frees its place. */
  readonly resolve: (error?: Error | null) => void;
  /** Monotonic milliseconds. A later step counts as sent with the result before it. */
  sentAt: number;
  /** So many messages at its start are acknowledged. */
  doneMessages: number;
  toldLost: boolean;
}

/** The tasks of one worker that have no result. Each is a running handler of the consumer. */
export class OpenTasks {
  /** Bytes of the deliveries that they keep in memory, and of steps without an answer. */
  bytes = 0;
  /** One call of the worker's handler gets so many messages of a task. */
  callMessages = 1;
  /** True if each task is a batch. */
  areBatches = false;
  #all: { bytes: number };
  readonly #clock: ClientClock;
  readonly #write: (response: Buffer) => void;
  readonly #sent = new Map<number, OpenTask>();
  /** How often they use each delivery. */
  readonly #uses = new Map<ArrayBufferLike, number>();
  #unsent: OpenTask[] = [];
  /** The response with the unsent tasks. */
  #response = new WireWriter(0);
  #lastResponseBytes = 0;
  #lastId = 0;

  /** `all` counts the bytes of all streams of the node. */
  constructor(clock: ClientClock, all: { bytes: number }, write: (response: Buffer) => void) {
    this.#all = all;
    this.#clock = clock;
    this.#write = write;
  }

  /** How many tasks the worker still has to answer. */
  get owed(): number {
    return this.#sent.size;
  }

  /** True if the worker has a task of this group. */
  has(partition: number, group: string): boolean {
    return [...this.#sent.values()].some(({ messages }) =>
      messages.some((one) => one.partition === partition && one.group === group),
    );
  }

  /** Sends a task in the next turn. Resolves when its result has come. */
  add(messages: readonly DeliveredMessage[], steps: OpenStep | StepChain | null): Promise<unknown> {
    const chain = steps instanceof StepChain ? steps : null;
    const step = steps instanceof StepChain ? steps.step : steps;
    let bytes = step?.sharedState.length ?? 0;
    for (const message of messages) bytes += message.bytes;
    if (this.#response.length + bytes > RESPONSE_BYTES_MAX) this.#send();
    if (this.#unsent.length === 0) this.#begin(bytes);
    this.#count(messages, 1);
    const first = messages[0] as DeliveredMessage;
    const last = messages.at(-1) ?? first;
    const id = ++this.#lastId;
    return new Promise((resolve) => {
      const task = {
        id,
        messages,
        first,
        last,
        step,
        chain,
        batch: this.areBatches ? new OpenBatch(messages) : null,
        resolve,
        sentAt: 0,
        doneMessages: 0,
        toldLost: false,
      };
      this.#unsent.push(task);
      // The task is encoded now, while its objects are in the processor's cache.
      messageField(this.#response, TASKS_FIELD, task, this.areBatches ? writeBatch : writeGroupTask);
    });
  }

  /** Acknowledges the first messages of a task that goes on. Throws INVALID_REQUEST. */
  advance({ task: id, doneMessages }: TaskProgress): void {
    acknowledge(this.#find(id), doneMessages);
  }

  /** Applies a result. The result of a lost task settles nothing. Throws INVALID_REQUEST. */
  settle(result: TaskResult): void {
    const task = this.#find(result.task);
    if (result.outcome !== TASK_OUTCOME_DONE) acknowledge(task, result.doneMessages);
    if (task.batch !== null) task.batch.settle(result);
    else if (result.outcome !== TASK_OUTCOME_DONE) this.#settleNext(task, result);
    else if (result.effects !== null) {
      const problem = applyEffects(result.effects, task.step);
      if (problem !== null) this.#fail(task, `the task's effects are invalid: ${problem}`);
    }
    if (result.outcome === TASK_OUTCOME_DONE && task.chain?.hasNext) this.#nextStep(task, task.chain);
    else this.#close(task);
  }

  /** Fails the tasks that were sent `timeoutMilliseconds` ago. */
  expire(timeoutMilliseconds: number): void {
    const now = this.#clock.now();
    for (const task of this.#sent.values()) {
      if (now - task.sentAt < timeoutMilliseconds) continue;
      const reason = `the task had no result within ${timeoutMilliseconds} ms`;
      if (task.batch !== null) task.batch.expire(reason);
      else if (task.chain?.hasNext) {
        // A later step may block the worker before it has sent this result, so the cause is unknown.
        this.#split(task);
        task.first.giveBack();
      } else this.#fail(task, reason);
    }
  }

  /** True if a batch that was sent this long ago still keeps groups from other workers. */
  hasBatchSince(milliseconds: number): boolean {
    const before = this.#clock.now() - milliseconds;
    return [...this.#sent.values()].some(
      (task) => task.batch !== null && task.sentAt < before && !isSettled(task),
    );
  }

  /** Gives up the tasks of some partitions, and counts no failure. */
  giveBack(isAffected: (partition: number) => boolean): void {
    for (const { messages } of this.#sent.values())
      for (const message of messages) if (isAffected(message.partition)) message.giveBack();
  }

  /** Tells the worker of each task whose lease has ended, once. */
  tellLost(): void {
    const lost = [...this.#sent.values()].filter((task) => !task.toldLost && isLost(task));
    for (const task of lost) task.toldLost = true;
    if (lost.length === 0) return;
    const cancelledTasks = lost.filter(isCancelled).map(({ id }) => id);
    this.#write(encodeWorkResponse({ lostTasks: lost.map(({ id }) => id), cancelledTasks }));
  }

  /** Gives back the tasks that were not sent yet. */
  withdraw(): void {
    this.#response = new WireWriter(0);
    for (const task of this.#unsent.splice(0)) {
      for (const message of task.messages) message.giveBack();
      this.#close(task);
    }
  }

  /** Stops waiting for the results of tasks that have lost all of their groups. */
  forgetLost(): void {
    for (const task of this.#sent.values()) if (isSettled(task)) this.#close(task);
  }

  countBytes(change: number): void {
    this.bytes += change;
    this.#all.bytes += change;
  }

  /** Takes this stream's bytes out of the node's total. Later changes leave that total alone. */
  dispose(): void {
    this.#all.bytes -= this.bytes;
    this.#all = { bytes: 0 };
  }

  #find(id: number): OpenTask {
    const task = this.#sent.get(id);
    if (task === undefined) throw invalidResult(`task ${id} was not sent, or has a result already`);
    return task;
  }

  #nextStep(task: OpenTask, chain: StepChain): void {
    chain.next();
    task.step = chain.step;
    task.doneMessages += this.callMessages;
    task.sentAt = this.#clock.now();
  }

  /** Applies an outcome other than DONE to the task's first message that is not done. */
  #settleNext(task: OpenTask, result: TaskResult): void {
    const { outcome, reason, postponeMs, keepsFailures, postponesWhole } = result;
    const next = task.messages[task.doneMessages] as DeliveredMessage;
    if (outcome === TASK_OUTCOME_NOT_STARTED) next.giveBack();
    else if (outcome === TASK_OUTCOME_PARKED) next.park(reason);
    else if (outcome === TASK_OUTCOME_FAILED) this.#fail(task, reason);
    else if (outcome === TASK_OUTCOME_POSTPONED) {
      // A step can't end early, so only a task of one message shows which message has to wait.
      if (task.step !== null && !postponesWhole) this.#split(task);
      next.postpone(postponeMs, reason, { keepFailures: keepsFailures, whole: postponesWhole });
    } else {
      this.#split(task);
      if (!next.settled) next.reject(reason);
    }
  }

  #fail(task: OpenTask, reason: string): void {
    this.#split(task);
    const next = task.messages[task.doneMessages] as DeliveredMessage;
    if (!next.settled) next.nack({ reason });
  }

  /** If a call with several messages has finished none, they come again one by one. */
  #split({ messages, doneMessages, last }: OpenTask): void {
    if (doneMessages % this.callMessages !== 0) return;
    messages[doneMessages]?.splitTask(messages[doneMessages + this.callMessages - 1] ?? last);
  }

  #close(task: OpenTask): void {
    this.#sent.delete(task.id);
    this.#count(task.messages, -1);
    task.resolve(task.batch?.error);
  }

  #count(messages: readonly DeliveredMessage[], change: 1 | -1): void {
    let previous: ArrayBufferLike | null = null;
    for (const { memory: buffer } of messages) {
      if (buffer === previous) continue;
      previous = buffer;
      const before = this.#uses.get(buffer) ?? 0;
      const uses = before + change;
      if (before === 0 || uses === 0) this.countBytes(change * buffer.byteLength);
      if (uses === 0) this.#uses.delete(buffer);
      else this.#uses.set(buffer, uses);
    }
  }

  /** Begins a response whose first task has about so many bytes. */
  #begin(bytes: number): void {
    this.#response = new WireWriter(Math.max(bytes + TASK_FIELDS_BYTES, this.#lastResponseBytes));
    this.#clock.soon(() => this.#send());
  }

  #send(): void {
    if (this.#unsent.length === 0) return;
    const now = this.#clock.now();
    for (const task of this.#unsent) {
      task.sentAt = now;
      this.#sent.set(task.id, task);
    }
    this.#unsent = [];
    const response = this.#response.take();
    this.#response = new WireWriter(0);
    this.#lastResponseBytes = Math.min(response.length + TASK_FIELDS_BYTES, RESPONSE_BYTES_MAX);
    this.#write(response);
  }
}

const isSettled = ({ messages }: OpenTask): boolean => messages.every(({ settled }) => settled);

/** Of messages that came ahead, the worker may be at any one. */
const isCancelled = ({ messages, last }: OpenTask): boolean =>
  messages.some(({ lease }) => lease.isCancelled && (!lease.isAhead || last.sequence <= lease.cancelledTo));

const isLost = ({ batch, last }: OpenTask): boolean => batch?.isLost ?? last.settled;

/** A step can't end early, so none of its messages is acknowledged. */
function acknowledge(task: OpenTask, doneMessages: number): void {
  if (task.step !== null) return;
  const { id, messages } = task;
  if (task.batch !== null && doneMessages > 0)
    throw invalidResult(`done_messages is ${doneMessages}, but task ${id} is a batch`);
  if (doneMessages >= messages.length)
    throw invalidResult(`done_messages is ${doneMessages}, but task ${id} has ${messages.length} messages`);
  if (doneMessages < task.doneMessages)
    throw invalidResult(`done_messages is ${doneMessages}, but task ${id} has reported ${task.doneMessages}`);
  task.doneMessages = doneMessages;
  messages[doneMessages - 1]?.ack();
}

const invalidResult = (what: string): RefusalError =>
  new RefusalError('INVALID_REQUEST', `TaskResult: ${what}`);
