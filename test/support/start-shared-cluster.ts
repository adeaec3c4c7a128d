/** Vitest runs this once for all files that use shared-cluster.ts. */
import type { TestProject } from 'vitest/node';
import { ProcessCluster } from './process-cluster.ts';

export async function setup(project: TestProject): Promise<() => Promise<void>> {
  const nodes = await ProcessCluster.start();
  project.provide('sharedEndpoints', nodes.endpoints);
  return async () => {
    await nodes.destroy();
    if (nodes.unexpectedEnds.length === 0) return;
    // Vitest only prints an error of a teardown.
    process.exitCode = 1;
    throw new Error(nodes.unexpectedEnds.join('\n'));
  };
}
