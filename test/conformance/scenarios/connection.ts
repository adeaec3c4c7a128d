import { setTimeout as sleep } from 'node:timers/promises';
import type { Driver } from '../runner/driver.ts';
import { Handlers } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { Sender } from '../runner/sender.ts';
import { expectEqual, type Trial } from '../runner/trial.ts';
import { numbered } from './samples.ts';

/** During the outage, the driver sends to a new group after each pause. */
const OUTAGE = { sends: 100, pauseMilliseconds: 30 };
/** The most connections, and the most log lines, in each second of an outage that has begun. */
const PER_SECOND_MAX = 10;
const ENDPOINTS = 4;
/** A correct client stays in one half of the endpoints this often in one of two million runs. */
const WORKERS_MAX = 22;

export const CONNECTION_SCENARIOS: readonly PlainScenario[] = [
  { name: 'connection/outage', play: outage },
  { name: 'connection/status', play: status },
  { name: 'connection/spread', play: spread },
];

async function outage(trial: Trial): Promise<void> {
  const [[gateway, settings], handlers] = await Promise.all([trial.gateway(), Handlers.create(trial)]);
  const driver = await trial.client(settings);
  const sender = new Sender(trial, driver);
  await sender.succeed([sender.send('first', ['before'])]);
  handlers.work(driver);
  await handlers.untilState('first', 'drained');
  const before = { connections: gateway.connections, lines: driver.logLines, time: performance.now() };
  gateway.beginOutage();
  for (const group of numbered('group', OUTAGE.sends)) {
    sender.send(group, ['during']);
    await sleep(OUTAGE.pauseMilliseconds);
  }
  const seconds = Math.ceil((performance.now() - before.time) / 1_000);
  const counts = {
    connections: gateway.connections - before.connections,
    'log lines': driver.logLines - before.lines,
  };
  for (const [what, count] of Object.entries(counts)) {
    if (count > PER_SECOND_MAX * seconds)
      throw new Error(`an outage of ${seconds} s caused ${count} ${what}`);
  }
  gateway.endOutage();
  await sender.succeed();
  await sender.check();
  await handlers.complete();
}

const untilStatus = (trial: Trial, driver: Driver, state: string) =>
  trial.until(`the status ${state}`, async () => {
    const answer = await trial.succeed(driver, { op: 'status' });
    return answer.state === state && answer;
  });

async function status(trial: Trial): Promise<void> {
  const [[gateway, settings], handlers] = await Promise.all([
    trial.gateway(),
    Handlers.create(trial, { partitions: 2 }),
  ]);
  const driver = await trial.client(settings);
  await handlers.send(['before']);
  handlers.work(driver);
  await handlers.untilState('before', 'drained');
  const { missingPartitions } = await untilStatus(trial, driver, 'connected');
  expectEqual('the missing partitions of a connected worker', missingPartitions ?? [], []);
  gateway.beginOutage();
  await untilStatus(trial, driver, 'disconnected');
  await handlers.send(['during']);
  gateway.endOutage();
  await untilStatus(trial, driver, 'connected');
  await handlers.complete();
}

async function spread(trial: Trial): Promise<void> {
  const handlers = await Handlers.create(trial);
  const opened = await Promise.all(Array.from({ length: ENDPOINTS }, () => trial.gateway()));
  const endpoints = opened.map(([{ address }]) => address);
  // The request that opens a worker's stream is the last one that names the topic.
  let carrier = '';
  for (const [gateway] of opened) {
    gateway.watch(trial.topic, () => {
      carrier = gateway.address;
    });
  }
  const driver = await trial.driver();
  const halves = new Set<boolean>();
  for (const group of numbered('worker', WORKERS_MAX)) {
    await trial.client({ ...opened[0]?.[1], endpoints }, driver);
    await handlers.send([group]);
    handlers.work(driver);
    await handlers.untilHandled([group]);
    halves.add(endpoints.indexOf(carrier) < ENDPOINTS / 2);
    await handlers.complete();
    if (halves.size > 1) return;
  }
  throw new Error(`${WORKERS_MAX} workers all used the same half of the ${ENDPOINTS} endpoints`);
}
