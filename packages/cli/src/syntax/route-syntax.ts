/** The commands `route …`, with their arguments and options. */
import { wholeNumber } from '../options/usage.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/route-command.ts');

/** Adds the commands `route …` to the program. */
export function addRouteCommands({ root, leaf, run }: CommandLine): void {
  const route = root
    .command('route')
    .description('Show which partition a message group is in, and balance the load of partitions.');
  leaf(route, 'get <topic> <group>', 'Show the route of a group.').action(run(commands, 'getRoute'));
  leaf(route, 'list <topic>', 'List the routes of a topic.')
    .option('--partition <n>', 'only routes to this partition', wholeNumber(0))
    .option('--prefix <text>', 'only groups that begin with this text')
    .option('--awake', 'leave out sleeping groups; quicker if there are millions')
    .action(run(commands, 'listRoutes'));
  leaf(route, 'move <topic> [group]', 'Move a group, or some groups of a partition, to another partition.')
    .requiredOption('--to <n>', 'the partition that the groups move to', wholeNumber(0))
    .option('--from <n>', 'without a group: the partition that gives groups away', wholeNumber(0))
    .option('--count <n>', 'with --from: how many groups move; pinned ones stay', wholeNumber(1))
    .action(run(commands, 'moveGroups'));
  leaf(route, 'pin <topic> <group>', 'Keep a group in a partition, also when the load is balanced.')
    .option('--to <n>', 'move it to this partition first; default: where it is', wholeNumber(0))
    .action(run(commands, 'pinGroup'));
  leaf(route, 'unpin <topic> <group>', 'Let a group move again.').action(
    run(commands, 'pinGroup', () => ({ to: null })),
  );
  leaf(route, 'stats <topic>', 'Show what each partition receives, and the groups that send most.')
    .option('--top <n>', 'how many groups to show', wholeNumber(0, 1_000), 10)
    .action(run(commands, 'showTraffic'));
  leaf(route, 'rebalance <topic>', 'Move groups, so that the partitions get about the same load.')
    .option('--dry-run', 'only show the moves', false)
    .action(run(commands, 'rebalance'));
}
