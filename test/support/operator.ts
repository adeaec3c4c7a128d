/** What an operator does with a cluster of real processes. */
import { expect } from 'vitest';
import { type NodeProcess, until } from '../../scripts/lib/node-process.mjs';
import { type CommandResult, seriatim } from './command.ts';
import type { ProcessCluster } from './process-cluster.ts';

/** Runs a command against the nodes that run. */
export function attempt(cluster: ProcessCluster, line: string): Promise<CommandResult> {
  const running = cluster.endpoints.filter((_, at) => cluster.nodes[at]?.running);
  return seriatim(running, ...line.split(' '));
}

/** Runs a command that must succeed, and returns all that it printed. */
export async function command(cluster: ProcessCluster, line: string): Promise<string> {
  const { code, stdout, stderr } = await attempt(cluster, line);
  expect(code, `${line}: ${stdout}${stderr}${cluster.unexpectedEnds}`).toBe(0);
  return stdout + stderr;
}

/** Starts a node, and waits until it is ready. */
export function startReady(cluster: ProcessCluster, node: NodeProcess): Promise<void> {
  cluster.launch(node);
  return until(`node ${node.id} is ready`, 60_000, async () => (await cluster.http(node, '/readyz')).ok);
}

/** One step of a rolling upgrade: stops a node, starts `program`, and waits for the cluster. */
export async function restartWith(cluster: ProcessCluster, id: number, program: string): Promise<void> {
  const node = cluster.node(id);
  expect(await cluster.stop(node)).toBe(true);
  node.program = program;
  await startReady(cluster, node);
  await command(cluster, 'status --wait');
}
