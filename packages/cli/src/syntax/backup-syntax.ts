/** The commands `backup …`, with their options. */
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/backup-command.ts');
const JSON_OPTION = ['--json', 'print the result as JSON'] as const;

/** Adds the commands to the program. */
export function addBackupCommands({ root, leaf, run }: CommandLine): void {
  const backup = root.command('backup').description('Back a cluster up, and restore it.');
  leaf(backup, 'create <directory>', 'Copy a running cluster. A second run adds what is new.').action(
    run(commands, 'create'),
  );
  backup
    .command('verify <directory>')
    .description('Read a whole backup, and list its topics (if it is damaged: exit code 1).')
    .option(...JSON_OPTION)
    .action(run(commands, 'verify'));
  backup
    .command('restore <directory>')
    .description('Write the data of a new node. Do it for each node, before its first start.')
    .option('--config <file>', "the node's configuration; its SERIATIM_ variables count too")
    .option('--processes <n>', 'as for seriatim-node: restore all nodes of this machine')
    .option('--topic <name>', 'only this topic; repeat it', (name, earlier: string[] = []) => [
      ...earlier,
      name,
    ])
    .option('--hold-timers', 'no timer fires until `topic alter TOPIC --hold-timers 0`')
    .option(...JSON_OPTION)
    .action(run(commands, 'restore'));
}
