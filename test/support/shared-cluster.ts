import { Cluster, type ClusterAdmin } from '@seriatim/client';
import { afterAll, inject } from 'vitest';

declare module 'vitest' {
  interface ProvidedContext {
    sharedEndpoints: string[] | undefined;
  }
}

/** A connection to the shared nodes. */
export interface SharedCluster {
  readonly endpoints: readonly string[];
  readonly cluster: Cluster;
  readonly admin: ClusterAdmin;
}

/**
 * Connects a test file to three real nodes with default settings, which other files use at the same
 * time. So its tests need topic names of their own, and must leave the nodes running.
 */
export function sharedCluster(): SharedCluster {
  const endpoints = inject('sharedEndpoints');
  if (endpoints === undefined)
    throw new Error('Only a file in test/always or test/long can use the shared cluster.');
  const cluster = new Cluster({ endpoints });
  afterAll(() => cluster.close());
  return { endpoints, cluster, admin: cluster.admin };
}
