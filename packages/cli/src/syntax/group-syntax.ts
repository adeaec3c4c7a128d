/** The commands `group …`, `repair …` and `doctor`, with their arguments and options. */
import { Option } from 'commander';
import { stateOption } from '../options/setting-options.ts';
import { UsageError, WHY, wholeNumber } from '../options/usage.ts';
import { YES } from '../output/terminal.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/group-command.ts');
const subscriptions = () => import('../commands/subscription-command.ts');
const waiting = () => import('../commands/waiting-command.ts');
const states = () => import('../commands/states-command.ts');
const deletion = () => import('../commands/delete-group-command.ts');
const repairs = () => import('../commands/repair-command.ts');
const rate = (text: string): number => wholeNumber(1, 1_000)(text.replace(/\/s$/, ''));

/** Adds the commands `group …` to the program. */
export function addGroupCommands({ root, leaf, run }: CommandLine): void {
  const parent = root
    .command('group')
    .description('Inspect and repair message groups in a subscription.')
    // With their arguments, the commands would not leave space for what they do.
    .configureHelp({ ...root.configureHelp(), subcommandTerm: (command) => command.name() });
  leaf(
    parent,
    'explain <topic> <subscription> <group>',
    'Show the state of a group, and what happens next.',
  ).action(run(commands, 'explainGroup'));
  leaf(parent, 'list <topic> <subscription>', 'List the groups with the most messages that wait.')
    .option('--top <n>', 'number of groups to show', wholeNumber(1, 1000), 100)
    .action(run(subscriptions, 'listGroups', ({ subscription }) => ({ name: subscription })));
  leaf(parent, 'waiting <topic> <subscription>', 'List parked, paused, postponed, blocked groups.')
    .addOption(
      new Option('--kind <kind>', 'only groups of this kind').choices([
        'parked',
        'paused',
        'postponed',
        'blocked',
      ]),
    )
    .option('--prefix <text>', 'only groups that begin with this text')
    .action(run(waiting, 'waitingGroups'));
  leaf(parent, 'parked <topic> <subscription>', 'List the groups that wait for an operator.')
    .option('--cause <id>', 'only groups with this cause (see `group causes`)')
    .option('--prefix <text>', 'only groups that begin with this text')
    .action(run(commands, 'parkedGroups'));
  leaf(parent, 'causes <topic> <subscription>', 'Show why groups are parked.').action(
    run(repairs, 'listCauses'),
  );
  leaf(
    parent,
    'rewind <topic> <subscription> <group> <sequence>',
    'Deliver a group again from a sequence on.',
  )
    .addOption(stateOption())
    .option(...WHY)
    .action(run(commands, 'rewindGroup', ({ sequence }) => ({ sequence: wholeNumber(1)(sequence) })));
  leaf(parent, 'state <topic> <subscription> <group>', 'Print the state that steps keep for a group.').action(
    run(commands, 'showState'),
  );
  leaf(parent, 'states <topic> <subscription>', 'Print the states of all groups as NDJSON.')
    .option('--prefix <text>', 'only groups that begin with this text')
    .action(run(states, 'listStates'));
  leaf(parent, 'set-state <topic> <subscription> <group>', 'Correct the state of a group.')
    .option('--file <file>', 'the new state; - is standard input')
    .option('--clear', 'remove the state')
    .option('--encoding <name>', 'the file is text in this encoding, such as windows-1252')
    .addOption(new Option('--raw', "pass the file's bytes as they are").conflicts('encoding'))
    .option('--head <sequence>', 'only if the group is at this message', wholeNumber(1))
    .option(...WHY)
    .action(run(commands, 'setState'));
  leaf(parent, 'discard-sends <topic> <subscription> <group>', "Give up a group's stuck emits and timers.")
    .option(...WHY)
    .action(run(waiting, 'discardSends'));
  leaf(parent, 'delete <topic> <group>', "Delete a group's messages, states and timers.")
    .option('--if-exists', 'succeed also if the topic has no such group')
    .option(...WHY)
    .option(...YES)
    .action(run(deletion, 'deleteGroup'));
  leaf(parent, 'resolve <topic> <subscription> [group]', 'Let waiting groups continue.')
    .option('--retry', 'deliver the failed message again')
    .option('--all', 'retry all parked groups (needs --retry)')
    .option('--skip', 'leave the failed message out, and continue')
    .option(
      '--replace <file>',
      'deliver the content of this file in place of the failed message, in this subscription only; - is standard input',
    )
    .option('--discard', 'give up all waiting messages of the group')
    .addOption(new Option('--replace-with <file>', 'the same as --replace').conflicts('replace'))
    .option('--encoding <name>', 'with --replace: the file is text in this encoding, such as windows-1252')
    .addOption(
      new Option('--raw', "with --replace: pass the file's bytes as they are, even none").conflicts(
        'encoding',
      ),
    )
    .option('--cause <id>', 'all parked groups with this cause (see `group causes`), or with any: all')
    .option('--trial <n>', 'with --cause: groups that must succeed first (default: 1)', wholeNumber(0, 100))
    .option('--rate <n/s>', 'with --cause: groups per second (default: 50/s)', rate)
    .option('--detach', "with --cause: don't wait for the end")
    .option('--head <sequence>', 'only if the group is at this message', wholeNumber(1))
    .option('--any-waiting', "with the group '' and --head: also if it is postponed or blocked")
    .option(...WHY)
    .action(function (_topic, _subscription, group, options) {
      if ([group, options.all, options.cause].filter((given) => given !== undefined).length !== 1)
        throw new UsageError('give either a group or --all or --cause');
      if (options.anyWaiting && group === undefined) throw new UsageError('--any-waiting needs a group');
      if (options.cause !== undefined) return run(repairs, 'repairCause').call(this);
      if ((options.trial ?? options.rate ?? options.detach) !== undefined)
        throw new UsageError('--trial, --rate and --detach need --cause');
      return run(commands, group === undefined ? 'retryAllGroups' : 'resolveGroup').call(this);
    });
}

/** Adds the commands `repair …` and `doctor` to the program. */
export function addRepairCommands({ root, leaf, run }: CommandLine): void {
  const parent = root.command('repair').description('Follow what `group resolve --cause` has started.');
  leaf(parent, 'list', 'Show how far the repairs are.').action(run(repairs, 'listRepairs'));
  for (const [name, state, description] of [
    ['pause', 'paused', 'Resolve no more groups for now.'],
    ['continue', 'running', 'Go on after a pause.'],
    ['cancel', 'cancelled', 'End a repair. Its remaining groups stay parked.'],
  ] as const) {
    leaf(parent, `${name} <id>`, description)
      .option(...WHY)
      .action(run(repairs, 'controlRepair', ({ id }) => ({ id: wholeNumber(1)(id), state })));
  }
  leaf(root, 'doctor', 'Say what is wrong and what to do (exit code 1, except for stalls).').action(
    run(repairs, 'doctor'),
  );
}
