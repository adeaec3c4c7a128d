import type { ClientClock, DeliveredMessage, OpenStep } from '@seriatim/client/internal';
import {
  bytesField,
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
  writeTask,
} from '@seriatim/protocol';
import { applyEffects } from './task-effects.ts';

/** The tasks of one turn of the event loop share a response, up to this size. */
const RESPONSE_BYTES_MAX: number = 256 * 1024;
/** Field numbers of `WorkResponse.tasks` and `Task.messages`. */
const TASKS_FIELD = 1;
const MESSAGES_FIELD = 3;

interface OpenTask {
  readonly id: number;
  readonly messages: readonly DeliveredMessage[];
  readonly first: DeliveredMessage;
  readonly last: DeliveredMessage;
  /** The messages as their producers sent them. Each is a view of a whole delivery. */
  readonly encoded: readonly Buffer[];
  readonly step: OpenStep | null;
  /** Ends the consumer's handler, which frees its place. */
  readonly resolve: () => void;
  /** Monotonic milliseconds. */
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
  #all: { bytes: number };
  readonly #clock: ClientClock;
  readonly #write: (response: Buffer) => void;
  readonly #sent = new Map<number, OpenTask>();
  /** How many of their messages each delivery has. */
  readonly #uses = new Map<ArrayBufferLike, number>();
  #unsent: OpenTask[] = [];
  #unsentBytes = 0;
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
    return [...this.#sent.values()].some(
      ({ first }) => first.partition === partition && first.group === group,
    );
  }

  /** Sends a task in the next turn. Resolves when its result has come. */
  add(messages: readonly DeliveredMessage[], step: OpenStep | null): Promise<void> {
    const encoded = messages.map((message) => message.encoded);
    const bytes = encoded.reduce((sum, { length }) => sum + length, step?.sharedState.length ?? 0);
    if (this.#unsentBytes + bytes > RESPONSE_BYTES_MAX) this.#send();
    if (this.#unsent.length === 0) this.#clock.soon(() => this.#send());
    this.#count(encoded, 1);
    this.#unsentBytes += bytes;
    const first = messages[0] as DeliveredMessage;
    const last = messages.at(-1) ?? first;
    const id = ++this.#lastId;
    return new Promise((resolve) => {
      this.#unsent.push({
        id,
        messages,
        first,
        last,
        encoded,
        step,
        resolve,
        sentAt: 0,
        doneMessages: 0,
        toldLost: false,
      });
    });
  }

  /** Acknowledges the first messages of a task that goes on. Throws INVALID_REQUEST. */
  advance({ task: id, doneMessages }: TaskProgress): void {
    acknowledge(this.#find(id), doneMessages);
  }

  /** Applies a result. The result of a lost task settles nothing. Throws INVALID_REQUEST. */
  settle(result: TaskResult): void {
    const task = this.#find(result.task);
    if (result.outcome !== TASK_OUTCOME_DONE) {
      acknowledge(task, result.doneMessages);
      this.#settleNext(task, result);
    } else if (result.effects !== null) {
      const problem = applyEffects(result.effects, task.step);
      if (problem !== null) this.#fail(task, `the task's effects are invalid: ${problem}`);
    }
    this.#close(task);
  }

  /** Fails the tasks that were sent `timeoutMilliseconds` ago. */
  expire(timeoutMilliseconds: number): void {
    const now = this.#clock.now();
    for (const task of this.#sent.values()) {
      if (now - task.sentAt < timeoutMilliseconds) return;
      this.#fail(task, `the task had no result within ${timeoutMilliseconds} ms`);
    }
  }

  /** Gives up the tasks of some partitions, and counts no failure. */
  giveBack(isAffected: (partition: number) => boolean): void {
    for (const { first } of this.#sent.values()) if (isAffected(first.partition)) first.giveBack();
  }

  /** Tells the worker of each task whose lease has ended, once. */
  tellLost(): void {
    const lost = [...this.#sent.values()].filter(({ last, toldLost }) => !toldLost && last.settled);
    for (const task of lost) task.toldLost = true;
    if (lost.length > 0) this.#write(encodeWorkResponse({ lostTasks: lost.map(({ id }) => id) }));
  }

  /** Gives back the tasks that were not sent yet. */
  withdraw(): void {
    for (const task of this.#unsent.splice(0)) {
      task.first.giveBack();
      this.#close(task);
    }
  }

  /** Stops waiting for the results of lost tasks. */
  forgetLost(): void {
    for (const task of this.#sent.values()) if (task.last.settled) this.#close(task);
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

  /** Applies an outcome other than DONE to the task's first message that is not done. */
  #settleNext(task: OpenTask, { outcome, reason, postponeMs }: TaskResult): void {
    const next = task.messages[task.doneMessages] as DeliveredMessage;
    if (outcome === TASK_OUTCOME_NOT_STARTED) next.giveBack();
    else if (outcome === TASK_OUTCOME_PARKED) next.park(reason);
    else if (outcome === TASK_OUTCOME_FAILED) this.#fail(task, reason);
    else if (outcome === TASK_OUTCOME_POSTPONED) {
      // A step can't end early, so only a task of one message shows which message has to wait.
      if (task.step !== null) this.#split(task);
      next.postpone(postponeMs, reason);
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
    this.#count(task.encoded, -1);
    task.resolve();
  }

  #count(messages: readonly Buffer[], change: 1 | -1): void {
    for (const { buffer } of messages) {
      const before = this.#uses.get(buffer) ?? 0;
      const uses = before + change;
      if (before === 0 || uses === 0) this.countBytes(change * buffer.byteLength);
      if (uses === 0) this.#uses.delete(buffer);
      else this.#uses.set(buffer, uses);
    }
  }

  #send(): void {
    if (this.#unsent.length === 0) return;
    const writer = new WireWriter(this.#unsentBytes + 128 * this.#unsent.length);
    const now = this.#clock.now();
    for (const task of this.#unsent) {
      task.sentAt = now;
      this.#sent.set(task.id, task);
      messageField(writer, TASKS_FIELD, task, writeOpenTask);
    }
    this.#unsent = [];
    this.#unsentBytes = 0;
    this.#write(writer.take());
  }
}

/** A step can't end early, so none of its messages is acknowledged. */
function acknowledge(task: OpenTask, doneMessages: number): void {
  if (task.step !== null) return;
  const { id, messages } = task;
  if (doneMessages >= messages.length)
    throw invalidResult(`done_messages is ${doneMessages}, but task ${id} has ${messages.length} messages`);
  if (doneMessages < task.doneMessages)
    throw invalidResult(`done_messages is ${doneMessages}, but task ${id} has reported ${task.doneMessages}`);
  task.doneMessages = doneMessages;
  messages[doneMessages - 1]?.ack();
}

function writeOpenTask(writer: WireWriter, { id, messages, first, encoded, step }: OpenTask): void {
  const { group, partition, attempt, token } = first;
  const sequences = messages.map(({ sequence }) => sequence);
  const offsets = messages.map(({ offset }) => offset);
  const timestampsMs = messages.map(({ timestamp }) => timestamp);
  writeTask(writer, {
    id,
    group,
    sequences,
    offsets,
    timestampsMs,
    partition,
    attempt,
    token,
    state: step?.sharedState,
    canPark: step !== null,
    canReply: step?.canReply,
  });
  for (const message of encoded) bytesField(writer, MESSAGES_FIELD, message);
}

const invalidResult = (what: string): RefusalError =>
  new RefusalError('INVALID_REQUEST', `TaskResult: ${what}`);
