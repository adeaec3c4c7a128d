/** The commands `group …`, `repair …` and `doctor`, with their arguments and options. */
import { Option } from 'commander';
import { stateOption } from '../options/setting-options.ts';
import { UsageError, WHY, wholeNumber } from '../options/usage.ts';
import { YES } from '../output/confirmation.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/group-command.ts');
const subscriptions = () => import('../commands/subscription-command.ts');
const waiting = () => import('../commands/waiting-command.ts');
const cancel = () => import('../commands/cancel-command.ts');
const states = () => import('../commands/states-command.ts');
const deletion = () => import('../commands/delete-group-command.ts');
const repairs = () => import('../commands/repair-command.ts');
const HEAD = [
  '--head <sequence>',
  "act only if this is the group's next message; `group explain` shows its sequence",
  wholeNumber(1),
] as const;
const WITH_RETRYING = ['--with-retrying', 'include the retrying groups (the default)'] as const;
const rate = (text: string): number => wholeNumber(1, 1_000)(text.replace(/\/s$/, ''));

/** Adds the commands `group …` to the program. */
export function addGroupCommands({ root, leaf, run }: CommandLine): void {
  const parent = root.command('group').description('See why message groups wait, and let them continue.');
  leaf(
    parent,
    'explain <topic> <subscription> <group>',
    'Show what a group is doing, why it waits, and what happens next.',
  ).action(run(commands, 'explainGroup'));
  leaf(parent, 'list <topic> <subscription>', 'List the groups with the most waiting messages.')
    .option('--top <n>', 'number of groups to show', wholeNumber(1, 1000), 100)
    .action(run(subscriptions, 'listGroups', ({ subscription }) => ({ name: subscription })));
  leaf(
    parent,
    'waiting <topic> <subscription>',
    'List the parked, paused, postponed, blocked and retrying groups.',
  )
    .addOption(
      new Option('--kind <kind>', 'only groups of this kind').choices([
        'parked',
        'paused',
        'postponed',
        'blocked',
        'retrying',
      ]),
    )
    .option('--cause <id>', 'only parked or retrying groups with this cause (see `group causes`)')
    .option('--prefix <text>', 'only groups that begin with this text')
    .option(...WITH_RETRYING)
    .action(run(waiting, 'waitingGroups'));
  leaf(
    parent,
    'parked <topic> <subscription>',
    'List the parked groups. A group is parked when its message was rejected or has failed too often. It waits until you run `group resolve`.',
  )
    .option('--cause <id>', 'only groups with this cause (see `group causes`)')
    .option('--prefix <text>', 'only groups that begin with this text')
    .action(run(commands, 'parkedGroups'));
  leaf(
    parent,
    'causes <topic> <subscription>',
    'List the errors of the parked and the retrying groups. Each cause has an id.',
  )
    .option(...WITH_RETRYING)
    .action(run(repairs, 'listCauses'));
  leaf(
    parent,
    'rewind <topic> <subscription> <group> <sequence>',
    'Deliver the messages of a group again. Delivery begins with the message that has this sequence number.',
  )
    .addOption(stateOption())
    .option(...WHY)
    .option(...YES)
    .action(run(commands, 'rewindGroup', ({ sequence }) => ({ sequence: wholeNumber(1)(sequence) })));
  leaf(
    parent,
    'cancel <topic> <subscription> <group>',
    "Cancel a group's messages in one subscription, and tell the handler that runs to stop. Later messages follow.",
  )
    .option('--up-to <sequence>', 'the last message to cancel', wholeNumber(1))
    .addOption(new Option('--all', 'cancel all messages that the group has now').conflicts('upTo'))
    .option(WHY[0], 'your reason; `audit` shows it')
    .option(...YES)
    .action(run(cancel, 'cancelMessages'));
  leaf(parent, 'state <topic> <subscription> <group>', 'Print the state that steps keep for a group.').action(
    run(commands, 'showState'),
  );
  leaf(parent, 'states <topic> <subscription>', 'Print the states of all groups, one line of JSON for each.')
    .option('--prefix <text>', 'only groups that begin with this text')
    .action(run(states, 'listStates'));
  leaf(
    parent,
    'set-state <topic> <subscription> <group>',
    'Replace or remove the state that steps keep for a group.',
  )
    .option('--file <file>', 'the file with the new state; - is standard input')
    .option('--clear', 'remove the state')
    .option('--encoding <name>', 'the file is text in this encoding, such as windows-1252')
    .addOption(new Option('--raw', "pass the file's bytes as they are").conflicts('encoding'))
    .option(...HEAD)
    .option(...WHY)
    .option(...YES)
    .action(run(commands, 'setState'));
  leaf(
    parent,
    'discard-sends <topic> <subscription> <group>',
    'Drop the emits and timer changes that block a group. Their targets never get them, and the group continues.',
  )
    .option(...WHY)
    .option(...YES)
    .action(run(waiting, 'discardSends'));
  leaf(
    parent,
    'delete <topic> <group>',
    "Delete a group's messages, states and timers. This affects all subscriptions of the topic.",
  )
    .option('--if-exists', 'succeed also if the topic has no such group')
    .option(...WHY)
    .option(...YES)
    .action(run(deletion, 'deleteGroup'));
  leaf(
    parent,
    'resolve <topic> <subscription> [group]',
    'Let a parked, retrying or waiting group continue. Name a group, or give --all or --cause. Then choose one of --retry, --skip, --replace and --discard.',
  )
    .option('--retry', 'deliver the failed message again now, and forget its failures')
    .option('--skip', 'leave the failed message out, and continue')
    .option(
      '--replace <file>',
      'deliver the content of this file in place of the failed message, in this subscription only; - is standard input',
    )
    .option('--discard', 'leave out all waiting messages of the group')
    .addOption(new Option('--replace-with <file>', 'the same as --replace').conflicts('replace'))
    .option('--encoding <name>', 'with --replace: the file is text in this encoding, such as windows-1252')
    .addOption(
      new Option('--raw', "with --replace: pass the file's bytes as they are, even none").conflicts(
        'encoding',
      ),
    )
    .option(...HEAD)
    .option(
      '--any-waiting',
      "for messages without a group (give '' and --head): also act if they are postponed, blocked or retrying",
    )
    .option(...WHY)
    .option(...YES)
    .optionsGroup('For many groups:')
    .option('--all', 'with --retry: retry all parked groups')
    .option(
      '--cause <id>',
      'start a repair of the parked groups with this cause (see `group causes`); `all` means every cause',
    )
    .option('--retrying', 'with --all or --cause: take the retrying groups in place of the parked ones')
    .option(
      '--trial <n>',
      'with --cause: how many groups must succeed before the others follow (default: 1)',
      wholeNumber(0, 100),
    )
    .option('--rate <n/s>', 'with --cause: groups per second (default: 50/s)', rate)
    .option('--detach', "with --cause: don't wait until the repair ends")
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
  const parent = root
    .command('repair')
    .description('Watch and control repairs of many groups. `group resolve --cause` starts a repair.');
  leaf(parent, 'list', 'List running and recent repairs, with their progress.').action(
    run(repairs, 'listRepairs'),
  );
  for (const [name, state, description] of [
    ['pause', 'paused', 'Pause a repair.'],
    ['continue', 'running', 'Continue a paused repair.'],
    ['cancel', 'cancelled', 'End a repair. Its remaining groups stay as they are.'],
  ] as const) {
    leaf(parent, `${name} <id>`, description)
      .option(...WHY)
      .action(run(repairs, 'controlRepair', ({ id }) => ({ id: wholeNumber(1)(id), state })));
  }
  leaf(
    root,
    'doctor',
    'Find problems in the cluster, and say how to fix them. The exit code is 1 if there is a problem, or if your rights let it check no topic. What has no alert, such as a short stall of a node, is only a note.',
  )
    .option('--strict', 'also exit with 1 if there is a note')
    .action(run(repairs, 'doctor'));
}
