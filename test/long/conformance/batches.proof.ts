/** The batch handlers of all clients read one topic, while its leaders are killed. */
import type { StoredMessage } from '@seriatim/client';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { buildDriver as go } from '../../conformance/drivers/go.ts';
import { buildDriver as java } from '../../conformance/drivers/java.ts';
import { buildDriver as python } from '../../conformance/drivers/python.ts';
import { buildDriver as typescript } from '../../conformance/drivers/typescript.ts';
import {
  BACKLOG,
  batchWork,
  checkBatches,
  isSettled,
  skewedBacklog,
} from '../../conformance/runner/batch-worker.ts';
import { type Call, Driver } from '../../conformance/runner/driver.ts';
import { expectOk } from '../../conformance/runner/trial.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

const DRIVERS = Object.entries({ typescript, go, python, java });
const TOPIC = 'events';
const PARTITIONS = 6;
const KILLS = 20;
const PATIENCE = { timeout: 120_000, interval: 100 };
const RUN_MILLISECONDS = 1_200_000;

let nodes: ProcessCluster;
const workers = new Map<string, { readonly driver: Driver; readonly work: Call }>();
const stored: StoredMessage[] = [];

beforeAll(async () => {
  const commands = new Map<string, readonly string[]>();
  for (const [name, buildDriver] of DRIVERS) commands.set(name, await buildDriver());
  nodes = await ProcessCluster.start();
  const { cluster, endpoints } = nodes;
  await cluster.admin.topics.create({ name: TOPIC, partitions: PARTITIONS });
  for (const [name, command] of commands) {
    await cluster.admin.subscriptions.create({ topic: TOPIC, name });
    const driver = new Driver(command);
    const connect = driver.ask({ op: 'connect', endpoints });
    workers.set(name, { driver, work: driver.ask(batchWork(TOPIC, name)) });
    expectOk('connect', await vi.waitUntil(() => connect.answer, PATIENCE));
  }

  await using producer = cluster.producer({ timeout: PATIENCE.timeout });
  const messages = skewedBacklog();
  const perSend = Math.ceil(messages.length / KILLS / 2);
  const sendSome = (): Promise<unknown> => producer.send(TOPIC, messages.splice(0, perSend));
  for (let kill = 0; kill < KILLS; kill++) {
    const leader = await nodes.leaderOf(TOPIC, kill % PARTITIONS);
    // The workers have just got these messages when the leader dies.
    await sendSome();
    await nodes.kill(leader);
    await sendSome();
    nodes.launch(leader);
    await nodes.ready();
  }
  for await (const batch of cluster.reader().readBatches({ topic: TOPIC, untilEnd: true }))
    stored.push(...batch);
}, RUN_MILLISECONDS);

afterAll(() => {
  for (const { driver } of workers.values()) driver.kill();
  return nodes?.destroy();
});

it.each(DRIVERS)(
  'the %s client loses no message, and keeps the order of each group',
  { timeout: RUN_MILLISECONDS },
  async (name) => {
    const { driver, work } = workers.get(name) ?? expect.unreachable();
    await vi.waitUntil(() => isSettled(nodes.cluster, TOPIC, name), PATIENCE);
    driver.tell({ op: 'stop' });
    const answer = await vi.waitUntil(() => work.answer, PATIENCE);
    expectOk('the worker', answer);
    const batches = answer.batches ?? [];

    console.log(
      `${name}: ${batches.length} calls, ${batches.flat().length - stored.length} repeated messages`,
    );
    expect(stored).toHaveLength(BACKLOG.messages);
    expect(() => checkBatches(batches, stored)).not.toThrow();
    expect(nodes.unexpectedEnds).toEqual([]);
  },
);
