import {
  TASK_OUTCOME_FAILED,
  TASK_OUTCOME_NOT_STARTED,
  type TaskResult,
  type WorkOpen,
} from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { NAMES, type SeenTask, SimulatedWorker, type WorkScene, withWorkScene } from './simulated-worker.ts';

const MESSAGES = 300;
const values = Array.from({ length: MESSAGES }, (_, at) => `a${at + 1}`);
const sizes = ({ tasks }: SimulatedWorker): number[] => tasks.map((task) => task.values.length);

function takingAhead(scene: WorkScene, open: Partial<WorkOpen> = {}): SimulatedWorker {
  const worker = new SimulatedWorker(scene.node(scene.leader()), open, { slots: '1' });
  worker.onHeartbeat = () => worker.send({ takesAhead: true });
  return worker;
}

/** Finishes all tasks before the first one with at least 8 messages, and gives that one. */
async function untilLargeTask(scene: WorkScene, worker: SimulatedWorker): Promise<SeenTask> {
  worker.onTask = (task) => task.values.length < 8 && worker.answer(task);
  await scene.until(() => sizes(worker).some((size) => size >= 8));
  worker.onTask = () => {};
  return worker.tasks.at(-1) as SeenTask;
}

describe('a worker that takes messages ahead', () => {
  it('gets larger tasks while it is fast, and each message once', () =>
    withWorkScene({}, async (scene) => {
      await scene.send(values);
      const worker = takingAhead(scene).finishAll();
      await scene.until(() => worker.seen.length >= MESSAGES);
      expect(worker.seen).toEqual(values.map((value) => `${value}#1`));
      expect(sizes(worker)[0]).toBe(1);
      expect(worker.tasks.length).toBeLessThan(MESSAGES / 10);
    }));

  it.each([
    ['is slow', {}, {}, 20],
    ['has a time limit', {}, { taskTimeoutMs: 1_000 }, 0],
    ['has steps', { steps: true }, {}, 0],
  ])('gets single messages if it %s', (_name, settings, open, milliseconds) =>
    withWorkScene(settings, async (scene) => {
      await scene.send(values.slice(0, 50));
      const worker = takingAhead(scene, open);
      worker.onTask = (task) => void scene.sleep(milliseconds).then(() => worker.answer(task));
      await scene.until(() => worker.seen.length === 50);
      expect(worker.tasks).toHaveLength(50);
    }),
  );

  it.each<[string, number, Partial<TaskResult>, number]>([
    ['a failure of the first call', 1, { outcome: TASK_OUTCOME_FAILED }, 2],
    ['a failure of a later call', 1, { outcome: TASK_OUTCOME_FAILED, doneMessages: 5 }, 2],
    ['a failure inside a call', 2, { outcome: TASK_OUTCOME_FAILED, doneMessages: 5 }, 2],
    ['a failure of a whole call', 2, { outcome: TASK_OUTCOME_FAILED, doneMessages: 4 }, 1],
  ])('goes on with the next message after %s', (_name, messagesPerTask, result, attempt) =>
    withWorkScene({}, async (scene) => {
      await scene.send(values);
      const worker = takingAhead(scene, { messagesPerTask });
      const task = await untilLargeTask(scene, worker);
      worker.answer(task, result);
      await scene.until(() => worker.tasks.at(-1) !== task);
      expect(worker.tasks.at(-1)).toMatchObject({ values: [task.values[result.doneMessages ?? 0]], attempt });
    }),
  );

  it.each([
    [1, false],
    [-1, true],
  ])('hears of a cancel only if it covers each message that may be running: %i', (place, isCancelled) =>
    withWorkScene({}, async (scene) => {
      await scene.send(values);
      const worker = takingAhead(scene);
      const task = await untilLargeTask(scene, worker);
      const upTo = Number(task.values.at(place)?.slice(1));
      await scene.cluster.admin.subscriptions.cancel(NAMES.topic, NAMES.subscription, 'a', { upTo });
      await scene.until(() => worker.lost.length > 0);
      expect(worker.cancelled).toEqual(isCancelled ? worker.lost : []);
    }),
  );

  it('gets the rest again, without a failure, after the end of its turn', () =>
    withWorkScene({}, async (scene) => {
      await scene.send(values);
      const worker = takingAhead(scene);
      const task = await untilLargeTask(scene, worker);
      await scene.sleep(100);
      worker.answer(task, { outcome: TASK_OUTCOME_NOT_STARTED, doneMessages: 5 });
      await scene.until(() => worker.tasks.at(-1) !== task);
      expect(worker.tasks.at(-1)).toMatchObject({ values: [task.values[5]], attempt: 1 });
    }));

  it('keeps its task after a report of progress, and a crash repeats only the rest', () =>
    withWorkScene({}, async (scene) => {
      await scene.send(values);
      const worker = takingAhead(scene);
      const task = await untilLargeTask(scene, worker);
      worker.send({ progress: [{ task: task.id, doneMessages: 5 }] });
      await scene.sleep(1_000);
      expect(worker.lost).toEqual([]);
      worker.stream.gone();
      const next = scene.worker(1);
      await scene.until(() => next.tasks.length === 1);
      expect(next.seen).toEqual([`${task.values[5]}#2`]);
    }));

  it('is refused, and loses nothing, if its result is behind its progress', () =>
    withWorkScene({}, async (scene) => {
      await scene.send(values);
      const worker = takingAhead(scene);
      const task = await untilLargeTask(scene, worker);
      worker.send({ progress: [{ task: task.id, doneMessages: 5 }] });
      worker.answer(task, { outcome: TASK_OUTCOME_FAILED, doneMessages: 4 });
      const next = scene.worker(1);
      await scene.until(() => next.tasks.length === 1);
      expect([worker.status, next.tasks[0]?.values]).toEqual(['INVALID_REQUEST', [task.values[5]]]);
    }));

  it('parks the group at a message that kills workers, after a few crashes', () =>
    withWorkScene({ maxDeliveries: 2 }, async (scene) => {
      await scene.send(values);
      const explain = () => scene.cluster.admin.groups.get(NAMES.topic, NAMES.subscription, 'a');
      let crashes = 0;
      for (; crashes < 20 && (await explain()).state !== 'parked'; crashes++) {
        const worker = takingAhead(scene);
        worker.onTask = (task) => (task.values.includes('a250') ? worker.stream.gone() : worker.answer(task));
        await scene.until(() => worker.status !== null);
        await scene.sleep(4_000);
      }
      expect(await explain()).toMatchObject({ state: 'parked', headSequence: 250 });
      expect(crashes).toBeLessThanOrEqual(12);
    }));
});
