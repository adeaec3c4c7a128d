/** The commands `subscription …`, with their arguments and options. */
import type { SubscriptionChanges } from '@seriatim/client';
import { SUBSCRIPTION_SETTINGS, type SubscriptionSetting } from '@seriatim/protocol/settings';
import { type Command, InvalidArgumentError } from 'commander';
import { PLACES, placeOf } from '../options/place.ts';
import { addSettings, stateOption } from '../options/setting-options.ts';
import { WHY, wholeNumber } from '../options/usage.ts';
import { YES } from '../output/terminal.ts';
import type { CommandLine } from './command-line.ts';

const LAG_WORDS = `
Words in the tables:
  held     a consumer works on the group
  behind   the group waits while others go on: it failed, is paused, or is slow
  delayed  a message failed, and comes again after a pause
  lost     retention removed messages before they were handled`;

const commands = () => import('../commands/subscription-command.ts');

/** Adds the commands `subscription …` to the program. */
export function addSubscriptionCommands(line: CommandLine): void {
  const subscription = line.root
    .command('subscription')
    .description('Manage subscriptions: durable positions in a topic that consumers share.');
  addDefinitions(line, subscription);
  addPositions(line, subscription);
}

function addDefinitions({ leaf, run, terminal }: CommandLine, subscription: Command): void {
  const create = leaf(
    subscription,
    'create <topic> <name>',
    'Create a subscription, and wait until each partition has stored its start.',
  ).option('--from <place>', PLACES, placeOf, 'earliest');
  create.option('--steps', 'handlers keep state and emit messages in one commit with the acknowledgement');
  const settings = addSettings(create, SUBSCRIPTION_SETTINGS, terminal);
  create.action(run(commands, 'createSubscription', () => ({ settings: changesOf(settings()) })));
  const alter = leaf(
    subscription,
    'alter <topic> <name>',
    'Change settings of a subscription. The others stay as they are, and consumers go on.',
  );
  const changes = addSettings(alter, SUBSCRIPTION_SETTINGS, terminal);
  alter
    .option('--no-retain-unread', 'let retention remove messages that are not settled')
    .option(...YES)
    .option(...WHY)
    .action(run(commands, 'alterSubscription', () => ({ changes: changesOf(changes()) })));
  leaf(subscription, 'list [topic]', 'List the subscriptions of a topic, or all.').action(
    run(commands, 'listSubscriptions'),
  );
  leaf(subscription, 'describe <topic> <name>', 'Show the settings, the lag, and the groups that lag most.')
    .option('--top <n>', 'number of groups to show', wholeNumber(0, 1000), 10)
    .action(run(commands, 'describeSubscription'));
  leaf(subscription, 'delete <topic> <name>', 'Delete a subscription with its progress.')
    .option(...YES)
    .action(run(commands, 'deleteSubscription'));
  leaf(
    subscription,
    'actions <topic> <name>',
    'List who did what to a subscription and its groups, newest first.',
  )
    .option('--group <group>', 'only actions on this group', groupName)
    .option('--limit <n>', 'number of actions to show', wholeNumber(1, 1000), 100)
    .action(run(commands, 'subscriptionActions'));
}

/** Gives settings the names that the client has for them: `leaseMs` is `leaseMilliseconds`. */
function changesOf(settings: Partial<Record<SubscriptionSetting, unknown>>): SubscriptionChanges {
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [name.replace(/Ms$/, 'Milliseconds'), value]),
  );
}

function addPositions({ leaf, run }: CommandLine, subscription: Command): void {
  leaf(subscription, 'lag <topic> <name>', 'Show the lag of each partition, and the groups that lag most.')
    .addHelpText('after', LAG_WORDS)
    .option('--top <n>', 'number of groups to show', wholeNumber(0, 1000), 10)
    .action(run(commands, 'subscriptionLag'));
  leaf(subscription, 'consumers <topic> <name>', 'List the consumers that are attached.').action(
    run(commands, 'listConsumers'),
  );
  leaf(
    subscription,
    'reset <topic> <name>',
    'Move a subscription to another start; it forgets all its progress.',
  )
    .requiredOption('--from <place>', PLACES, placeOf)
    .addOption(stateOption())
    .option('--dry-run', 'only show what would be delivered again or skipped', false)
    .option(...WHY)
    .action(run(commands, 'resetSubscription'));
  for (const [command, paused, text] of [
    ['pause', true, 'Stop delivery; consumers may still settle the messages that they hold.'],
    ['resume', false, 'End a pause.'],
  ] as const) {
    leaf(subscription, `${command} <topic> <name>`, text)
      .option('--group <group>', 'only this group', groupName)
      .option(...WHY)
      .action(run(commands, 'pauseSubscription', () => ({ paused })));
  }
}

/**
 * Refuses an empty group name, for example from a shell variable that is not set. It would
 * otherwise mean all groups.
 */
export function groupName(text: string): string {
  if (text !== '') return text;
  throw new InvalidArgumentError('the group is empty; leave --group out to mean all.');
}
