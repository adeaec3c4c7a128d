import {
  type GroupExplanation,
  type NewSubscription,
  type OrderedMessage,
  SeriatimError,
} from '@seriatim/client';
import { checkHandled, type HandledEntry } from '@seriatim/testkit';
import type { Answer, Finish, Task, Work } from '../driver-protocol.ts';
import type { Call, Driver } from './driver.ts';
import { expectError, expectOk, type Trial } from './trial.ts';

export const SUBSCRIPTION = 'conformance';

export type Result = Omit<Finish, 'op' | 'task'>;

/** A handler in the driver. */
export interface Handler extends Omit<Task, 'state'> {
  /** The group's state in a subscription with steps; empty: none. */
  readonly groupState: string;
  state: 'running' | 'finished' | 'cancelled';
  isMessageCancelled?: boolean;
}

/** Says how a handler that has just begun ends. `wait`: the scenario finishes it later. */
export type Rule = (handler: Handler) => Result | 'wait';

export const DONE: Result = { outcome: 'done' };

/**
 * Plays the handlers of a driver's worker, and checks what they got against what is stored. It
 * creates the topic and sends the messages with the SDK, so a driver needs no producer.
 */
export class Handlers {
  /** All handlers, in the order in which they began. */
  readonly begun: Handler[] = [];
  rule: Rule = () => DONE;
  readonly #trial: Trial;
  readonly #entries: HandledEntry[] = [];
  readonly #sent = new Map<string, number>();
  #worker: { readonly driver: Driver; readonly call: Call; mayEnd: boolean } | undefined;

  private constructor(trial: Trial) {
    this.#trial = trial;
  }

  /** By default no group is ever parked, and a failed message comes again at once. */
  static async create(
    trial: Trial,
    { partitions = 1, ...settings }: Partial<NewSubscription> & { readonly partitions?: number } = {},
  ): Promise<Handlers> {
    await trial.createTopic(partitions);
    const defaults = { maxDeliveries: 1_000, backoff: 20, backoffMax: 20 };
    const place = { topic: trial.topic, name: SUBSCRIPTION };
    await trial.cluster.admin.subscriptions.create({ ...place, ...defaults, ...settings });
    return new Handlers(trial);
  }

  get running(): Handler[] {
    return this.begun.filter(({ state }) => state === 'running');
  }

  /** Stores `count` more messages in each group. */
  async send(groups: readonly string[], count = 1, content: Partial<OrderedMessage> = {}): Promise<void> {
    const messages = groups.flatMap((group) => {
      const before = this.#sent.get(group) ?? 0;
      this.#sent.set(group, before + count);
      return Array.from({ length: count }, (_, at) => ({
        group,
        value: `${group} ü ${before + at + 1}`,
        ...content,
      }));
    });
    await this.#trial.producer.send(this.#trial.topic, messages);
  }

  /** Starts the worker of `driver`. */
  work(driver: Driver, settings: Partial<Work> = {}): void {
    const { topic } = this.#trial;
    const work: Work = {
      op: 'work',
      topic,
      subscription: SUBSCRIPTION,
      concurrency: 4,
      messagesPerTask: 1,
      ...settings,
    };
    const worker = { driver, call: driver.ask(work), mayEnd: false };
    this.#worker = worker;
    worker.call.onAnswer = (answer) => {
      const how = answer.ok ? 'without an error' : `with ${answer.code}: ${answer.message}`;
      if (!worker.mayEnd) this.#trial.fail(`the worker ended by itself ${how}`);
    };
    driver.onHandlerEvent = (event) => {
      if (event.event === 'task')
        this.#begin({ ...event, groupState: event.state ?? '', state: 'running' }, work);
      else {
        const handler = this.running.find(({ task }) => task === event.task);
        if (handler === undefined) return;
        handler.state = 'cancelled';
        handler.isMessageCancelled = event.isMessageCancelled === true;
      }
    };
  }

  finish(handler: Handler, result: Result = DONE): void {
    if (handler.state !== 'running') return;
    handler.state = 'finished';
    const { group, messages, token } = handler;
    const [generation, routeEpoch, epoch, counter] = token;
    const lease = { consumer: 'the worker', group, generation, routeEpoch, epoch, counter };
    const done = result.outcome === 'done' ? messages.length : (result.doneMessages ?? 0);
    for (const [at, { sequence, value }] of messages.slice(0, done + 1).entries()) {
      this.#entries.push({
        ...lease,
        at: this.#entries.length,
        what: at < done ? 'ack' : 'nack',
        sequence,
        value,
      });
    }
    this.#worker?.driver.tell({ op: 'finish', task: handler.task, ...result });
  }

  /** Ends a handler that has ignored its cancellation. */
  release({ task }: Handler): void {
    this.#worker?.driver.tell({ op: 'finish', task, outcome: 'fail', reason: 'too late' });
  }

  /** Lets all running and later handlers return. */
  finishAll(): void {
    this.rule = () => DONE;
    for (const handler of this.running) this.finish(handler);
  }

  /** Waits for a running handler of the group. */
  handlerOf(group: string): Promise<Handler> {
    return this.#trial.until(`a task of the group ${group}`, () =>
      this.running.find((one) => one.group === group),
    );
  }

  /** Waits until a handler has returned for the last message so far of each group. */
  async untilHandled(groups: readonly string[]): Promise<void> {
    for (const [group, last] of groups.map((name) => [name, this.#sent.get(name)] as const)) {
      await this.#trial.until(`a task with ${group} #${last}`, () =>
        this.#entries.some(
          (entry) => entry.what === 'ack' && entry.group === group && entry.sequence === last,
        ),
      );
    }
  }

  /** Says `parked` only when that is committed. Before that, a new leader would not know it. */
  explain(group: string): Promise<GroupExplanation> {
    const { cluster, topic } = this.#trial;
    return this.#trial.until(`the state of the group ${group} to be committed`, async () => {
      const explanation = await cluster.admin.groups.get(topic, SUBSCRIPTION, group);
      return (explanation.state !== 'parked' || (await this.#isParked(group))) && explanation;
    });
  }

  /** The list of parked groups shows only what is committed. */
  async #isParked(group: string): Promise<boolean> {
    const { cluster, topic } = this.#trial;
    for await (const parked of cluster.admin.groups.listParked(topic, SUBSCRIPTION))
      if (parked.group === group) return true;
    return false;
  }

  /** Acts on the group's message `sequence`. Retries after an unknown outcome. */
  async operate(group: string, type: 'retry' | 'skip' | 'rewind', sequence: number): Promise<void> {
    const { cluster, topic } = this.#trial;
    const { groups } = cluster.admin;
    let mayBeDone = false;
    await this.#trial.until(`the ${type} of the group ${group}`, async () => {
      try {
        if (type === 'rewind') await groups.rewind(topic, SUBSCRIPTION, group, sequence);
        else await groups.resolve(topic, SUBSCRIPTION, group, { type }, { headSequence: sequence });
        return true;
      } catch (error) {
        if (!(error instanceof SeriatimError)) throw error;
        if (mayBeDone && error.code === 'GROUP_NOT_PARKED') return !(await this.#isParked(group));
        if (mayBeDone && error.code === 'HEAD_CHANGED') return true;
        if (error.outcome !== 'unknown') throw error;
        mayBeDone = true;
        return false;
      }
    });
  }

  /** Waits until the cluster shows the group in one of these states. */
  untilState(group: string, ...states: readonly GroupExplanation['state'][]): Promise<GroupExplanation> {
    return this.#trial.until(`the group ${group} to be ${states.join(' or ')}`, async () => {
      const explanation = await this.explain(group);
      return states.includes(explanation.state) && explanation;
    });
  }

  killWorker(): void {
    if (this.#worker === undefined) return;
    this.#worker.driver.onHandlerEvent = () => {};
    this.#trial.kill(this.#worker.driver);
    for (const handler of this.running) handler.state = 'cancelled';
  }

  /** Tells the worker to stop, or runs `cause`. Then expects that it ends, with `code` if given. */
  async endWorker(end?: { readonly cause: () => Promise<unknown>; readonly code: string }): Promise<Answer> {
    const answer = await this.#end(end?.cause);
    if (end === undefined) expectOk('the worker', answer);
    else expectError('the worker', answer, end.code);
    return answer;
  }

  /** Tells the worker to stop, and lets its `stopTimeoutMs` pass. */
  async abandonWorker(): Promise<void> {
    const answer = await this.#end();
    if (!answer.ok) expectError('the worker', answer, 'DEADLINE');
  }

  async #end(cause?: () => Promise<unknown>): Promise<Answer> {
    const worker = this.#worker;
    if (worker === undefined) throw new Error('the scenario has started no worker');
    worker.mayEnd = true;
    if (cause === undefined) worker.driver.tell({ op: 'stop' });
    else await cause();
    return this.#trial.answer('work', worker.call);
  }

  async untilSettled(): Promise<void> {
    const { cluster, topic } = this.#trial;
    await this.#trial.until('the worker to settle all messages', async () => {
      const { partitions } = await cluster.admin.subscriptions.get(topic, SUBSCRIPTION);
      return partitions.every(({ code, unsettled }) => code === '' && unsettled === 0);
    });
  }

  /** Lets the worker handle all that is left, stops it, and lets the history checker decide. */
  async complete(): Promise<void> {
    this.finishAll();
    await this.untilSettled();
    await this.endWorker();
    const stored = new Map<string, string[]>();
    for (const { group, value } of await this.#trial.stored()) {
      stored.set(group, [...(stored.get(group) ?? []), value.toString()]);
    }
    const { violations } = checkHandled(this.#entries, stored);
    if (violations.length === 0) return;
    throw new Error(`the history checker found ${violations.length} violations, such as ${violations[0]}`);
  }

  #begin(handler: Handler, { concurrency, messagesPerTask }: Work): void {
    const { running } = this;
    const { group, messages } = handler;
    if (running.some((other) => other.group === group)) {
      this.#trial.fail(
        `a handler of the group ${group} began while an earlier one ran and was not cancelled`,
      );
    }
    if (running.length >= concurrency) this.#trial.fail(`more than ${concurrency} handlers ran at once`);
    if (messages.length > messagesPerTask)
      this.#trial.fail(`a task had more than ${messagesPerTask} messages`);
    this.begun.push(handler);
    const result = this.rule(handler);
    if (result !== 'wait') this.finish(handler, result);
  }
}
