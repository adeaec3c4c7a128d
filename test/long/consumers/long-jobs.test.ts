/** Long jobs outlast a rolling deploy and two crashes, in real processes with default settings. */
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { Program, WAIT_MILLISECONDS } from '../../support/program.ts';
import { untilSettled } from '../../support/subscriptions.ts';

const TOPIC = 'exports';
const SUBSCRIPTION = 'render';
const GROUPS = Array.from({ length: 16 }, (_, at) => `customer-${at}`);
const JOB_MILLISECONDS = 30_000;
/** Between SIGTERM and SIGKILL: far less than a job, and than the time limit of `close`. */
const GRACE_MILLISECONDS = 500;
const WORKER = fileURLToPath(new URL('job-worker.mjs', import.meta.url));

interface JobEvent {
  readonly what: 'start' | 'end';
  readonly group: string;
  readonly attempt: number;
  readonly at: number;
}

let cluster: ProcessCluster;
const started: Program[] = [];
const alive = new Set<Program>();

beforeAll(async () => {
  cluster = await ProcessCluster.start();
});

afterAll(async () => {
  await Promise.all(started.map((worker) => worker.end('SIGKILL')));
  await cluster?.destroy();
});

it('runs 16 jobs together after a rolling deploy and after two kills, and parks none', async () => {
  const { admin, endpoints } = cluster;
  await admin.topics.create({ name: TOPIC });
  await admin.subscriptions.create({ topic: TOPIC, name: SUBSCRIPTION });
  const old = await Promise.all([startWorker(), startWorker(), startWorker()]);
  const begin = Date.now();
  const producer = cluster.cluster.producer();
  await Promise.all(GROUPS.map((group) => producer.send(TOPIC, { group, value: `${JOB_MILLISECONDS}` })));
  await producer.close();
  await until('all jobs run', WAIT_MILLISECONDS, () => running([...alive]).length === GROUPS.length);

  for (const worker of old) {
    await startWorker();
    worker.signal('SIGTERM');
    await worker.printed('closing');
    await pause(GRACE_MILLISECONDS);
    await killAndResume('SIGTERM and SIGKILL', [worker]);
  }
  expect(new Set(eventsOf(started).map(({ attempt }) => attempt))).toEqual(new Set([1]));

  // The worst case: each kill hits every job, and one worker is left to take them all.
  for (const attempt of [2, 3]) {
    const victims = [...alive];
    await startWorker();
    const resumed = await killAndResume('SIGKILL', victims);
    expect(new Set(resumed.map((job) => job.attempt))).toEqual(new Set([attempt]));
  }

  await untilSettled(endpoints, TOPIC, SUBSCRIPTION, WAIT_MILLISECONDS);
  await until('all jobs end', WAIT_MILLISECONDS, () => running([...alive]).length === 0);
  const ended = eventsOf(started).filter(({ what }) => what === 'end');
  expect(new Set(ended.map(({ group }) => group))).toEqual(new Set(GROUPS));
  for await (const { group } of admin.groups.listParked(TOPIC, SUBSCRIPTION))
    expect.fail(`${group} is parked`);
  console.log(`All jobs have ended after ${Date.now() - begin} ms.`);
}, 600_000);

async function startWorker(): Promise<Program> {
  const worker = Program.node(WORKER, { ENDPOINTS: cluster.endpoints.join(',') });
  started.push(worker);
  alive.add(worker);
  await worker.printed('connected to');
  return worker;
}

/** Kills workers, and returns the next starts of their jobs. None may wait for another one's end. */
async function killAndResume(event: string, victims: readonly Program[]): Promise<JobEvent[]> {
  const killedAt = Date.now();
  for (const worker of victims) alive.delete(worker);
  const ends = await Promise.all(victims.map((worker) => worker.end('SIGKILL')));
  const groups = running(victims).map(({ group }) => group);
  if (groups.length > 0) expect(ends).toContain('SIGKILL');
  const since = () =>
    eventsOf([...alive]).filter(({ group, at }) => at >= killedAt && groups.includes(group));
  await until(
    'the jobs run again',
    WAIT_MILLISECONDS,
    () => since().length >= groups.length || since().some(({ what }) => what === 'end'),
  );
  const resumed = since();
  expect(resumed.map(({ what, group }) => `${what} ${group}`).sort()).toEqual(
    groups.map((group) => `start ${group}`).sort(),
  );
  const together = running([...alive]).length;
  const milliseconds = Math.max(killedAt, ...resumed.map(({ at }) => at)) - killedAt;
  console.log(`${event} hit ${groups.length} jobs. After ${milliseconds} ms, ${together} run together.`);
  return resumed;
}

/** The starts of the jobs that these workers have not ended. */
function running(workers: readonly Program[]): JobEvent[] {
  return workers.flatMap((worker) => {
    const last = new Map(eventsOf([worker]).map((event) => [event.group, event]));
    return [...last.values()].filter(({ what }) => what === 'start');
  });
}

function eventsOf(workers: readonly Program[]): JobEvent[] {
  return workers.flatMap(({ stdout }) =>
    stdout
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as JobEvent),
  );
}
