/**
 * Real nodes with default settings hand the partitions of a topic over. Consumers of the SDK and
 * workers on `Work` handle its messages meanwhile, and are replaced all the time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import {
  POSTPONE_MILLISECONDS,
  throwUnlessDone,
} from '../../../packages/testkit/test/hand-over/handling-record.ts';
import { openWork, type PlainTask } from '../../support/plain-worker.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { untilSettled } from '../../support/subscriptions.ts';
import { MovingLeaders } from './moving-leaders.ts';

const NAMES = { topic: 'jobs', subscription: 'workers' };
/** The mean time after which a consumer or a worker stops gracefully. */
const MEMBER_MILLISECONDS = 1_500;
const TASK_RESULTS = {
  done: { outcome: 'TASK_OUTCOME_DONE' },
  fail: { outcome: 'TASK_OUTCOME_FAILED' },
  postpone: { outcome: 'TASK_OUTCOME_POSTPONED', postponeMs: POSTPONE_MILLISECONDS },
};

interface WorkResponse {
  readonly tasks: readonly (PlainTask & { readonly attempt: number })[];
  readonly lostTasks: readonly number[];
}

it('50 planned hand-overs repeat, lose and reorder no message', { timeout: 600_000 }, async () => {
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  const { topics, subscriptions } = nodes.cluster.admin;
  await topics.create({ name: NAMES.topic, partitions: 12 });
  const retries = { maxDeliveries: 100, backoff: 20, backoffMax: 100 };
  await subscriptions.create({ topic: NAMES.topic, name: NAMES.subscription, ...retries });
  const leaders = new MovingLeaders(nodes, NAMES.topic, 0.05);
  const { random, record } = leaders;
  const stops = { consumerStops: 0, workerStops: 0 };
  const end = new AbortController();
  onTestFinished(() => end.abort());
  const lifetime = (): number => Math.ceil(random.between(0, 2 * MEMBER_MILLISECONDS));

  async function consume(): Promise<void> {
    const cluster = new Cluster({ endpoints: nodes.endpoints, quiet: true });
    const consumer = cluster.consumer(NAMES);
    record.watch(consumer);
    setTimeout(() => consumer.close(), lifetime());
    await consumer.run(async ({ group, value, attempt }) =>
      throwUnlessDone(await leaders.handle(group, value, attempt)),
    );
    cluster.close();
    stops.consumerStops++;
  }

  async function work(): Promise<void> {
    const stream = openWork(random.pick(nodes.endpoints), { ...NAMES, concurrency: 16 });
    stream.on('data', ({ tasks, lostTasks }: WorkResponse) => {
      if (lostTasks.length > 0) record.note(`a worker lost ${lostTasks.length} tasks`);
      for (const { id, group, messages, attempt } of tasks) {
        void leaders
          .handle(group, messages[0]?.value, attempt)
          .then((outcome) => stream.write({ results: [{ task: id, ...TASK_RESULTS[outcome] }] }));
      }
    });
    const stop = setTimeout(() => stream.write({ stop: true }), lifetime());
    const isOk = await new Promise((resolve) => stream.on('status', ({ code }) => resolve(code === 0)));
    clearTimeout(stop);
    if (isOk) stops.workerStops++;
    // The node was stopping, or did not run.
    else await sleep(100);
  }

  const members = [consume, consume, work, work].map(async (member) => {
    while (!end.signal.aborted) await member();
  });
  await leaders.run(50);
  await untilSettled(nodes.endpoints, NAMES.topic, NAMES.subscription, 120_000);
  end.abort();
  await Promise.all(members);
  console.log(JSON.stringify({ ...leaders.figures, ...stops }));
  expect(record.violations.slice(0, 20)).toEqual([]);
  expect(Math.min(stops.consumerStops, stops.workerStops)).toBeGreaterThan(0);
  expect(nodes.unexpectedEnds).toEqual([]);
});
