/** The commands `group …`, with their arguments and options. */
import type { Command } from 'commander';
import type { Terminal } from './terminal.ts';
import { type Leaf, UsageError, WHY, wholeNumber } from './usage.ts';

const commands = () => import('./group-command.ts');

/** Adds the commands `group …` to the program. */
export function addGroupCommands(program: Command, leaf: Leaf, terminal: Terminal): void {
  const root = program
    .command('group')
    .description('Inspect and repair single message groups in a subscription.')
    // With their arguments, the commands would not leave room for what they do.
    .configureHelp({ ...program.configureHelp(), subcommandTerm: (command) => command.name() });
  leaf(
    root,
    'explain <topic> <subscription> <group>',
    'Show the state of a group, and what happens next.',
  ).action(async (topic, subscription, group, options) =>
    (await commands()).explainGroup(terminal, { topic, subscription, group }, options),
  );
  leaf(root, 'list <topic> <subscription>', 'List the groups with the most messages that wait.')
    .option('--top <n>', 'number of groups to show', wholeNumber(1, 1000), 100)
    .action(async (topic, name, options) =>
      (await import('./subscription-command.ts')).listGroups(terminal, { topic, name }, options),
    );
  leaf(root, 'parked <topic> <subscription>', 'List the groups that wait for an operator.').action(
    async (topic, subscription, options) =>
      (await commands()).parkedGroups(terminal, { topic, subscription }, options),
  );
  leaf(root, 'rewind <topic> <subscription> <group> <sequence>', 'Deliver a group again from a sequence on.')
    .option(...WHY)
    .action(async (topic, subscription, group, sequence, options) => {
      const place = { topic, subscription, group, sequence: wholeNumber(1)(sequence) };
      return (await commands()).rewindGroup(terminal, place, options);
    });
  leaf(root, 'resolve <topic> <subscription> [group]', 'Let a parked group continue.')
    .option('--retry', 'deliver the failed message again')
    .option('--all', 'retry all parked groups (needs --retry)')
    .option('--skip', 'leave the failed message out, and continue')
    .option(
      '--replace <file>',
      'deliver the content of this file in place of the failed message, in this subscription only; - is standard input',
    )
    .option('--discard', 'give up all waiting messages of the group')
    .option('--head <sequence>', 'only if the failed message has this sequence', wholeNumber(1))
    .option(...WHY)
    .action(async (topic, subscription, group, options) => {
      if ((group === undefined) !== (options.all === true))
        throw new UsageError('give either a group or --all');
      if (group === undefined)
        return (await commands()).retryAllGroups(terminal, { topic, subscription }, options);
      return (await commands()).resolveGroup(terminal, { topic, subscription, group }, options);
    });
}
