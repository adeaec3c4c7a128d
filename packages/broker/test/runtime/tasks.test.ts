import { describe, expect, it, vi } from 'vitest';
import { MANUAL_TURNS, ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { Round } from '../../src/runtime/tasks/round.ts';
import { Scope, ScopeEnded } from '../../src/runtime/tasks/scope.ts';
import { TaskQueue } from '../../src/runtime/tasks/task-queue.ts';
import { Trigger } from '../../src/runtime/tasks/trigger.ts';

function scene() {
  const clock = new ManualClock(MANUAL_TURNS);
  const scope = new Scope(clock);
  return { clock, scope, task: vi.fn((_item?: string) => scope.pause(10)) };
}

describe('a scope', () => {
  it('ends a wait that would never end, and the task cleans up', async () => {
    const { scope } = scene();
    const [goOn, cleanUp] = [vi.fn(), vi.fn()];
    const task = scope.run(() =>
      scope
        .wait(new Promise(() => {}))
        .then(goOn)
        .finally(cleanUp),
    );
    scope.end();
    await task;
    expect([goOn.mock.calls.length, cleanUp.mock.calls.length]).toEqual([0, 1]);
  });

  it('ends a wait whose result came just before the end', async () => {
    const { scope } = scene();
    const wait = scope.wait(Promise.resolve(1));
    scope.end();
    await expect(wait).rejects.toBeInstanceOf(ScopeEnded);
  });

  it('starts no task, wait or guarded callback after its end', async () => {
    const { scope, task } = scene();
    const guarded = scope.guard(task);
    scope.end();
    scope.spawn(task);
    guarded();
    await expect(scope.wait(Promise.reject(new Error('late')))).rejects.toBeInstanceOf(ScopeEnded);
    expect(task).not.toHaveBeenCalled();
  });

  it.each([new Error('a bug'), new ScopeEnded()])('does not hide %s while it lasts', async (error) => {
    await expect(scene().scope.run(() => Promise.reject(error))).rejects.toBe(error);
  });
});

describe('a round', () => {
  it('runs once more for all requests that come while it runs', async () => {
    const { clock, scope, task } = scene();
    const round = new Round(scope, task);
    for (let count = 0; count < 4; count++) round.request();
    expect(task).toHaveBeenCalledTimes(1);
    await clock.pass(100);
    expect([task.mock.calls.length, round.isRunning]).toEqual([2, false]);
  });

  it('leaves out a regular call while it runs', async () => {
    const { clock, scope, task } = scene();
    const round = new Round(scope, task);
    await Promise.all([round.runIfIdle(), round.runIfIdle(), clock.pass(100)]);
    expect(task).toHaveBeenCalledTimes(1);
  });

  it('forgets its requests at the end of its scope', async () => {
    const { scope } = scene();
    const task = vi.fn(async () => {});
    const round = new Round(scope, task);
    round.request();
    round.request();
    scope.end();
    await round.finished;
    expect([task.mock.calls.length, round.isRunning]).toEqual([1, false]);
  });
});

describe('a queue of tasks', () => {
  it('keeps its limit and its order, and runs an item once for all its waiting copies', async () => {
    const { clock, scope, task } = scene();
    const queue = new TaskQueue<string>(scope, 2, task);
    for (const item of 'abcdce') queue.add(item);
    queue.start();
    queue.delete('d');
    expect([...'acd'].map((item) => [queue.has(item), queue.isRunning(item)])).toEqual([
      [true, true],
      [true, false],
      [false, false],
    ]);
    await clock.pass(100);
    expect([task.mock.calls.join(''), queue.has('e')]).toEqual(['abce', false]);
  });

  it('begins nothing after the end of its scope', async () => {
    const { clock, scope } = scene();
    const task = vi.fn(async (_item: string) => {});
    const queue = new TaskQueue(scope, 1, task);
    for (const item of 'ab') queue.add(item);
    queue.start();
    scope.end();
    await clock.pass(100);
    queue.start();
    expect(task.mock.calls).toEqual([['a']]);
  });
});

it('a trigger makes one call for all requests before it', async () => {
  const { clock, scope } = scene();
  const run = vi.fn();
  const trigger = new Trigger(scope, run);
  for (const calls of [1, 2]) {
    trigger.after(10);
    trigger.soon();
    await clock.pass(20);
    expect(run).toHaveBeenCalledTimes(calls);
  }
});
