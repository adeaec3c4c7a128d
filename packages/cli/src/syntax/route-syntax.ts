/** The commands `route …`, with their arguments and options. */
import { wholeNumber } from '../options/usage.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/route-command.ts');

/** Adds the commands `route …` to the program. */
export function addRouteCommands({ root, leaf, run }: CommandLine): void {
  const route = root.command('route').description('See and change which partition a message group is in.');
  leaf(route, 'get <topic> <group>', 'Show the partition of a group, and its number of messages.').action(
    run(commands, 'getRoute'),
  );
  leaf(
    route,
    'list <topic>',
    'List the groups of a topic, with their partitions. The list includes sleeping groups, and does not wake them.',
  )
    .option('--partition <n>', 'only groups in this partition', wholeNumber(0))
    .option('--prefix <text>', 'only groups that begin with this text')
    .option('--awake', 'leave out sleeping groups; quicker if there are millions')
    .action(run(commands, 'listRoutes'));
  leaf(
    route,
    'move <topic> [group]',
    'Move groups to another partition. Name one group, or give --from and --count. The messages of each group stay in order.',
  )
    .requiredOption('--to <n>', 'the partition that the groups move to', wholeNumber(0))
    .option('--from <n>', 'the partition that the groups leave', wholeNumber(0))
    .option('--count <n>', 'with --from: how many groups move; pinned ones stay', wholeNumber(1))
    .action(run(commands, 'moveGroups'));
  leaf(route, 'pin <topic> <group>', 'Keep a group in one partition. Rebalancing does not move it.')
    .option('--to <n>', 'move it to this partition first (default: it stays where it is)', wholeNumber(0))
    .action(run(commands, 'pinGroup'));
  leaf(route, 'unpin <topic> <group>', 'Let a pinned group move again.').action(
    run(commands, 'pinGroup', () => ({ to: null })),
  );
  leaf(
    route,
    'stats <topic>',
    'Show the load of each partition, and the busiest groups. A new partition or leader needs 30 s to measure its load.',
  )
    .option('--top <n>', 'number of groups to show', wholeNumber(0, 1_000), 10)
    .action(run(commands, 'showTraffic'));
  leaf(route, 'rebalance <topic>', 'Move groups, so that the partitions get about the same load.')
    .option('--dry-run', 'only show the moves', false)
    .action(run(commands, 'rebalance'));
}
