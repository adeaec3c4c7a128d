/** Starts three nodes of each system, and its client, on free ports of this machine. */
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clientEndpoints, localNodes } from '../../scripts/lib/local-cluster.mjs';
import { until } from '../../scripts/lib/node-process.mjs';
import { freePortRange } from '../support/free-ports.ts';
import { repository } from '../support/source-files.ts';
import type { Sandbox } from './sandbox.ts';

export interface Processes {
  readonly servers: readonly ChildProcess[];
  readonly client: ChildProcess;
  /** The addresses for clients. */
  readonly endpoints: readonly string[];
}

export const REPLICAS = 3;
const NODES = [0, 1, 2];
const START_MILLISECONDS_MAX = 60_000;
const CLIENTS = join(repository, 'test/peers/clients');
/** Without the condition `seriatim-source`, so that a clone's library loads its compiled files. */
const NODE_CLIENT = [process.execPath, '--import', 'tsx', join(CLIENTS, 'client-main.ts')];
/** The heap and the collector of Kafka's own start scripts. */
const KAFKA_JVM_FLAGS = [
  '-Xms1G',
  '-Xmx1G',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
];

const local = (port: number): string => `127.0.0.1:${port}`;

/** The node's program in a clone: the bundle that users install, if that release has one. */
export function nodeProgramOf(clone: string): string {
  const program = ['dist/node_modules/@seriatim', 'packages']
    .map((folder) => join(clone, folder, 'broker/bin/seriatim-node.js'))
    .find(existsSync);
  if (program === undefined || !existsSync(join(clone, 'packages/client/dist/index.js'))) {
    throw new Error(`${clone} is not a built clone of Seriatim. In a clone, run \`npm run setup\`.`);
  }
  return program;
}

export async function startSeriatim(
  sandbox: Sandbox,
  name: string,
  clone: string,
  moreFlags: readonly string[] = [],
): Promise<Processes> {
  const program = nodeProgramOf(clone);
  // The program's first line has options for Node.
  const flags = /^#!.*/.exec(readFileSync(program, 'utf8'))?.[0].match(/--\S+/g) ?? [];
  const first = await freePortRange(9);
  const ports = NODES.map((node) => ({
    client: first + node,
    peer: first + 3 + node,
    http: first + 6 + node,
  }));
  const servers = localNodes(join(sandbox.directory, name), ports).map((node) => {
    mkdirSync(node.directory, { recursive: true });
    writeFileSync(node.configFile, JSON.stringify(node.settings));
    const command = [process.execPath, ...flags, ...moreFlags, program, '--config', node.configFile];
    return sandbox.start(`${name}-${node.id}`, 'server', command);
  });
  for (const { http } of ports) {
    const isReady = async (): Promise<boolean> => (await fetch(`http://${local(http)}/readyz`)).ok;
    await until(`the start of ${name}`, START_MILLISECONDS_MAX, isReady);
  }
  const endpoints = clientEndpoints(ports);
  const client = [...NODE_CLIENT, endpoints.join(','), clone];
  return { servers, endpoints, client: sandbox.start(`${name}-client`, 'client', client) };
}

export async function startNats(sandbox: Sandbox, program: string): Promise<Processes> {
  const first = await freePortRange(6);
  const endpoints = NODES.map((node) => local(first + node));
  const routes = NODES.map((node) => local(first + 3 + node));
  const servers = NODES.map((node) => {
    const name = `nats-${node + 1}`;
    const file = join(sandbox.directory, `${name}.conf`);
    const settings = {
      server_name: name,
      listen: endpoints[node],
      jetstream: { store_dir: join(sandbox.directory, name), sync_interval: 'always' },
      cluster: { name: 'peers', listen: routes[node], routes: routes.map((route) => `nats://${route}`) },
    };
    writeFileSync(file, JSON.stringify(settings, null, 2));
    return sandbox.start(name, 'server', [program, '--config', file]);
  });
  for (const node of NODES) {
    const log = join(sandbox.directory, `nats-${node + 1}.log`);
    const isReady = (): boolean => readFileSync(log, 'utf8').includes('Server is ready');
    await until('the start of NATS', START_MILLISECONDS_MAX, isReady);
  }
  const client = [...NODE_CLIENT, endpoints.join(',')];
  return { servers, endpoints, client: sandbox.start('nats-client', 'client', client) };
}

/** The client waits for the brokers by itself. It also sets how topics and producers sync. */
export async function startKafka(sandbox: Sandbox, java: readonly string[]): Promise<Processes> {
  const first = await freePortRange(6);
  const endpoints = NODES.map((node) => local(first + node));
  const controllers = NODES.map((node) => local(first + 3 + node));
  const clusterId = randomBytes(16).toString('base64url');
  const startNode = async (node: number): Promise<ChildProcess> => {
    const name = `kafka-${node + 1}`;
    const file = join(sandbox.directory, `${name}.properties`);
    const settings = [
      `node.id=${node + 1}`,
      'process.roles=broker,controller',
      `listeners=PLAINTEXT://${endpoints[node]},CONTROLLER://${controllers[node]}`,
      'controller.listener.names=CONTROLLER',
      `controller.quorum.voters=${controllers.map((address, index) => `${index + 1}@${address}`).join(',')}`,
      `log.dirs=${join(sandbox.directory, name)}`,
      'auto.create.topics.enable=false',
      // A fetcher syncs its partitions one after the other.
      'num.replica.fetchers=3',
      // The kernel sizes the buffers of the sockets, as it does for the other systems.
      'socket.send.buffer.bytes=-1',
      'socket.receive.buffer.bytes=-1',
      'replica.socket.receive.buffer.bytes=-1',
      // Otherwise Kafka removes a deleted topic's files a minute later, in another system's turn.
      'log.initial.task.delay.ms=0',
      'log.segment.delete.delay.ms=200',
    ];
    writeFileSync(file, settings.join('\n'));
    const format = ['kafka.tools.StorageTool', 'format', `--cluster-id=${clusterId}`, `--config=${file}`];
    await once(sandbox.start(name, 'tool', [...java, '-XX:TieredStopAtLevel=1', ...format]), 'exit');
    return sandbox.start(name, 'server', [...java, ...KAFKA_JVM_FLAGS, 'kafka.Kafka', file]);
  };
  const servers = await Promise.all(NODES.map(startNode));
  const client = [...java, '-Xmx1G', join(CLIENTS, 'KafkaClient.java'), endpoints.join(',')];
  return { servers, endpoints, client: sandbox.start('kafka-client', 'client', client) };
}
