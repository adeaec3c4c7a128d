import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '@seriatim/client';
import { everyShardLed } from '../../../scripts/lib/cluster-status.mjs';
import {
  clientEndpoints,
  documentedPorts,
  localNodes,
  takenPorts,
} from '../../../scripts/lib/local-cluster.mjs';
import { type NodeProcess, until } from '../../../scripts/lib/node-process.mjs';
import { pack, unpack } from './archive.ts';

/** The data contains the addresses of its nodes, so these never change. */
const PORTS = documentedPorts(3, 7501);

/** The path of a file of the recordings. */
export const dataFile = (name: string): string => join(import.meta.dirname, 'data', name);

/** Writes the directories of a recording into `directory`. */
export const loadRecording = (name: string, directory: string): void =>
  unpack(readFileSync(dataFile(`${name}.br`)), directory);

/** Three nodes in a temporary directory, not started yet. */
export class ReleaseCluster {
  readonly directory: string = mkdtempSync(join(tmpdir(), 'seriatim-release-'));
  readonly endpoints: readonly string[] = clientEndpoints(PORTS);
  readonly nodes: readonly [NodeProcess, NodeProcess, NodeProcess];
  readonly cluster: Cluster = new Cluster({ endpoints: this.endpoints, quiet: true });

  /** `settings` may depend on the node's id. */
  constructor(settings: object | ((node: number) => object)) {
    const settingsOf = (node: number): object => (typeof settings === 'function' ? settings(node) : settings);
    this.nodes = localNodes(this.directory, PORTS, settingsOf) as [NodeProcess, NodeProcess, NodeProcess];
  }

  /** Starts the nodes that do not run, and waits until all replicas have caught up. */
  async start(): Promise<void> {
    const taken = await takenPorts(PORTS.filter((_, at) => !this.nodes[at]?.running));
    if (taken.length > 0) throw new Error(`another program uses port ${taken.join(', ')}`);
    for (const node of this.nodes) if (!node.running) node.start();
    const giveUp = (): string | undefined => this.nodes.find((node) => !node.running)?.logTail();
    await everyShardLed(this.cluster, this.nodes.length, { giveUp });
    await until('all replicas catching up', 60_000, async () => {
      const { partitions } = await this.cluster.admin.cluster.get();
      const ready = await Promise.all(PORTS.map(({ http }) => fetch(`http://127.0.0.1:${http}/readyz`)));
      const replicas = partitions.flatMap(({ replicaStates }) => replicaStates);
      return ready.every(({ ok }) => ok) && replicas.every(({ behind, reason }) => behind === 0 && !reason);
    });
  }

  /** What a node's readiness page says. Empty while it does not answer. */
  readiness({ id }: NodeProcess): Promise<string> {
    return fetch(`http://127.0.0.1:${PORTS[id - 1]?.http}/readyz`).then(
      (response) => response.text(),
      () => '',
    );
  }

  /** Waits until no move, deletion or other operation runs. */
  operationsEnd(): Promise<void> {
    return until('the end of all operations', 60_000, async () =>
      (await this.cluster.admin.operations.list()).every(({ endedMs }) => endedMs > 0),
    );
  }

  /** The locations at which the first node expects backups, and when each last had one. */
  async watchedBackups(): Promise<string[]> {
    const metrics = await (await fetch(`http://127.0.0.1:${PORTS[0]?.http}/metrics`)).text();
    const watched = /^seriatim_backup_(?:last_success.*|overdue_seconds\{.*\})/gm;
    return [...(metrics.match(watched) ?? [])].sort();
  }

  /** Writes the directories of the stopped nodes, and the backups, as a recording. */
  save(name: string): void {
    const without = /(^|\/)(node\.(json|log|pid)|cluster-secret|LOG(\.old)?)$/;
    writeFileSync(dataFile(`${name}.br`), pack(this.directory, without));
  }

  /** Gives a node an empty disk, and waits until it is filled again. */
  async wipe(node: NodeProcess): Promise<void> {
    await node.stop();
    node.wipe();
    await this.start();
  }

  async destroy(): Promise<void> {
    this.cluster.close();
    await Promise.all(this.nodes.map((node) => node.kill()));
    // A node's index process can write for a moment after the node has ended.
    await rm(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
