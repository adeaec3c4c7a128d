/** The index of sleeping groups on the disk of a real node. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '@seriatim/testkit';
import type { NodeProcess } from '../../../scripts/lib/node-process.mjs';
import type { ProcessCluster } from '../../support/process-cluster.ts';
import { NodeFiles } from './damages.ts';

const FOLDER = 'group-index';

/** Damages one file in the index of a killed node. Returns 1, or 0 if there is no such file. */
export async function damageIndex(nodes: ProcessCluster, node: NodeProcess, random: Random): Promise<number> {
  if (!(await hasClosedIndex(node))) return 0;
  const files = new NodeFiles(node.directory, join(nodes.directory, `older-${node.id}`), ['level']);
  return (await files.damageStopped(() => random.next(), 1, FOLDER)).length;
}

/** Deletes the whole index of a killed node. Returns 1, or 0 if there is none. */
export async function deleteIndex(node: NodeProcess): Promise<number> {
  if (!(await hasClosedIndex(node))) return 0;
  rmSync(join(node.directory, FOLDER), { recursive: true });
  return 1;
}

/** How often the nodes threw their index away, by the reason without its numbers. */
export function discardsOf({ nodes }: ProcessCluster): Record<string, number> {
  const discards: Record<string, number> = {};
  const logs = nodes.map(({ logFile }) => readFileSync(logFile, 'utf8')).join('\n');
  for (const line of logs.match(/.*index of sleeping groups is built again.*/g) ?? []) {
    const reason = String(JSON.parse(line).reason).replace(/\/\S+|\d+/g, 'N');
    discards[reason] = (discards[reason] ?? 0) + 1;
  }
  return discards;
}

async function hasClosedIndex(node: NodeProcess): Promise<boolean> {
  const index = join(node.directory, FOLDER);
  if (!existsSync(index)) return false;
  // The process with LevelDB ends a moment after its node.
  do await sleep(100);
  while (spawnSync('ps', ['-A', '-ww', '-o', 'args']).stdout?.includes(index));
  return true;
}
