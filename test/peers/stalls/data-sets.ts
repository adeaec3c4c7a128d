/** The data of three nodes, filled once. Each use gets a copy. */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type NodePorts, takenPorts } from '../../../scripts/lib/local-cluster.mjs';
import type { OwnLoads } from '../clients/own-loads.ts';
import { progress } from '../command.ts';
import { millisecondsOf, timed } from '../own/bystander.ts';
import { Deployment, type NodeMemory } from '../own/deployment.ts';
import type { Setting } from '../own/own-row.ts';

export const TOPIC = 'orders';
/** A client answers after this many groups, which keeps it within the time of a `Dialogue`. */
const GROUPS_AT_ONCE = 250_000;
/** Kept data must not change by itself: no group sleeps for its age, and no timer fires. */
const DAYS_KEPT = 365;

/** One message in each of the row's groups. */
export interface Recipe {
  readonly name: string;
  readonly topic?: Partial<Parameters<OwnLoads['create']>[0]>;
  readonly hasTimers?: boolean;
}

/** It is written last, so it also tells that the data is complete. */
interface Notes {
  /** The nodes have registered with these. */
  readonly ports: readonly NodePorts[];
  readonly emptyMemory: NodeMemory;
  readonly fillMilliseconds: number;
}

export interface DataSet extends Notes {
  /** Nodes that are not started yet, with the data as a kill has left it. */
  copy(): Promise<Deployment>;
}

/** Fills the data, unless an earlier row or run has done so. */
export async function dataSet(setting: Setting, recipe: Recipe): Promise<DataSet> {
  const { build, disk, items, keep, sandbox } = setting;
  const folder = join(keep ?? join(sandbox.directory, 'data'), `${build.folder}-${recipe.name}-${items}`);
  const [nodes, notesFile] = [join(folder, 'nodes'), join(folder, 'notes.json')];
  if (existsSync(notesFile)) progress(`Using ${folder}`);
  else {
    rmSync(nodes, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    writeFileSync(notesFile, JSON.stringify(await fill(setting, recipe, nodes)));
  }
  const notes: Notes = JSON.parse(readFileSync(notesFile, 'utf8'));
  const copy = async (): Promise<Deployment> => {
    const taken = await takenPorts(notes.ports);
    if (taken.length > 0) throw new Error(`The data in ${folder} needs the ports ${taken}, which are taken.`);
    const deployment = new Deployment(setting, notes.ports);
    cpSync(nodes, deployment.directory, { recursive: true });
    await disk.settle();
    return deployment;
  };
  return { ...notes, copy };
}

async function fill(setting: Setting, { name, topic, hasTimers }: Recipe, target: string): Promise<Notes> {
  const deployment = await Deployment.startEmpty(setting);
  const client = await deployment.client();
  await client('create', { name: TOPIC, groupTtl: `${DAYS_KEPT}d`, ...topic });
  const emptyMemory = await deployment.memory();
  const due = hasTimers ? Date.now() + DAYS_KEPT * 86_400_000 : null;
  const filling = await timed(async () => {
    for (let from = 0; from < setting.items; from += GROUPS_AT_ONCE) {
      const to = Math.min(setting.items, from + GROUPS_AT_ONCE);
      await client('fill', TOPIC, from, to, due);
      progress(`Filling: ${name}: ${to.toLocaleString('en-US')} groups`);
    }
  });
  await deployment.kill();
  cpSync(deployment.directory, target, { recursive: true });
  await deployment.destroy();
  return { ports: deployment.plan.ports, emptyMemory, fillMilliseconds: millisecondsOf(filling) };
}
