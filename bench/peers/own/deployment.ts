import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { clientEndpoints, type NodePorts } from '../../../scripts/lib/local-cluster.mjs';
import { installProbe, memoryOf } from '../../support/probe.ts';
import { mean } from '../../support/statistics.ts';
import type { OwnLoads } from '../clients/own-loads.ts';
import { clientCommand, type NodesPlan, nodePorts, spawnNodes, untilReady } from '../clusters.ts';
import { Dialogue } from '../processes.ts';
import type { Setting } from './own-row.ts';

/** Calls a method of {@link OwnLoads} in its process. */
export type Client = <Method extends keyof OwnLoads>(
  method: Method,
  ...args: Parameters<OwnLoads[Method]>
) => Promise<Awaited<ReturnType<OwnLoads[Method]>>>;

/** The mean of the nodes, in bytes, after a garbage collection. */
export interface NodeMemory {
  /** The heap and the buffers. */
  readonly live: number;
  /** The process and its children, without the pages of files. */
  readonly own: number;
}

let probe: Promise<void> | undefined;

/** Lets {@link Deployment.memory} work for the nodes that start from now on. */
export function allowMemoryProbes(): Promise<void> {
  // The probe uses libuv's pool before a node can set its size.
  process.env['UV_THREADPOOL_SIZE'] ??= '8';
  probe ??= installProbe();
  return probe;
}

/** Three nodes of one build, and their client processes. */
export class Deployment {
  readonly plan: NodesPlan;
  /** Has a folder `node-N` for each node. */
  readonly directory: string;
  readonly #sandbox: Setting['sandbox'];
  #servers: ChildProcess[] = [];
  readonly #clients: ChildProcess[] = [];

  constructor({ sandbox, build }: Setting, ports: readonly NodePorts[]) {
    this.plan = { name: build.folder, clone: build.clone, ports };
    this.directory = join(sandbox.directory, build.folder);
    this.#sandbox = sandbox;
  }

  /** Starts nodes without data. */
  static async startEmpty(setting: Setting): Promise<Deployment> {
    const deployment = new Deployment(setting, await nodePorts());
    await deployment.start();
    return deployment;
  }

  get endpoints(): string {
    return clientEndpoints(this.plan.ports).join(',');
  }

  /** Resolves when all nodes are ready. */
  async start(): Promise<void> {
    this.#servers = spawnNodes(this.#sandbox, this.plan);
    await untilReady(this.plan);
  }

  /** Starts a client process. It connects at its first load. */
  async client(): Promise<Client> {
    const name = `${this.plan.name}-client-${this.#clients.length + 1}`;
    const command = [...clientCommand('own-main.ts'), this.endpoints, this.plan.clone];
    const dialogue = new Dialogue(name, this.#sandbox.start(name, 'client', command));
    this.#clients.push(dialogue.process);
    const client: Client = async (method, ...args) =>
      JSON.parse(await dialogue.ask(JSON.stringify([method, ...args])));
    await client('ping');
    return client;
  }

  /** Takes some seconds. It needs {@link allowMemoryProbes}. */
  async memory(): Promise<NodeMemory> {
    const nodes = await Promise.all(this.#servers.map(({ pid }) => memoryOf(pid)));
    return { live: mean(nodes.map(({ live }) => live)), own: mean(nodes.map(({ own }) => own)) };
  }

  /** Kills all processes, and keeps the data. */
  async kill(): Promise<void> {
    const processes = [...this.#clients.splice(0), ...this.#servers.splice(0)];
    await Promise.all(processes.map((child) => this.#sandbox.stop(child, 'SIGKILL')));
  }

  async destroy(): Promise<void> {
    await this.kill();
    this.#sandbox.remove(this.plan.name);
  }
}

/** The figures `live` and `own`: the bytes that each of `items` has added to a node. */
export const memoryPerItem = (before: NodeMemory, after: NodeMemory, items: number): NodeMemory => ({
  live: (after.live - before.live) / items,
  own: (after.own - before.own) / items,
});

/** The lines for {@link memoryPerItem}. */
export const memoryLines = (item: string): (readonly [string, keyof NodeMemory])[] => [
  [`${item}: heap and buffers of a node, in bytes`, 'live'],
  [`${item}: all memory of a node, in bytes`, 'own'],
];
