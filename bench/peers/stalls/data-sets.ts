/** The data of three nodes, filled once. Each use gets a copy. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type NodePorts, takenPorts } from '../../../scripts/lib/local-cluster.mjs';
import type { OwnLoads } from '../clients/own-loads.ts';
import { progress } from '../command.ts';
import { millisecondsOf, timed } from '../own/bystander.ts';
import { type Client, Deployment, type NodeMemory } from '../own/deployment.ts';
import type { Setting } from '../own/own-row.ts';
import { poll } from '../processes.ts';

export const TOPIC = 'orders';
/** A client answers after this many groups, which keeps it within the time of a `Dialogue`. */
const GROUPS_AT_ONCE = 250_000;
/** A topic with a lower limit can be full before its groups may sleep. It then refuses new ones. */
const LARGE_GROUPS_MAX = 500_000;
/** Above this part of `groupsMax`, the nodes put groups to sleep. */
const NEARLY_FULL = 0.9;
const PLACES_PAUSE_MILLISECONDS = 50;
/** Kept data must not change by itself: no group sleeps for its age, and no timer fires. */
const DAYS_KEPT = 365;

/** One message in each of the row's groups. */
export interface Recipe {
  readonly name: string;
  readonly topic?: (items: number) => Partial<Parameters<OwnLoads['create']>[0]>;
  readonly hasTimers?: boolean;
}

/** It is written last, so it also tells that the data is complete. */
interface Notes {
  /** The nodes have registered with these. */
  readonly ports: readonly NodePorts[];
  readonly emptyMemory: NodeMemory;
  readonly fillMilliseconds: number;
  /** Of the clone that filled the data. Missing if git does not know it. */
  readonly commit?: string | undefined;
}

export interface DataSet extends Notes {
  /** False if another commit may have filled the data. The notes then have that one's figures. */
  readonly isOfBuild: boolean;
  /** Nodes that are not started yet, with the data as a kill has left it. */
  copy(): Promise<Deployment>;
}

/** Fills the data, unless an earlier row or run has done so. */
export async function dataSet(setting: Setting, recipe: Recipe): Promise<DataSet> {
  const { build, disk, items, keep, sandbox } = setting;
  const folder = join(keep ?? join(sandbox.directory, 'data'), `${build.folder}-${recipe.name}-${items}`);
  const [nodes, notesFile] = [join(folder, 'nodes'), join(folder, 'notes.json')];
  const isKept = existsSync(notesFile);
  if (isKept) progress(`Using ${folder}`);
  else {
    rmSync(nodes, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    writeFileSync(notesFile, JSON.stringify(await fill(setting, recipe, nodes)));
  }
  const notes: Notes = JSON.parse(readFileSync(notesFile, 'utf8'));
  const isOfBuild = !isKept || (notes.commit !== undefined && notes.commit === commitOf(build.clone));
  if (!isOfBuild) {
    const commit = notes.commit ?? 'unknown';
    progress(`Warning: another commit (${commit}) filled that data, and measured its empty nodes.`);
  }
  const copy = async (): Promise<Deployment> => {
    const taken = await takenPorts(notes.ports);
    if (taken.length > 0) throw new Error(`The data in ${folder} needs the ports ${taken}, which are taken.`);
    const deployment = new Deployment(setting, notes.ports);
    cpSync(nodes, deployment.directory, { recursive: true });
    await disk.settle();
    return deployment;
  };
  return { ...notes, isOfBuild, copy };
}

async function fill(setting: Setting, { name, topic, hasTimers }: Recipe, target: string): Promise<Notes> {
  const commit = commitOf(setting.build.clone);
  const deployment = await Deployment.startEmpty(setting);
  const client = await deployment.client();
  const settings = topic?.(setting.items);
  await client('create', { name: TOPIC, groupTtl: `${DAYS_KEPT}d`, ...settings });
  const emptyMemory = await deployment.memory();
  const due = hasTimers ? Date.now() + DAYS_KEPT * 86_400_000 : null;
  const filling = await timed(async () => {
    for (let from = 0; from < setting.items; ) {
      const end = Math.min(setting.items, from + GROUPS_AT_ONCE);
      while (from < end) {
        const to = Math.min(end, from + (await freePlaces(client, from, settings?.groupsMax)));
        await client('fill', TOPIC, from, to, due);
        from = to;
      }
      progress(`Filling: ${name}: ${end.toLocaleString('en-US')} groups`);
    }
  });
  // In a full topic, the first send after a restart would wait for other groups to sleep.
  const routesMax = NEARLY_FULL * (settings?.groupsMax ?? Number.POSITIVE_INFINITY);
  const isSettled = async (): Promise<boolean> => (await client('count', TOPIC)).routes <= routesMax;
  await poll('Waiting for groups to sleep', PLACES_PAUSE_MILLISECONDS, isSettled);
  await deployment.kill();
  move(deployment.directory, target);
  await deployment.destroy();
  return { ports: deployment.plan.ports, emptyMemory, fillMilliseconds: millisecondsOf(filling), commit };
}

/** Waits until the topic can take new groups, and tells how many. It has `stored` groups. */
async function freePlaces(client: Client, stored: number, groupsMax = LARGE_GROUPS_MAX): Promise<number> {
  if (groupsMax >= LARGE_GROUPS_MAX) return Number.POSITIVE_INFINITY;
  let free = 0;
  await poll('Waiting for groups to sleep', PLACES_PAUSE_MILLISECONDS, async () => {
    const { routes, sleeping } = await client('count', TOPIC);
    free = groupsMax - Math.max(routes, stored - sleeping);
    return free > 0;
  });
  return free;
}

/** Copies the folder if the target is on another file system. */
function move(folder: string, target: string): void {
  try {
    renameSync(folder, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error;
    cpSync(folder, target, { recursive: true });
  }
}

function commitOf(clone: string): string | undefined {
  const { status, stdout } = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: clone, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : undefined;
}
