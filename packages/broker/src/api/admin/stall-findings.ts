import type { Finding } from '@seriatim/protocol';
import { about, count } from '@seriatim/protocol/words';
import { RECENT_STALLS_MILLISECONDS, type RecentStalls, type StallKind } from '../../contracts/stalls.ts';
import { finding } from './findings.ts';

/** The recent stalls of one kind are reported if they took this long together. */
const STALLED_MILLISECONDS = 2_000;

/** The part of a node's time, as in cluster/prometheus/alerts.yml. */
const LASTING_PART = 0.05;

const WORDS: Readonly<Record<StallKind, readonly [cause: string, advice: string]>> = {
  'no-cpu': [
    'its process was stopped or got no CPU',
    'Check the CPU limit of its container, other programs on its machine, and swapping.',
  ],
  'garbage-collection': [
    'it collected garbage',
    'Give the node a larger heap, or spread its clients and partitions over more nodes.',
  ],
  requests: [
    'it served producers and consumers',
    'Send smaller batches, or spread the load over more partitions and nodes.',
  ],
  replication: ['it replicated log entries', 'Add nodes, so that each has fewer replicas and less traffic.'],
  applying: ['it applied log entries', 'Send smaller batches, or add nodes.'],
  timers: ['it fired timers', 'Spread the due times of timers that need not fire together.'],
  sleep: [
    'it put groups to sleep, woke them or ended them',
    'Give topics with many groups more partitions, or a shorter --group-ttl.',
  ],
  images: [
    'it wrote or loaded the image of a state',
    'Give topics with many groups or timers more partitions.',
  ],
  backup: ['it served a backup', 'Take backups when the load is low.'],
  admin: ['it did administrative work', 'Ask for long lists less often, and change fewer topics at once.'],
  other: [
    'it did work of an unknown kind',
    'Check whether the node is overloaded. If it is not, take a CPU profile.',
  ],
};

/** Names the kinds of work that have held a node's event loop lately, the worst first. */
export function stallFindings(node: number, stalls: readonly RecentStalls[]): Finding[] {
  return stalls
    .filter(({ milliseconds }) => milliseconds >= STALLED_MILLISECONDS)
    .sort((a, b) => b.milliseconds - a.milliseconds)
    .map(({ kind, count: times, milliseconds, longestMilliseconds }) => {
      const [cause, advice] = WORDS[Object.hasOwn(WORDS, kind) ? (kind as StallKind) : 'other'];
      const problem = `Node ${node} stalled ${count(times, 'time')} in the last ${about(RECENT_STALLS_MILLISECONDS)} while ${cause} (${kind}).`;
      const length = `That took ${about(milliseconds)} in all, and up to ${about(longestMilliseconds)} at a time.`;
      return finding(23, `${problem} ${length}`, advice);
    });
}

/** An ordinary import can cause a stall, so only stalls that go on are a problem. */
export const isLasting = ({ milliseconds }: RecentStalls): boolean =>
  milliseconds > LASTING_PART * RECENT_STALLS_MILLISECONDS;
