import type { NodeId } from '@seriatim/multiraft';
import { TASK_OUTCOME_FAILED } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { FAST_DISK } from '../../../src/simulation/simulated-disk.ts';
import { prepareStop } from '../../hand-over/orderly-stop.ts';
import { type SeenTask, withWorkScene } from '../work/simulated-worker.ts';

const GROUPS = 12;
const BACKLOG = 100;

it('a leader that must read from disk takes the results of resumed tasks before it reads backlogs', () =>
  withWorkScene({}, async ({ simulation, node, leader, follower, worker, send, sleep, until }) => {
    const { world } = simulation;
    const [home, other] = [leader() as NodeId, follower()];
    // Each message is an entry of its own. The pauses keep the topic from being gathered.
    for (let round = 1; round <= BACKLOG; round++)
      for (let group = 0; group < GROUPS; group++)
        await Promise.all([send([`${round}`], () => `g${group}`), sleep(15)]);
    const first = worker(other, { concurrency: GROUPS });
    // After a failure, a group is read through its index.
    first.onTask = (task) => {
      if (task.attempt === 1) first.answer(task, { outcome: TASK_OUTCOME_FAILED });
    };
    const retried = (): SeenTask[] => first.tasks.filter(({ attempt }) => attempt === 2);
    await until(() => retried().length === GROUPS);
    await prepareStop(node(home))();
    world.kill(home);
    simulation.start(home);
    await until(() => leader() === home);
    world.disk(home).speed = { ...FAST_DISK, readMax: 60 };
    await sleep(100);

    const begin = world.scheduler.now;
    const stopped = prepareStop(node(other))();
    for (const task of retried()) first.answer(task);
    await stopped;
    // After 5 s the node would give the results up, and their messages would repeat.
    expect(world.scheduler.now - begin).toBeLessThan(2_000);
    world.disk(home).speed = FAST_DISK;
    const second = worker(home, { concurrency: GROUPS });
    await until(() => second.tasks.length === GROUPS);
    expect(second.seen).toEqual(Array(GROUPS).fill('2#1'));
  }));
