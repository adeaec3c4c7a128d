/** The files in cluster/proxies, in front of secured nodes whose advertised addresses are dead. */
import { type ChildProcess, spawn } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { credentials } from '@grpc/grpc-js';
import { Cluster } from '@seriatim/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../support/free-ports.ts';
import { answerTasks, openWork, type PlainWorkStream } from '../../../support/plain-worker.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { repository } from '../../../support/source-files.ts';
import { TestSecurity } from '../../../support/test-security.ts';
import { findProgram } from '../../../support/tools.ts';

/** Longer than the default limits of nginx and traefik for one request. */
const QUIET_MILLISECONDS = 65_000;
const GROUPS = 30;
const PROXIES = ['haproxy', 'nginx', 'traefik'];

let security: TestSecurity;
let nodes: ProcessCluster;
const proxies: ChildProcess[] = [];
const stops: (() => unknown)[] = [];

/** Writes the files for this test's addresses, and returns the endpoint of the running proxy. */
async function startProxy(name: string): Promise<string> {
  const [port] = await freePorts(1);
  const folder = join(repository, 'cluster/proxies');
  for (const file of readdirSync(folder).filter((one) => one.startsWith(name))) {
    const text = readFileSync(join(folder, file), 'utf8')
      .replace(/:?7100/, `127.0.0.1:${port}`)
      .replaceAll(/10\.0\.0\.(\d):7101/g, (_, id) => nodes.endpoints[id - 1] ?? '')
      .replaceAll('seriatim.example.com', 'localhost')
      .replaceAll('/etc/seriatim/proxy.', '/etc/seriatim/node-1.')
      .replaceAll('/etc/seriatim', security.directory);
    writeFileSync(security.file(file), text);
  }
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (one) => `${one}_temp_path ${one};`,
  );
  writeFileSync(
    security.file('main.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
     http { access_log off; ${folders.join(' ')} include nginx.conf; }`,
  );
  const args = {
    haproxy: ['-db', '-f', 'haproxy.cfg'],
    nginx: ['-p', security.directory, '-c', security.file('main.conf')],
    traefik: ['--configFile', 'traefik.yml'],
  }[name];
  const proxy = spawn(findProgram(name), args ?? [], { cwd: security.directory, stdio: ['ignore', 2, 2] });
  proxies.push(proxy);
  return `localhost:${port}`;
}

/** A producer, a consumer of the SDK and a worker on `Work`, which know only the proxy. */
async function startApplication(topic: string) {
  const endpoint = await startProxy(topic);
  const cluster = new Cluster({ endpoints: [endpoint], ...security.admin });
  await cluster.admin.topics.create({ name: topic, partitions: 3 });
  const handled = { sdk: new Map<string, number[]>(), work: new Map<string, number[]>() };
  const note = (seen: Map<string, number[]>, group: string, value: Buffer) =>
    seen.set(group, [...new Set([...(seen.get(group) ?? []), value[0] ?? -1])]);
  for (const name of ['sdk', 'work']) await cluster.admin.subscriptions.create({ topic, name, lease: '10s' });

  const consumer = cluster.consumer({ topic, subscription: 'sdk' });
  const running = consumer.run(({ group, value }) => void note(handled.sdk, group, value));
  const breaks: string[] = [];
  let attachments = 0;
  consumer.events.on('attached', () => attachments++).on('detached', () => attachments--);
  consumer.events.on('streamError', ({ error }) => breaks.push(error.message));
  const access = {
    ...security.admin,
    tls: credentials.createSsl(Buffer.from(security.read('authority.pem'))),
  };
  let stream: PlainWorkStream;
  let reconnect: NodeJS.Timeout | undefined;
  const work = (): void => {
    stream = openWork(endpoint, { topic, subscription: 'work', concurrency: 4 }, access);
    answerTasks(stream, ({ group, messages }) =>
      note(handled.work, group, messages[0]?.value ?? Buffer.of()),
    );
    stream.on('error', (error) => {
      breaks.push(error.message);
      reconnect = setTimeout(work, 200);
    });
  };
  work();
  stops.push(async () => {
    clearTimeout(reconnect);
    stream.removeAllListeners('error').on('error', () => {});
    stream.cancel();
    await consumer.close();
    await running;
    cluster.close();
  });

  const producer = cluster.producer();
  const groups = Array.from({ length: GROUPS }, (_, at) => `group-${at}`);
  const rounds: number[] = [];
  /** Sends 3 MB, and waits until both consumers have handled all rounds in order. */
  async function round(): Promise<void> {
    const value = Buffer.alloc(100_000, rounds.length);
    rounds.push(rounds.length);
    const receipts = await producer.send(
      topic,
      groups.map((group) => ({ group, value })),
    );
    expect(receipts.map(({ sequence }) => sequence)).toEqual(groups.map(() => rounds.length));
    const all = new Map(groups.map((group) => [group, rounds]));
    await expect.poll(() => handled, { timeout: 60_000 }).toEqual({ sdk: all, work: all });
  }
  return { round, breaks, attachments: () => attachments };
}

describe('through each proxy', () => {
  const applications: Awaited<ReturnType<typeof startApplication>>[] = [];
  beforeAll(async () => {
    security = await TestSecurity.create();
    nodes = await ProcessCluster.start({ security, advertised: await freePorts(3) });
    for (const name of PROXIES) applications.push(await startApplication(name));
  });
  afterAll(async () => {
    try {
      for (const stop of stops) await stop();
    } finally {
      for (const proxy of proxies) proxy.kill('SIGKILL');
      await nodes.destroy();
      security.destroy();
    }
  });

  it.each(PROXIES)('%s: all messages arrive in order', (name) =>
    applications[PROXIES.indexOf(name)]?.round(),
  );

  it('quiet streams stay open', async () => {
    for (const { breaks } of applications) breaks.length = 0;
    await sleep(QUIET_MILLISECONDS);
    expect(applications.map(({ breaks }) => breaks)).toEqual([[], [], []]);
  });

  it('all messages arrive while a node is frozen', async () => {
    nodes.node(2).signal('SIGSTOP');
    await Promise.all(applications.map(({ round }) => round())).finally(() =>
      nodes.node(2).signal('SIGCONT'),
    );
    await nodes.ready();
  });

  it('all messages arrive after a node is killed', async () => {
    await nodes.kill(nodes.node(1));
    await Promise.all(applications.map(({ round }) => round()));
    // traefik keeps the streams to that node open, so only the consumer's pings find the failure.
    const attachments = () => applications.map((one) => one.attachments());
    await expect.poll(attachments, { timeout: 60_000 }).toEqual([3, 3, 3]);
  });
});
