/** Due retries and first attempts take turns, in each way of consuming. */
import { type NewSubscription, Postpone } from '@seriatim/client';
import { TASK_OUTCOME_FAILED, TASK_OUTCOME_POSTPONED } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { NAMES, type WorkScene, withWorkScene } from './simulated-worker.ts';

const HANDLERS = 8;
const PAUSE = 1_000;
/** The longest way of a settlement to the leader, and of a message back. */
const TRIP = 50;

type Scene = WorkScene & { readonly steps?: boolean | undefined };
type Outcome = 'done' | 'failed' | 'postponed';
/** Is told that a handler begins a group's message, and says how that ends. */
type Decide = (group: string) => Outcome;
/** Starts to consume with handlers that together begin 8 messages in `milliseconds`. Returns a call's time. */
type Way = (scene: Scene, decide: Decide, milliseconds: number) => number;

const names = (prefix: string, length: number): string[] => Array.from({ length }, (_, at) => prefix + at);
const itself = (value: string): string => value;

const run: Way = ({ cluster, sleep, steps = false }, decide, milliseconds) => {
  const consumer = cluster.consumer({ ...NAMES, steps });
  consumer.events.on('failed', () => {});
  const handle = async ({ group }: { group: string }): Promise<void> => {
    const outcome = decide(group);
    await sleep(milliseconds);
    if (outcome !== 'done') throw outcome === 'failed' ? new Error('429') : new Postpone(PAUSE);
  };
  consumer.run(handle, { concurrency: HANDLERS }).catch(() => {});
  return milliseconds;
};

const batches: Way = ({ cluster, sleep }, decide, milliseconds) => {
  const running = cluster.consumer(NAMES).run(
    async (messages) => {
      const outcomes = messages.map(({ group }) => decide(group));
      await sleep(milliseconds / 2);
      for (const [at, message] of messages.entries()) {
        if (outcomes[at] === 'failed') message.nack();
        if (outcomes[at] === 'postponed') message.postpone(PAUSE);
      }
    },
    { batch: HANDLERS / 2, concurrency: 1 },
  );
  running.catch(() => {});
  return milliseconds / 2;
};

const loop: Way = ({ cluster, sleep }, decide, milliseconds) => {
  const consume = async (): Promise<void> => {
    for await (const message of cluster.consumer(NAMES)) {
      const outcome = decide(message.group);
      await sleep(milliseconds / HANDLERS);
      if (outcome === 'failed') message.nack();
      if (outcome === 'postponed') message.postpone(PAUSE);
      if (outcome === 'done') message.ack();
    }
  };
  consume().catch(() => {});
  return milliseconds / HANDLERS;
};

const gateway: Way = ({ worker, sleep }, decide, milliseconds) => {
  const one = worker(1, { concurrency: HANDLERS });
  one.onTask = async (task) => {
    const outcome = decide(task.group);
    await sleep(milliseconds);
    if (outcome === 'failed') one.answer(task, { outcome: TASK_OUTCOME_FAILED, reason: '429' });
    else if (outcome === 'postponed')
      one.answer(task, { outcome: TASK_OUTCOME_POSTPONED, postponeMs: PAUSE });
    else one.answer(task);
  };
  return milliseconds;
};

interface Backlog {
  readonly groups?: number;
  readonly milliseconds?: number;
  /** Further messages of the group that is retried. */
  readonly more?: number;
}

/** Counts the messages that begin between the end of a retry's pause and the retry. */
async function overtakers(scene: Scene, way: Way, outcome: Outcome, backlog: Backlog): Promise<number> {
  const { groups = 120, milliseconds = 1_000, more = 0 } = backlog;
  const { scheduler } = scene.simulation.world;
  await scene.send(Array(1 + more).fill('old'), itself);
  await scene.send(names('new', groups), itself);
  let dueAt: number | null = null;
  let isBack = false;
  let passed = 0;
  const decide: Decide = (group) => {
    if (group === 'old' && dueAt === null) {
      dueAt = scheduler.now + callMilliseconds + PAUSE + TRIP;
      return outcome;
    }
    if (group === 'old') isBack = true;
    else if (!isBack && dueAt !== null && scheduler.now > dueAt) passed++;
    return 'done';
  };
  const callMilliseconds = way(scene, decide, milliseconds);
  await scene.until(() => isBack);
  return passed;
}

type Settings = Partial<NewSubscription> & { readonly partitions?: number };

describe.each(Object.entries({ run, batches, loop, gateway }))('%s', (_, way) => {
  const cases: [Outcome, Settings, Backlog][] = [
    ['postponed', {}, {}],
    ['failed', {}, {}],
    ['failed', { partitions: 4, retryFor: 0 }, {}],
    ['postponed', { partitions: 4 }, { more: 20 }],
    ['postponed', { partitions: 48 }, { groups: 240 }],
    ['postponed', {}, { groups: 1_500, milliseconds: 20 }],
  ];
  if (way === run || way === gateway) cases.push(['failed', { steps: true, partitions: 2 }, {}]);

  it.each(cases)('lets at most 16 groups pass a %s message, with %j and %j', (outcome, settings, backlog) =>
    withWorkScene(settings, async (scene) => {
      const passed = await overtakers({ ...scene, steps: settings.steps }, way, outcome, backlog);
      expect(passed).toBeLessThanOrEqual(2 * HANDLERS);
    }),
  );

  it.each([1, 4])('does new work beside groups that postpone for ever, in %i partitions', (partitions) =>
    withWorkScene({ partitions }, async (scene) => {
      const begun: string[] = [];
      const decide: Decide = (group) => {
        begun.push(group);
        return group.startsWith('old') ? 'postponed' : 'done';
      };
      await scene.send(names('old', 300), itself);
      way(scene, decide, 200);
      await scene.until(() => new Set(begun).size === 300);
      await scene.send(names('new', 100), itself);
      const from = begun.length;
      await scene.until(() => new Set(begun).size === 400);
      expect(begun.length - from).toBeLessThan(300);
    }),
  );
});
