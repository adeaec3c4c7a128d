/** The commands `backup …`, with their options. */
import { AT_OPTION } from '../options/backup-time.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/backup-command.ts');
const JSON_OPTION = ['--json', 'print the result as JSON'] as const;

/** Adds the commands to the program. */
export function addBackupCommands({ root, leaf, run }: CommandLine): void {
  const backup = root.command('backup').description('Create, verify and restore backups.');
  leaf(
    backup,
    'create <directory>',
    'Copy a running cluster into a directory. A later run updates the backup: it adds new data, and removes data that the cluster has deleted.',
  ).action(run(commands, 'create'));
  backup
    .command('verify <directory>')
    .description('Read a whole backup, and list its topics. The exit code is 1 if the backup is damaged.')
    .option(...JSON_OPTION)
    .action(run(commands, 'verify'));
  backup
    .command('restore <directory>')
    .description(
      'Fill the data directory of a new node from a backup. Run it for each node of a new cluster, before you start the nodes.',
    )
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
