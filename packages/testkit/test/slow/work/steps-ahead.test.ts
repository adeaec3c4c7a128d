import { Buffer } from 'node:buffer';
import {
  type Effects,
  encodeGroupField,
  TASK_OUTCOME_FAILED,
  TASK_OUTCOME_NOT_STARTED,
  type WorkOpen,
} from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { NAMES, type SeenTask, SimulatedWorker, type WorkScene, withWorkScene } from './simulated-worker.ts';

const STEPS = { steps: true };
const VALUES = Array.from({ length: 100 }, (_, at) => `a${at + 1}`);
/** A Message with the value `x`. */
const X = Buffer.from('\x12\x01x');

/** A worker whose steps count the messages, and reply with the count. */
class Counter extends SimulatedWorker {
  readonly #scene: WorkScene;
  readonly #stepMessages: number;

  constructor(scene: WorkScene, open: Partial<WorkOpen> = {}) {
    super(scene.node(scene.follower()), open, { slots: '1' });
    this.#scene = scene;
    this.#stepMessages = open.messagesPerTask ?? 1;
    this.onHeartbeat = () => this.send({ takesStepsAhead: true });
    this.onTask = (task) => this.count(task);
  }

  /** Answers the steps for a range of the task's messages. */
  count(task: SeenTask, from = 0, to: number = task.values.length, more: Partial<Effects> = {}): void {
    for (let at = from; at < to; at += this.#stepMessages) {
      const state = stateAfter(task, Math.min(to, at + this.#stepMessages));
      const replies = [{ sequence: 0, value: state }];
      this.answer(task, { effects: { state, clearsState: false, emits: [], timers: [], replies, ...more } });
    }
  }

  /** Sends a backlog, and gives the first task with at least 8 messages. It answers no more. */
  async largeTask(): Promise<SeenTask> {
    this.onTask = (task) => task.values.length < 8 && this.count(task);
    await this.#scene.send(VALUES);
    await this.#scene.until(() => this.tasks.some(({ values }) => values.length >= 8));
    this.onTask = () => {};
    return this.tasks.at(-1) as SeenTask;
  }

  async taskAfter(task: SeenTask): Promise<SeenTask | undefined> {
    await this.#scene.until(() => this.tasks.at(-1) !== task);
    return this.tasks.at(-1);
  }
}

const stateAfter = (task: SeenTask, messages: number): Buffer =>
  Buffer.from(`${Number(`${task.state}`) + messages}`);

/** The task that follows if only the first messages of `task` have taken effect. */
const resumed = (task: SeenTask, messages: number, attempt: number): object => ({
  values: [task.values[messages]],
  state: stateAfter(task, messages),
  attempt,
});

it('each caller gets the reply of its own step, from few tasks', () =>
  withWorkScene(STEPS, async (scene) => {
    const worker = new Counter(scene);
    const producer = scene.cluster.producer();
    const calls = VALUES.map((value) =>
      producer.call(NAMES.topic, NAMES.subscription, { group: 'a', value }),
    );
    expect((await Promise.all(calls)).map((reply) => `a${reply}`)).toEqual(VALUES);
    expect(worker.seen).toEqual(VALUES.map((value) => `${value}#1`));
    expect(worker.tasks.length).toBeLessThan(20);
  }));

it.each([
  ['has failed', 1, TASK_OUTCOME_FAILED, 2],
  ['has failed with two messages', 2, TASK_OUTCOME_FAILED, 1],
  ['has not started', 1, TASK_OUTCOME_NOT_STARTED, 1],
])('the steps stay before one that %s', (_name, messagesPerTask, outcome, attempt) =>
  withWorkScene(STEPS, async (scene) => {
    const worker = new Counter(scene, { messagesPerTask });
    const task = await worker.largeTask();
    worker.count(task, 0, 4);
    worker.answer(task, { outcome, doneMessages: 5 });
    expect(await worker.taskAfter(task)).toMatchObject(resumed(task, 4, attempt));
  }),
);

it.each<[string, Partial<Effects>]>([
  ["the worker's node", { clearsState: true }],
  ['the leader', { emits: [{ topic: 'other', message: Buffer.concat([X, encodeGroupField('b')]) }] }],
])('no step takes effect after one that %s refuses', (_name, invalid) =>
  withWorkScene(STEPS, async (scene) => {
    const worker = new Counter(scene);
    const task = await worker.largeTask();
    worker.count(task, 0, 3);
    worker.count(task, 3, 4, invalid);
    worker.count(task, 4);
    // Further tasks can come before the leader's answer.
    worker.onTask = (next) => next.attempt === 1 && worker.count(next);
    await scene.until(() => worker.tasks.at(-1)?.attempt === 2);
    expect(worker.tasks.at(-1)).toMatchObject(resumed(task, 3, 2));
  }),
);

it('a timer keeps its place, even if the worker goes on', () =>
  withWorkScene({ ...STEPS, timersInOrder: true }, async (scene) => {
    const worker = new Counter(scene);
    const task = await worker.largeTask();
    expect(task.timerHorizonMs).toBe(task.timestampsMs.at(-1));
    const atMs = task.timestampsMs[0] ?? 0;
    const timer = { group: '', name: 't', afterMs: 0, atMs, cancel: false, timersOnly: false, message: X };
    worker.count(task, 0, 1, { timers: [timer] });
    worker.count(task, 1);
    expect(await worker.taskAfter(task)).toMatchObject({ values: ['x'], state: stateAfter(task, 1) });
  }));

it('each step has the whole time limit', () =>
  withWorkScene(STEPS, async (scene) => {
    const worker = new Counter(scene, { taskTimeoutMs: 1_000 });
    const task = await worker.largeTask();
    for (const at of [0, 1]) await scene.sleep(700).then(() => worker.count(task, at, at + 1));
    await scene.until(() => worker.lost.includes(task.id));
    worker.count(task, 2);
    expect(await worker.taskAfter(task)).toMatchObject(resumed(task, 2, 1));
    await scene.until(() => worker.lost.length === 2);
    const alone = worker.tasks.at(-1) as SeenTask;
    worker.count(alone);
    expect(await worker.taskAfter(alone)).toMatchObject(resumed(task, 2, 2));
  }));

it.each(['crashes', 'blocks'])('only the step is parked that %s a worker with unsent results', (harm) =>
  withWorkScene({ ...STEPS, maxDeliveries: 1 }, async (scene) => {
    const start = (): void => {
      const worker = new Counter(scene, { taskTimeoutMs: 500 });
      worker.onTask = (task) => {
        if (!task.values.includes('a29')) worker.count(task);
        else if (harm === 'blocks') void scene.sleep(800).then(() => worker.count(task));
        else {
          worker.stream.gone();
          start();
        }
      };
    };
    start();
    await scene.send(VALUES);
    await scene.sleep(30_000);
    const group = await scene.cluster.admin.groups.get(NAMES.topic, NAMES.subscription, 'a');
    expect(group).toMatchObject({ state: 'parked', settledSequence: 28 });
  }),
);

it('a worker that stops keeps its finished steps, and the rest counts no failure', () =>
  withWorkScene(STEPS, async (scene) => {
    const worker = new Counter(scene);
    const task = await worker.largeTask();
    worker.count(task, 0, 1);
    worker.send({ stop: true });
    await scene.sleep(200);
    worker.count(task, 1, 3);
    worker.answer(task, { outcome: TASK_OUTCOME_NOT_STARTED });
    const next = scene.worker(1);
    await scene.until(() => worker.status !== null && next.tasks.length === 1);
    expect(worker.status).toBe('OK');
    expect(next.tasks[0]).toMatchObject(resumed(task, 3, 1));
  }));

it('steps are committed while a later one runs, and a crash repeats only the rest', () =>
  withWorkScene(STEPS, async (scene) => {
    const worker = new Counter(scene);
    const task = await worker.largeTask();
    worker.count(task, 0, 3);
    await scene.sleep(200);
    const group = await scene.cluster.admin.groups.get(NAMES.topic, NAMES.subscription, 'a');
    expect(group.settledSequence).toBe(task.sequences[2]);
    worker.stream.gone();
    const next = scene.worker(1);
    await scene.until(() => next.tasks.length === 1);
    expect(next.tasks[0]).toMatchObject(resumed(task, 3, 2));
  }));

it('a pause is confirmed only when the worker starts no further step', () =>
  withWorkScene(STEPS, async (scene) => {
    const { clock, admin } = scene.cluster;
    await new Counter(scene).largeTask();
    const hints: string[] = [];
    const began = clock.now();
    await admin.subscriptions.pause(NAMES.topic, NAMES.subscription, {
      group: 'a',
      onHint: (hint) => hints.push(hint),
    });
    expect(clock.now() - began).toBeGreaterThan(100);
    expect(hints).toEqual([]);
  }));
