import { TASK_OUTCOME_NOT_STARTED } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { NAMES, SimulatedWorker, withWorkScene } from './simulated-worker.ts';

describe('a worker that tells its slots', () => {
  it('gets no task while it has none, so nothing reaches its time limit', () =>
    withWorkScene({ maxDeliveries: 1 }, async ({ node, send, sleep, cluster }) => {
      await send(['a1', 'b1', 'c1']);
      const worker = new SimulatedWorker(node(1), { concurrency: 3, taskTimeoutMs: 500 }, { slots: '0' });
      await sleep(10_000);
      expect([worker.seen, worker.status]).toEqual([[], null]);
      expect(await cluster.admin.groups.get(NAMES.topic, NAMES.subscription, 'a')).toMatchObject({
        state: 'ready',
      });
      worker.send({ slots: { slots: 2 } });
      await sleep(300);
      expect(worker.tasks.map(({ attempt }) => attempt)).toEqual([1, 1]);
    }));

  it('gets no more tasks than its concurrency, or than a lowered number', () =>
    withWorkScene({}, async ({ node, send, sleep }) => {
      await send(['a1', 'a2', 'b1', 'b2', 'c1', 'c2']);
      const worker = new SimulatedWorker(node(1), { concurrency: 2 }, { slots: '9' });
      await sleep(1_000);
      expect(worker.tasks).toHaveLength(2);
      worker.send({ slots: { slots: 1 } });
      for (const task of [...worker.tasks]) worker.answer(task);
      await sleep(1_000);
      expect(worker.tasks).toHaveLength(3);
    }));

  it('counts no failure for a task that it has not started', () =>
    withWorkScene({ maxDeliveries: 1 }, async ({ node, send, until }) => {
      await send(['a1', 'a2']);
      const worker = new SimulatedWorker(node(1), {}, { slots: '1' });
      worker.onTask = (task) => worker.answer(task, task.id < 4 ? { outcome: TASK_OUTCOME_NOT_STARTED } : {});
      await until(() => worker.tasks.length === 5);
      expect(worker.seen).toEqual(['a1#1', 'a1#1', 'a1#1', 'a1#1', 'a2#1']);
    }));

  it('hears at once when no partition is missing any more', () =>
    withWorkScene({}, async ({ node, follower, sleep }) => {
      const worker = new SimulatedWorker(node(follower()), {}, { slots: '1' });
      await sleep(300);
      expect(worker.statuses).toEqual([[0], []]);
    }));

  it('is refused if the header is no number, or if slots come before a status', () =>
    withWorkScene({}, async ({ node, sleep }) => {
      const wrong = new SimulatedWorker(node(1), {}, { slots: '-1' });
      const early = new SimulatedWorker(node(1), null, { slots: '1' });
      early.send({ open: NAMES, slots: { slots: 1 } });
      await sleep(100);
      expect([wrong.status, early.status]).toEqual(['INVALID_REQUEST', 'INVALID_REQUEST']);
    }));
});
