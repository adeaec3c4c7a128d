/** The commands `group …`, `repair …` and `doctor`, with their arguments and options. */
import { type Command, Option } from 'commander';
import { type Leaf, UsageError, WHY, wholeNumber } from '../options/usage.ts';
import type { Terminal } from '../output/terminal.ts';

const commands = () => import('../commands/group-command.ts');
const repairs = () => import('../commands/repair-command.ts');
const rate = (text: string): number => wholeNumber(1, 1_000)(text.replace(/\/s$/, ''));

/** Adds the commands `group …` to the program. */
export function addGroupCommands(
  program: Command,
  leaf: Leaf,
  terminal: Terminal,
  failed: (ok: boolean) => void,
): void {
  const root = program
    .command('group')
    .description('Inspect and repair message groups in a subscription.')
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
      (await import('../commands/subscription-command.ts')).listGroups(terminal, { topic, name }, options),
    );
  leaf(root, 'parked <topic> <subscription>', 'List the groups that wait for an operator.').action(
    async (topic, subscription, options) =>
      (await commands()).parkedGroups(terminal, { topic, subscription }, options),
  );
  leaf(root, 'causes <topic> <subscription>', 'Show why groups are parked.').action(
    async (topic, subscription, options) =>
      (await repairs()).listCauses(terminal, { topic, subscription }, options),
  );
  leaf(root, 'rewind <topic> <subscription> <group> <sequence>', 'Deliver a group again from a sequence on.')
    .option(...WHY)
    .action(async (topic, subscription, group, sequence, options) => {
      const place = { topic, subscription, group, sequence: wholeNumber(1)(sequence) };
      return (await commands()).rewindGroup(terminal, place, options);
    });
  leaf(root, 'resolve <topic> <subscription> [group]', 'Let parked groups continue.')
    .option('--retry', 'deliver the failed message again')
    .option('--all', 'retry all parked groups (needs --retry)')
    .option('--skip', 'leave the failed message out, and continue')
    .option(
      '--replace <file>',
      'deliver the content of this file in place of the failed message, in this subscription only; - is standard input',
    )
    .option('--discard', 'give up all waiting messages of the group')
    .addOption(new Option('--replace-with <file>', 'the same as --replace').conflicts('replace'))
    .option('--cause <id>', 'all parked groups with this cause (see `group causes`), or with any: all')
    .option('--trial <n>', 'with --cause: groups that must succeed first (default: 1)', wholeNumber(0, 100))
    .option('--rate <n/s>', 'with --cause: groups per second (default: 50/s)', rate)
    .option('--detach', "with --cause: don't wait for the end")
    .option('--head <sequence>', 'only if the failed message has this sequence', wholeNumber(1))
    .option(...WHY)
    .action(async (topic, subscription, group, options) => {
      if ([group, options.all, options.cause].filter((given) => given !== undefined).length !== 1)
        throw new UsageError('give either a group or --all or --cause');
      if (options.cause !== undefined)
        return failed(await (await repairs()).repairCause(terminal, { topic, subscription }, options));
      if ((options.trial ?? options.rate ?? options.detach) !== undefined)
        throw new UsageError('--trial, --rate and --detach need --cause');
      if (group === undefined)
        return (await commands()).retryAllGroups(terminal, { topic, subscription }, options);
      return (await commands()).resolveGroup(terminal, { topic, subscription, group }, options);
    });
}

/** Adds the commands `repair …` and `doctor` to the program. */
export function addRepairCommands(
  program: Command,
  leaf: Leaf,
  terminal: Terminal,
  failed: (ok: boolean) => void,
): void {
  const root = program.command('repair').description('Follow what `group resolve --cause` has started.');
  leaf(root, 'list', 'Show how far the repairs are.').action(async (options) =>
    (await repairs()).listRepairs(terminal, options),
  );
  for (const [name, state, description] of [
    ['pause', 'paused', 'Resolve no more groups for now.'],
    ['continue', 'running', 'Go on after a pause.'],
    ['cancel', 'cancelled', 'End a repair. Its remaining groups stay parked.'],
  ] as const) {
    leaf(root, `${name} <id>`, description)
      .option(...WHY)
      .action(async (id, options) =>
        (await repairs()).controlRepair(terminal, wholeNumber(1)(id), state, options),
      );
  }
  leaf(program, 'doctor', 'Say what is wrong and what to do (if anything: exit code 1).').action(
    async (options) => failed(await (await repairs()).doctor(terminal, options)),
  );
}
