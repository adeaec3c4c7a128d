import { rmSync } from 'node:fs';
import type { NodeProcess } from '../../../scripts/lib/node-process.mjs';
import { ProcessCluster, type ProcessClusterOptions } from '../../support/process-cluster.ts';
import { atExit } from './at-exit.ts';
import { MemoryCgroup } from './memory-cgroup.ts';

const SCRAPE_MILLISECONDS_MAX = 10_000;

/** Real nodes, each under its own memory limit. */
export class LimitedCluster {
  readonly processes: ProcessCluster;
  readonly #cgroups: readonly MemoryCgroup[];

  private constructor(processes: ProcessCluster, limitBytes: number) {
    this.processes = processes;
    atExit(() => rmSync(processes.directory, { recursive: true, force: true }));
    this.#cgroups = processes.nodes.map((node) => {
      const cgroup = new MemoryCgroup(limitBytes);
      node.wrapper = cgroup.wrapper;
      return cgroup;
    });
  }

  /** Starts no node. */
  static async prepare(options: ProcessClusterOptions, limitBytes: number): Promise<LimitedCluster> {
    return new LimitedCluster(await ProcessCluster.prepare(options), limitBytes);
  }

  /** The anonymous memory of the node that has the most. */
  get anonymousBytes(): number {
    return Math.max(...this.#cgroups.map(({ anonymousBytes }) => anonymousBytes));
  }

  /** The ends that nobody has asked for, also those of index processes at the limit. */
  get deaths(): string[] {
    const killed = this.#cgroups.flatMap(({ kills }, at) =>
      kills > 0 ? [`the kernel killed a process of node ${at + 1} at its memory limit`] : [],
    );
    return [...killed, ...this.processes.unexpectedEnds];
  }

  /** Scrapes a node. The returned function gives the values of a metric by their labels. */
  async metrics(node: NodeProcess): Promise<(name: string) => Map<string, number>> {
    const url = `http://127.0.0.1:${this.processes.ports[node.id - 1]?.http}/metrics`;
    const page = await (await fetch(url, { signal: AbortSignal.timeout(SCRAPE_MILLISECONDS_MAX) })).text();
    return (name) => {
      const lines = page.matchAll(new RegExp(`^seriatim_${name}(?:\\{(.*)\\})? (\\S+)$`, 'gm'));
      return new Map([...lines].map(([, labels = '', value]) => [labels, Number(value)]));
    };
  }

  async destroy(): Promise<void> {
    await this.processes.killAll();
    for (const cgroup of this.#cgroups) cgroup.remove();
    await this.processes.destroy();
  }
}
