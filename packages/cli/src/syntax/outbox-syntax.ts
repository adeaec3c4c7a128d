/** The command `outbox forget`. */
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/outbox-command.ts');

/** Adds the command to the program. */
export function addOutboxCommands({ root, leaf, run }: CommandLine): void {
  const outbox = root.command('outbox').description('End the watch on a PostgreSQL outbox.');
  leaf(
    outbox,
    'forget <id>',
    'End the finding and the alert of a PostgreSQL outbox that you have retired. Both show its id. This changes nothing in the database.',
  ).action(run(commands, 'forgetOutbox'));
}
