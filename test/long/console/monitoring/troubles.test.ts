/**
 * G16 on real nodes: each trouble fires its alert, and shows in `doctor` and on the console's first
 * screen. If SCREENSHOTS names a folder, the test saves pictures of that screen there.
 */
import { join } from 'node:path';
import type { Consumer } from '@seriatim/client';
import type { Finding } from '@seriatim/protocol';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { pause, until } from '../../../../scripts/lib/node-process.mjs';
import { openBrowser } from '../../../support/browser.ts';
import { seriatim } from '../../../support/command.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { Scrapes } from './scrapes.ts';
import { TROUBLES, type Trouble } from './troubles.ts';

const settings = { retentionCheckMilliseconds: 500 };
/** With these options, a node stores messages that are 15 minutes old at its next start. */
const IN_THE_PAST = '--import=data:text/javascript,Date.now=(now=>()=>now()-900000)(Date.now)';

let browser: Browser;
let troubled: ProcessCluster;
let troubledScrapes: Scrapes;
const workers: Consumer[] = [];

// Handlers count as stuck after a real minute. The test of the healthy cluster runs meanwhile.
beforeAll(async () => {
  vi.stubEnv('NODE_OPTIONS', IN_THE_PAST);
  troubled = await ProcessCluster.start({ nodes: 1, settings }).finally(() => vi.unstubAllEnvs());
  troubledScrapes = new Scrapes(troubled);
  const { subscriptions, topics } = troubled.admin;
  await topics.create({ name: 'full', partitions: 1, groupsMax: 1 });
  await send(troubled, 'full', 'a');
  // Without the pause, this group would sleep and free its place.
  await subscriptions.create({ topic: 'full', name: 'awake' });
  await subscriptions.pause('full', 'awake', { group: 'a' });
  await Promise.all(TROUBLES.map((trouble) => create(troubled, trouble)));
  await troubledScrapes.take(15);
  await Promise.all(TROUBLES.map(cause));
  await troubled.stop(troubled.node(1));
  await troubled.startAll();
  for (const { topic, settings, work } of TROUBLES) void work?.(worker(troubled, topic, settings?.steps));
  browser = await openBrowser();
});

afterAll(async () => {
  for (const one of workers) one.abort();
  await browser?.close();
  await troubled?.destroy();
});

test('load, a rolling restart and old losses fire nothing, but a dead node and new losses do', async () => {
  const nodes = await ProcessCluster.start({ settings });
  onTestFinished(() => nodes.destroy());
  await create(nodes, { topic: 'busy', topicSettings: { partitions: 6 }, settings: { backoff: '10ms' } });
  const scrapes = new Scrapes(nodes);
  const producer = nodes.cluster.producer();
  const [failed, handled] = [new Set<number>(), new Set<number>()];
  const consumer = worker(nodes, 'busy');
  onTestFinished(() => consumer.abort());
  void consumer.run(({ value }) => {
    const number = Number(String(value));
    if (number % 50 !== 0 || failed.has(number)) return void handled.add(number);
    failed.add(number);
    throw new Error('a passing fault');
  });
  let sent = 0;
  const work = async (minutes: number): Promise<void> => {
    for (let left = minutes; left > 0; left--) {
      const messages = Array.from({ length: 300 }, () => ({ group: `g${sent % 97}`, value: `${sent++}` }));
      await producer.send('busy', messages);
      await scrapes.take();
      await expect.poll(() => handled.size).toBe(sent);
    }
  };
  const lose = async (total: number): Promise<void> => {
    await send(nodes, 'lost', 'abc');
    const lost = async () => (await nodes.admin.subscriptions.get('lost', 's')).partitions[0]?.lost;
    await expect.poll(lost, { interval: 250 }).toBe(total);
  };

  await work(15);
  await expect.poll(() => seriatim(nodes.endpoints, 'doctor')).toMatchObject({ code: 0 });
  expect((await firstScreen(nodes, 'healthy')).join()).not.toContain('Subscription');
  await create(nodes, { topic: 'lost', topicSettings: { retention: '2s' }, settings: { expireAfter: '2s' } });
  await lose(3);
  await work(5);
  for (const node of nodes.nodes) {
    await nodes.stop(node);
    await work(2);
    await nodes.startAll();
    await expect.poll(async () => (await nodes.http(node, '/readyz')).status).toBe(200);
    // Virtual minutes pass in milliseconds, so a link that is about to connect would count as cut.
    for (const peer of nodes.nodes) {
      const page = async () => (await nodes.http(peer, '/metrics')).text();
      await expect.poll(page).not.toMatch(/^seriatim_peer_(?:up\S* 0|detour\S* [1-9])$/m);
    }
    await work(4);
  }
  await work(10);
  expect(await scrapes.alerts()).toEqual([]);

  await lose(6);
  const leader = await nodes.leaderOf('lost', 0);
  await nodes.kill(leader);
  await nodes.leaderOf('lost', 0);
  await work(6);
  expect((await scrapes.alerts()).map(({ name }) => name)).toEqual(
    expect.arrayContaining(['MessagesLost', 'NodeDown']),
  );
  const both = new RegExp(`Node ${leader.id} \\S+ does not answer.*has lost 6 messages`, 's');
  expect((await seriatim(nodes.endpoints, 'doctor')).stdout).toMatch(both);
  expect((await firstScreen(nodes, 'dead-node')).join()).toMatch(both);
});

describe('a trouble shows in its alerts, in doctor and on the first screen', () => {
  let alerts: Awaited<ReturnType<Scrapes['alerts']>>;
  let doctor: readonly Finding[];
  let screen: readonly string[];

  beforeAll(async () => {
    await until('the handlers count as stuck, and the retention is over', 120_000, async () => {
      await pause(1_000);
      const page = await (await troubled.http(troubled.node(1), '/metrics')).text();
      const stuck = page.match(/^seriatim_subscription_stuck_groups\{topic="hanging.* [2-6]$/gm);
      return stuck?.length === 2 && /^seriatim_retention_overdue\{topic="beyond.* 1$/m.test(page);
    });
    await troubledScrapes.take(30);
    alerts = await troubledScrapes.alerts();
    const { findings, notes } = JSON.parse((await seriatim(troubled.endpoints, 'doctor', '--json')).stdout);
    doctor = [...findings, ...notes];
    screen = await firstScreen(troubled, 'troubles');
  });

  test.each(TROUBLES)('$topic', ({ topic, problems, alerts: expected }) => {
    expect(alerts.filter((one) => one.topic === topic).map(({ name }) => name)).toEqual(expected);
    const all = expect.arrayContaining(problems.map((problem) => expect.stringMatching(problem)));
    expect(doctor.filter((one) => one.topic === topic).map(({ problem }) => problem)).toEqual(all);
    expect(screen.filter((text) => new RegExp(`of (topic )?${topic} `).test(text))).toEqual(all);
  });
});

async function create(
  { admin }: ProcessCluster,
  { topic, topicSettings, settings }: Pick<Trouble, 'topic' | 'topicSettings' | 'settings'>,
): Promise<void> {
  await admin.topics.create({ name: topic, partitions: 1, ...topicSettings });
  await admin.subscriptions.create({ topic, name: 's', ...settings });
}

async function cause({ topic, groups, hasParkedGroup, prepare }: Trouble): Promise<void> {
  if (hasParkedGroup) {
    await send(troubled, topic, 'p');
    const consumer = worker(troubled, topic);
    for await (const message of consumer) {
      await message.reject('no such customer');
      break;
    }
    await consumer.close();
  }
  await send(troubled, topic, groups);
  await prepare?.(troubled.cluster, topic);
}

async function send({ cluster }: ProcessCluster, topic: string, groups: string): Promise<void> {
  const producer = cluster.producer();
  await Promise.all([...groups].map((group) => producer.send(topic, { group, value: '' })));
  await producer.close();
}

function worker({ cluster }: ProcessCluster, topic: string, steps = false): Consumer {
  const consumer = cluster.consumer({ topic, subscription: 's', name: 'worker', steps });
  for (const name of ['connected', 'failed', 'parked'] as const) consumer.events.on(name, () => {});
  workers.push(consumer);
  return consumer;
}

/** The texts of the banner, findings and notes that the console shows when it opens. */
async function firstScreen(nodes: ProcessCluster, name: string): Promise<string[]> {
  const page = await browser.newPage({ viewport: { width: 1_140, height: 860 } });
  await page.goto(`http://127.0.0.1:${nodes.ports[nodes.nodes.findIndex(({ running }) => running)]?.http}/`);
  await page.locator('h1.verdict').waitFor();
  const folder = process.env['SCREENSHOTS'];
  if (folder !== undefined) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
  // The screen folds the fourth and later problems of a kind.
  for (const fold of await page.locator('.findings summary').all()) await fold.click();
  const texts = await page.locator('.banner, .finding:visible').allInnerTexts();
  await page.close();
  return texts;
}
