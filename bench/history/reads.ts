/** Measures reads of the groups that `fill` has stored. HTTP lets it choose the node. */
import { readFileSync } from 'node:fs';
import { type NodeProcess, until } from '../../scripts/lib/node-process.mjs';
import type { ProcessCluster } from '../../test/support/process-cluster.ts';
import { TOPIC } from './fill.ts';

/** Each query, and the sequences that it must give. The last one spans the whole history. */
const READS = {
  'group=quiet&last=1': [6],
  'group=new': [1, 2, 3],
  'group=quiet&after=4': [5, 6],
  'group=old': [1, 2, 3],
  'group=quiet': [1, 2, 3, 4, 5, 6],
};

/** What each query costs, by the way in which it was asked. It puts the groups to sleep. */
export async function measureReads(nodes: ProcessCluster): Promise<Record<string, Record<string, string>>> {
  const table: Record<string, Record<string, string>> = {};
  const column = async (name: string, isLeader: boolean): Promise<void> => {
    const leader = await nodes.leaderOf(TOPIC, 0);
    const asked = isLeader ? leader : nodes.node((leader.id % nodes.nodes.length) + 1);
    for (const [query, sequences] of Object.entries(READS))
      table[query] = { ...table[query], [name]: await costOf(nodes, asked, query, sequences) };
  };
  await column('after the start', true);
  await column('again', true);
  await column('through a follower', false);
  await nodes.admin.topics.alter(TOPIC, { groupTtl: '1s' });
  await until('the sleep of all groups', 120_000, async () => {
    const routes = await Promise.all(
      ['old', 'new', 'quiet'].map((group) => nodes.admin.routes.get(TOPIC, group)),
    );
    return routes.every(({ asleep }) => asleep);
  });
  await column('asleep', true);
  return table;
}

/** From files and from sockets. */
export function bytesRead({ pid }: NodeProcess): number {
  return Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);
}

async function costOf(
  nodes: ProcessCluster,
  asked: NodeProcess,
  query: string,
  expected: readonly number[],
): Promise<string> {
  const readByAll = (): number => nodes.nodes.reduce((sum, node) => sum + bytesRead(node), 0);
  const [before, start] = [readByAll(), performance.now()];
  const { body } = await nodes.http(asked, `/v1/topics/${TOPIC}/events?${query}`);
  let text = '';
  const sequences = (): number[] => [...text.matchAll(/"sequence":(\d+),/g)].map(([, one]) => Number(one));
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk).toString();
    if (sequences().at(-1) === expected.at(-1)) break;
  }
  if (sequences().join() !== expected.join()) throw new Error(`${query} gave: ${text}`);
  return `${Math.round((readByAll() - before) / 1024)} KiB, ${Math.round(performance.now() - start)} ms`;
}
