/** Says what a command can't know, because nodes or leaders do not answer. */
import { Cluster, type ClusterAdmin } from '@seriatim/client';
import { describeNodes } from '@seriatim/client/internal';
import type { DescribeClusterResponse } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { type Call, withClient } from '../options/clients.ts';
import type { CommonOptions } from '../options/usage.ts';
import { note, type Terminal } from '../output/terminal.ts';

/** What is missing in the cluster, as one node sees it. */
export interface Outage {
  readonly deadNodes: readonly number[];
  /** The meta shard has no leader, so the node's lists of topics, routes and so on can be old. */
  readonly noLeader: boolean;
}

/**
 * Sends each call first to the node that gave the first answer. In a split network the nodes see
 * different outages, and the outage that a command names must be the one behind its figures.
 */
class OneNodeFirst extends Cluster {
  #address: string | undefined;

  override retrying<T>(
    ...[what, options, attempt, preferred]: Parameters<typeof Cluster.prototype.retrying<T>>
  ): Promise<T> {
    const remembered: typeof attempt = async (given) => {
      const answer = await attempt(given);
      this.#address ??= this.view.candidates.find((one) => this.link(one).connection === given.connection);
      return answer;
    };
    return super.retrying(what, options, remembered, preferred ?? this.#address);
  }
}

/** Runs the task of a command that only reads. Before that, it names the dead nodes on stderr. */
export function reading<T>(
  terminal: Terminal,
  options: CommonOptions,
  task: (admin: ClusterAdmin, call: Call, outage: Outage) => Promise<T>,
): Promise<T> {
  return readingCluster(terminal, options, (cluster, call, outage) => task(cluster.admin, call, outage));
}

/** Like {@link reading}, for a command that needs more of the cluster than `cluster.admin`. */
export function readingCluster<T>(
  terminal: Terminal,
  options: CommonOptions,
  task: (cluster: Cluster, call: Call, outage: Outage) => Promise<T>,
): Promise<T> {
  return withClient(OneNodeFirst)(options, async (cluster, call) => {
    const described = await cluster.retrying('DescribeCluster', call, ({ connection, timeoutMilliseconds }) =>
      describeNodes(connection, timeoutMilliseconds),
    );
    return task(cluster, call, noteOutage(terminal, described));
  });
}

/** Writes one line to stderr if nodes are dead, or if the cluster has no leader. */
export function noteOutage(terminal: Terminal, { nodes, meta }: DescribeClusterResponse): Outage {
  const deadNodes = nodes.flatMap(({ id, alive }) => (alive ? [] : id));
  const noLeader = !nodes.some(({ id, alive }) => alive && id === meta?.leader);
  const names = new Intl.ListFormat('en-GB').format(deadNodes.map(String));
  const sentences = [
    deadNodes.length === 1 && `Node ${names} does not answer.`,
    deadNodes.length > 1 && `Nodes ${names} do not answer.`,
    noLeader && 'The cluster has no leader, so lists can be old.',
  ].filter(Boolean);
  if (sentences.length > 0) note(terminal, sentences.join(' '));
  return { deadNodes, noLeader };
}

/** Says on stderr that the figures of `silent` partitions are missing. Returns `silent`. */
export function noteSilent(
  terminal: Terminal,
  silent: number,
  partitions: number,
  codes: readonly string[] = [],
): number {
  const why = codes.length === 0 ? '' : ` (${[...new Set(codes)].join(', ')})`;
  if (silent > 0)
    note(
      terminal,
      `The answer is incomplete: no leader answers for ${silent} of ${count(partitions, 'partition')}${why}.`,
    );
  return silent;
}

/** {@link noteSilent} for partitions that have an error code in place of their figures. */
export function noteRefused(terminal: Terminal, partitions: readonly { readonly code: string }[]): number {
  const codes = partitions.flatMap(({ code }) => code || []);
  return noteSilent(terminal, codes.length, partitions.length, codes);
}

/** The field `unknown` of a command's JSON. A complete and current answer does not have it. */
export function unknownField(outage: Outage, silentPartitions = 0): object {
  return outage.noLeader || silentPartitions > 0 ? { unknown: { ...outage, silentPartitions } } : {};
}

/** The text for an empty list. It is `certain` only if the list is complete and current. */
export function noneText(
  { noLeader }: Outage,
  things: string,
  certain: string,
  silentPartitions = 0,
): string {
  return noLeader || silentPartitions > 0 ? `It is unknown whether there are ${things}.` : certain;
}

/** True if no leader gave the figures of a partition or a route. */
export const isSilent = ({
  silent,
  leader,
}: {
  readonly silent: boolean;
  readonly leader: number;
}): boolean => silent || leader === 0;
