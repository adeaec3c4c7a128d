/** Says in words which sleeping groups no replica can read. Runbook 22 has the remedies. */
import type { Finding } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import type { TopicView } from '../../contracts/cluster.ts';
import { discardCommandLine, type SleepLoss } from '../../contracts/sleep-damage.ts';
import { finding } from './findings.ts';
import type { NodeReport } from './node-report.ts';

const RUNBOOK = 22;

export function* sleepFindings(
  { name, partitions }: TopicView,
  reports: readonly NodeReport[],
): Generator<Finding> {
  const all = reports.flatMap(({ sleepDamage }) => sleepDamage);
  for (const [partition, { shard }] of partitions.entries()) {
    const replicas = all.filter((one) => one.shard === shard);
    const place = `partition ${partition} of topic ${name}`;
    const damaged = largest(replicas.map((one) => one.damaged));
    if (damaged !== undefined) {
      yield finding(
        RUNBOOK,
        `No replica can read ${entriesText(damaged)} of ${place}, with ${groupsText(damaged)}. These groups can't wake, and retention frees no later file.`,
        `Restore a backup into a second cluster. Or give up these groups with their states and timers for good: ${discardCommandLine(name, partition, damaged.lastEntry)}`,
        true,
      );
    }
    const discarded = largest(replicas.map((one) => one.discarded));
    if (discarded !== undefined) {
      yield finding(
        RUNBOOK,
        `An operator has given up ${entriesText(discarded)} of ${place}, with ${groupsText(discarded)}. These groups fail until retention has removed entry ${discarded.lastEntry}. Then they begin again without a state.`,
        'Wait for the retention. If the topic has none, or that takes too long, set a shorter one.',
      );
    }
  }
}

/** Each replica knows only the damage that it has met. */
const largest = (losses: readonly SleepLoss[]): SleepLoss | undefined =>
  losses.filter(({ entries }) => entries > 0).sort((a, b) => b.entries - a.entries)[0];

const entriesText = ({ entries, lastEntry }: SleepLoss): string =>
  entries === 1 ? `entry ${lastEntry}` : `${entries.toLocaleString('en')} entries up to entry ${lastEntry}`;

const groupsText = ({ groups, timers }: SleepLoss): string =>
  `${count(groups, 'sleeping group')} and ${count(timers, 'timer')}`;
