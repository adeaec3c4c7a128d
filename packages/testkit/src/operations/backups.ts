/** Backups of a simulated cluster. They use real files, so virtual time stops while they do. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  type BackupSource,
  createBackup,
  loadConfig,
  type OpenPartition,
  openBackup,
  readPartition,
  restoreBackup,
  verifyBackup,
} from '@seriatim/broker/internal';
import type { NodeId } from '@seriatim/multiraft';
import { peerAddressOf } from '../nodes/node-addresses.ts';
import { readMessages } from '../nodes/stored-messages.ts';
import type { SimulatedDisk } from '../simulation/simulated-disk.ts';
import { Clients } from './clients.ts';
import { CALLS, DEAD_LETTERS, isRemoved, nameOf, ORDERS, type Stored, USERS } from './ledger.ts';
import type { Scene } from './scene.ts';

const NODE = 1 as NodeId;
const BLOCK = Buffer.alloc(64 * 1024);

interface Backup {
  readonly path: string;
  /** When the newest backup began and ended, and the messages and timers that it must have. */
  newest?: {
    readonly from: number;
    readonly at: number;
    readonly messages: readonly Stored[];
    readonly timers: readonly string[];
  };
}

const backups = new WeakMap<Scene, Backup>();

/** Brings the scene's backup up to date, and verifies it. */
export async function backUp(scene: Scene): Promise<void> {
  const { scheduler, faults } = scene.world;
  const backup = backups.get(scene) ?? { path: mkdtempSync(join(tmpdir(), 'seriatim-simulation-')) };
  backups.set(scene, backup);
  const stored = [ORDERS, DEAD_LETTERS].flatMap((topic) => scene.ledger.all(topic));
  const timers = scene.timers.owed();
  const from = scene.now;
  let thaw = scheduler.freeze();
  const source: BackupSource = (name, request) => {
    thaw();
    return scene.clients.cluster
      .retrying(name, {}, ({ connection, timeoutMilliseconds }) =>
        connection.call(name, request, timeoutMilliseconds),
      )
      .finally(() => {
        thaw = scheduler.freeze();
      });
  };
  try {
    await createBackup(source, join(backup.path, 'backup'));
    backup.newest = {
      from,
      at: scene.now,
      messages: stored.filter((message) => !isRemoved(message)),
      timers: scene.timers.owed().filter((value) => timers.includes(value)),
    };
    for (const { name, problems, messages } of (await verifyBackup(join(backup.path, 'backup'))).topics) {
      const needed = backup.newest.messages.filter(({ topic }) => topic === name).length;
      if (problems.length > 0 || messages < needed)
        faults.push(`backup: it has ${messages} of ${needed} messages of ${name}; ${problems}`);
    }
  } finally {
    thaw();
  }
}

/**
 * Replaces the cluster with one node that is restored from the newest backup, and checks its
 * messages. The ledger goes back to the backup, and follows the new node. The scene gets new
 * clients, and has no consumer. Returns the time of the backup, or nothing if there is none.
 */
export async function restore(scene: Scene): Promise<number | undefined> {
  const { world } = scene;
  const { path, newest } = backups.get(scene) ?? {};
  if (path === undefined || newest === undefined) return undefined;
  const { messages, timers } = newest;
  world.note('> restore');
  scene.stopSupervising();
  for (const { process } of [scene.clients, ...scene.consumers.splice(0)]) process.kill();
  for (const node of [...world.processes.keys(), NODE]) world.erase(node);
  await rollBack(scene, path, newest.at);
  await restoreDisk(scene, path);
  // The node keeps expired messages until they are compared.
  world.start(NODE, [NODE], ['--retention-check-milliseconds=600000']);
  await scene.until('restore', async () => {
    const node = world.nodes.get(NODE);
    if (node?.meta.ready !== true) return 'the node is not ready';
    for (const message of messages) {
      const shard = node.state.topic(message.topic)?.partitions[message.partition]?.shard;
      const replica: OpenPartition | undefined = shard && node.partitions.get(shard);
      const [read] = replica === undefined ? [] : await readMessages(replica, message.offset);
      if (read?.value !== message.value || read.sequence !== message.sequence)
        return `${nameOf(message)} is lost`;
    }
    const values: unknown[] = [];
    for (const replica of node.partitions.all() as Iterable<OpenPartition>) {
      if ([USERS, CALLS].some((name) => replica.topic === node.state.topic(name)?.id)) continue;
      for (let at = replica.state.lowWatermark; timers.length > 0 && at < replica.highWatermark; at++)
        values.push((await readMessages(replica, at))[0]?.value);
    }
    return timers.find((value) => !values.includes(value) && !scene.timers.isTimeLost)?.concat(' is lost');
  });
  world.kill(NODE);
  scene.start(NODE, [NODE]);
  scene.clients = new Clients(world, scene.random.fork('restored'));
  return newest.at;
}

async function rollBack({ ledger, world }: Scene, path: string, backedUpAt: number): Promise<void> {
  const thaw = world.scheduler.freeze();
  const { directory, manifest } = await openBackup(join(path, 'backup'));
  const states = new Map<number, OpenPartition['state']>();
  for (const { shard } of manifest.partitions)
    states.set(shard, (await readPartition(directory, manifest, shard)).state);
  ledger.rollBack(states);
  for (const retention of ledger.retentions)
    if (retention.from <= backedUpAt && backedUpAt <= retention.until)
      retention.until = Number.POSITIVE_INFINITY;
  // These checks rest on calls and deliveries that the restore has undone.
  ledger.onStored = ledger.onFired = ledger.onRemoved = () => {};
  thaw();
}

/** Restores the backup in `path`/backup onto the empty disk of node 1. */
export async function restoreDisk({ world }: Pick<Scene, 'world'>, path: string): Promise<void> {
  const thaw = world.scheduler.freeze();
  const flags = [
    `--node-id=${NODE}`,
    `--data-directory=${path}/data`,
    `--peers=${NODE}=${peerAddressOf(NODE)}`,
  ];
  await restoreBackup(join(path, 'backup'), loadConfig({ arguments: flags, environment: {} }), []).finally(
    thaw,
  );
  copyFiles(path, 'data', world.disk(NODE));
}

/** When the newest backup began. It has all that was committed before. */
export const backupStartOf = (scene: Scene): number => backups.get(scene)?.newest?.from ?? 0;

export function removeBackup(scene: Scene): void {
  const backup = backups.get(scene);
  if (backup !== undefined) rmSync(backup.path, { recursive: true, force: true });
}

function copyFiles(root: string, path: string, disk: SimulatedDisk): void {
  if (statSync(join(root, path)).isDirectory()) {
    disk.makeDirectory(path);
    for (const name of readdirSync(join(root, path)).sort())
      if (name !== 'lock') copyFiles(root, `${path}/${name}`, disk);
    return;
  }
  const bytes = readFileSync(join(root, path));
  const file = disk.createFile(path);
  file.extend(bytes.length);
  // A journal file is mostly zeros, which need no memory on a simulated disk.
  for (let at = 0; at < bytes.length; at += BLOCK.length) {
    const block = bytes.subarray(at, at + BLOCK.length);
    if (!block.equals(BLOCK)) file.write(at, block);
  }
  file.sync();
  disk.syncNames(dirname(path));
}
