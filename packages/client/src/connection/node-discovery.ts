import { type DescribeClusterRequest, type DescribeClusterResponse, RefusalError } from '@seriatim/protocol';
import { isRetryable, UnreachableError } from '../contracts/error.ts';
import type { BrokerConnection, ClientClock } from '../contracts/ports.ts';
import type { NodeLink } from './node-link.ts';

/** Mean time between two rounds. Each pause is random, so that clients do not ask together. */
const ROUND_MILLISECONDS = 10_000;
/** The maximum number of nodes that one round asks. The next round asks the remaining nodes. */
const ATTEMPTS_MAX = 5;
const ANSWER_MILLISECONDS = 1_000;

interface DiscoveredCluster {
  readonly clock: ClientClock;
  readonly closed: boolean;
  pick(): NodeLink;
  learn(description: DescribeClusterResponse): void;
}

/**
 * Asks for the list of nodes immediately, and then every 5 to 15 s. It asks a different node each
 * time, because one node might be isolated. Returns a function that cancels the next round.
 */
export function discoverNodes(cluster: DiscoveredCluster): () => void {
  const { clock } = cluster;
  const run = async (): Promise<void> => {
    await round(cluster);
    if (!cluster.closed) cancel = clock.background?.(ROUND_MILLISECONDS * (0.5 + clock.random()), run);
  };
  let cancel = clock.background?.(0, run);
  return () => cancel?.();
}

/** Never rejects: the application's own calls report what is wrong. */
async function round(cluster: DiscoveredCluster): Promise<void> {
  const asked = new Set<NodeLink>();
  while (asked.size < ATTEMPTS_MAX && !cluster.closed) {
    let link: NodeLink | undefined;
    try {
      link = cluster.pick();
      if (asked.has(link)) return;
      asked.add(link);
      cluster.learn(await describeNodes(link.connection));
      link.succeeded();
      return;
    } catch (error) {
      if (error instanceof UnreachableError) link?.failed(error);
      else if (!(error instanceof RefusalError && isRetryable(error.code))) return;
    }
  }
}

/** Asks a node for its cluster and the cluster's nodes. */
export function describeNodes(
  connection: BrokerConnection,
  timeoutMilliseconds: number = ANSWER_MILLISECONDS,
  signal?: AbortSignal,
): Promise<DescribeClusterResponse> {
  return describe(connection, { nodesOnly: true }, timeoutMilliseconds, signal);
}

/** Like {@link describeNodes}, with the leaders of these topics; null: of all topics. */
export function describeLeaders(
  connection: BrokerConnection,
  topics: readonly string[] | null,
): Promise<DescribeClusterResponse> {
  const request = topics === null ? { nodesOnly: false } : { nodesOnly: true, leadersOf: topics };
  return describe(connection, request, ANSWER_MILLISECONDS);
}

async function describe(
  connection: BrokerConnection,
  request: DescribeClusterRequest,
  timeoutMilliseconds: number,
  signal?: AbortSignal,
): Promise<DescribeClusterResponse> {
  try {
    return await connection.call('DescribeCluster', request, timeoutMilliseconds, signal);
  } catch (error) {
    if (!(error instanceof RefusalError) || error.code !== 'INVALID_REQUEST') throw error;
    // The request is valid, so the node lacks one of its fields.
    const message = `the node is too old for this client; upgrade the nodes first (${error.message})`;
    throw new RefusalError('UNSUPPORTED', message);
  }
}
