/** The commands `backup …`, with their options. */
import { backupInterval, expectedInterval } from '../options/backup-interval.ts';
import { AT_OPTION, keepTime } from '../options/backup-time.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/backup-command.ts');
const schedule = () => import('../commands/backup-schedule.ts');
const watch = () => import('../commands/backup-watch.ts');
const JSON_OPTION = ['--json', 'print the result as JSON'] as const;

/** Adds the commands to the program. */
export function addBackupCommands({ root, leaf, run }: CommandLine): void {
  const backup = root.command('backup').description('Create, list, verify and restore backups.');
  leaf(
    backup,
    'create <location>',
    'Copy a running cluster into a directory or to s3://BUCKET/PATH. A later run adds a backup, and copies only the new data.',
  )
    .option(
      '--keep <time>',
      'keep all backups for this long, such as 30d, and remove older ones (default: 7d and thinned out, or all if the location has had a --keep)',
      keepTime,
    )
    .option(
      '--every <time>',
      'back up now and then at this interval, such as 5m, until Ctrl-C or SIGTERM; the cluster warns when these backups stop',
      backupInterval,
    )
    .option('--repair', 'in a bucket too, read all files of the last backup, and replace damaged ones')
    .action(run(schedule, 'backUp'));
  leaf(
    backup,
    'expect <location>',
    'Set how often the cluster expects a backup. An alert and `doctor` report one that is overdue. This command neither makes nor removes backups.',
  )
    .argument('<interval>', 'a time such as 1d, or `never`', expectedInterval)
    .action(run(watch, 'expectBackups'));
  backup
    .command('list <location>')
    .alias('ls')
    .description('List the backups of a location. The newest comes last.')
    .option(...JSON_OPTION)
    .action(run(commands, 'list'));
  backup
    .command('verify <location>')
    .description('Read a whole backup, and list its topics. The exit code is 1 if the backup is damaged.')
    .option(...AT_OPTION)
    .option(...JSON_OPTION)
    .action(run(commands, 'verify'));
  backup
    .command('restore <location>')
    .description(
      'Fill the data directory of a new node from a backup. Run it for each node of a new cluster, before you start the nodes.',
    )
    .option(...AT_OPTION)
    .option('--config <file>', "the node's configuration file; SERIATIM_ variables apply as for the node")
    .option('--processes <n>', 'restore all nodes that seriatim-node starts with this option')
    .option(
      '--topic <name>',
      'restore only this topic; repeat it for more topics',
      (name, earlier: string[] = []) => [...earlier, name],
    )
    .option('--hold-timers', 'let no timer fire until you run `topic alter TOPIC --hold-timers 0`')
    .option(...JSON_OPTION)
    .action(run(commands, 'restore'));
  leaf(
    backup,
    'import <location> <topic>',
    "Send a topic's messages from a backup into a new topic of a running cluster. It brings no subscriptions, states or pending timers.",
  )
    .option('--as <name>', 'the name of the new topic (default: the name in the backup)')
    .option(...AT_OPTION)
    .action(run(() => import('../commands/backup-import-command.ts'), 'importTopic'));
}
