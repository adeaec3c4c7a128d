import type { ChildProcess } from 'node:child_process';
import { basename, join } from 'node:path';
import { clientEndpoints, type NodePorts } from '../../../scripts/lib/local-cluster.mjs';
import { installProbe, memoryOf, profiled } from '../../support/probe.ts';
import { mean } from '../../support/statistics.ts';
import type { OwnLoads } from '../clients/own-loads.ts';
import type { RateLoads } from '../clients/rate-loads.ts';
import { clientCommand, type NodesPlan, nodePorts, pageOf, spawnNodes, untilReady } from '../clusters.ts';
import { type Remote, remoteOf } from '../remote.ts';
import type { Setting } from './own-row.ts';

export type Client = Remote<OwnLoads>;

/** The mean of the nodes, in bytes, after a garbage collection. */
export interface NodeMemory {
  /** The heap and the buffers. */
  readonly live: number;
  /** The process and its children, without the pages of files. */
  readonly own: number;
}

let probe: Promise<void> | undefined;

/** Lets a deployment take the memory and the profiles of processes that start from now on. */
export function allowProbes(): Promise<void> {
  // The probe uses libuv's pool before a node can set its size.
  process.env['UV_THREADPOOL_SIZE'] ??= '8';
  probe ??= installProbe();
  return probe;
}

/** The nodes of one build, and their client processes. */
export class Deployment {
  readonly plan: NodesPlan;
  /** Has a folder `node-N` for each node. */
  readonly directory: string;
  readonly #sandbox: Setting['sandbox'];
  #servers: ChildProcess[] = [];
  readonly #clients = new Map<string, ChildProcess>();
  readonly #profiles: string | undefined;

  constructor(
    { sandbox, build, profile }: Setting,
    ports: readonly NodePorts[],
    plan: Partial<NodesPlan> = {},
  ) {
    this.plan = { name: build.folder, clone: build.clone, ports, ...plan };
    this.directory = join(sandbox.directory, this.plan.name);
    this.#profiles = profile;
    this.#sandbox = sandbox;
  }

  /** Starts nodes without data. */
  static async startEmpty(setting: Setting, nodes?: number): Promise<Deployment> {
    const deployment = new Deployment(setting, await nodePorts(nodes));
    await deployment.start();
    return deployment;
  }

  get endpoints(): string {
    return clientEndpoints(this.plan.ports).join(',');
  }

  get nodePids(): number[] {
    return this.#servers.flatMap(({ pid }) => pid ?? []);
  }

  /** Resolves when all nodes are ready. */
  async start(): Promise<void> {
    this.#servers = spawnNodes(this.#sandbox, this.plan);
    await untilReady(this.plan);
  }

  /** Starts a client process. It connects at its first load. */
  client(): Promise<Client> {
    return this.remote('clients/own-main.ts');
  }

  rateClient(): Promise<Remote<RateLoads>> {
    return this.remote('clients/rate-main.ts');
  }

  /** Starts a program of `bench/peers`, with the endpoints and the clone as its first arguments. */
  remote<Loads>(file: string, ...args: readonly number[]): Promise<Remote<Loads>> {
    const name = `${this.plan.name}-${basename(file, '-main.ts')}-${this.#clients.size + 1}`;
    const command = [...clientCommand(file), this.endpoints, this.plan.clone, ...args.map(String)];
    const child = this.#sandbox.start(name, 'client', command);
    this.#clients.set(name, child);
    return remoteOf(name, child);
  }

  /** The page of metrics of each node. */
  metrics(): Promise<string[]> {
    const metricsOf = async (node: NodePorts): Promise<string> => {
      const page = await pageOf(node, '/metrics');
      if (page === undefined) throw new Error(`a node of ${this.plan.name} gives no metrics`);
      return page;
    };
    return Promise.all(this.plan.ports.map(metricsOf));
  }

  /** Runs `work`. With `--profile`, it writes the profiles of all processes into `folder`. */
  profiled<T>(folder: string, work: () => Promise<T>): Promise<T> {
    if (this.#profiles === undefined) return work();
    const nodes = this.nodePids.map((pid, at) => [`${this.plan.name}-node-${at + 1}`, pid]);
    const clients = [...this.#clients].map(([name, { pid }]) => [name, pid]);
    return profiled(join(this.#profiles, folder), Object.fromEntries([...nodes, ...clients]), work);
  }

  /** Takes some seconds. It needs {@link allowProbes}. */
  async memory(): Promise<NodeMemory> {
    const nodes = await Promise.all(this.#servers.map(({ pid }) => memoryOf(pid)));
    return { live: mean(nodes.map(({ live }) => live)), own: mean(nodes.map(({ own }) => own)) };
  }

  /** Kills all processes, and keeps the data. */
  async kill(): Promise<void> {
    const processes = [...this.#clients.values(), ...this.#servers.splice(0)];
    this.#clients.clear();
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
