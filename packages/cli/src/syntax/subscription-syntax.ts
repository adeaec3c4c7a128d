/** The commands `subscription …`, with their arguments and options. */
import type { SubscriptionChanges } from '@seriatim/client';
import { SUBSCRIPTION_SETTINGS, type SubscriptionSetting } from '@seriatim/protocol/settings';
import { type Command, InvalidArgumentError } from 'commander';
import { PLACES, placeOf } from '../options/place.ts';
import { addSettings } from '../options/setting-options.ts';
import { type Leaf, WHY, wholeNumber } from '../options/usage.ts';
import { type Terminal, YES } from '../output/terminal.ts';

const LAG_WORDS = `
Words in the tables:
  held     a consumer works on the group
  behind   the group waits while others go on: it failed, is paused, or is slow
  delayed  a message failed, and comes again after a pause
  lost     retention removed messages before they were handled`;

const commands = () => import('../commands/subscription-command.ts');

/** Adds the commands `subscription …` to the program. */
export function addSubscriptionCommands(root: Command, leaf: Leaf, terminal: Terminal): void {
  const subscription = root
    .command('subscription')
    .description('Manage subscriptions: durable positions in a topic that consumers share.');
  addDefinitions(subscription, leaf, terminal);
  addPositions(subscription, leaf, terminal);
}

function addDefinitions(subscription: Command, leaf: Leaf, terminal: Terminal): void {
  const create = leaf(
    subscription,
    'create <topic> <name>',
    'Create a subscription, and wait until each partition has stored its start.',
  ).option('--from <place>', PLACES, placeOf, 'earliest');
  const settings = addSettings(create, SUBSCRIPTION_SETTINGS, terminal);
  create.action(async (topic, name, options) =>
    (await commands()).createSubscription(
      terminal,
      { topic, name, start: options.from, ...changesOf(settings()) },
      options,
    ),
  );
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
    .action(async (topic, name, options) =>
      (await commands()).alterSubscription(terminal, { topic, name, changes: changesOf(changes()) }, options),
    );
  leaf(subscription, 'list [topic]', 'List the subscriptions of a topic, or all.').action(
    async (topic, options) => (await commands()).listSubscriptions(terminal, topic, options),
  );
  leaf(subscription, 'describe <topic> <name>', 'Show the settings, the lag, and the groups that lag most.')
    .option('--top <n>', 'number of groups to show', wholeNumber(0, 1000), 10)
    .action(async (topic, name, options) =>
      (await commands()).describeSubscription(terminal, { topic, name }, options),
    );
  leaf(subscription, 'delete <topic> <name>', 'Delete a subscription with its progress.')
    .option(...YES)
    .action(async (topic, name, options) =>
      (await commands()).deleteSubscription(terminal, topic, name, options),
    );
  leaf(
    subscription,
    'actions <topic> <name>',
    'List who did what to a subscription and its groups, newest first.',
  )
    .option('--group <group>', 'only actions on this group', groupName)
    .option('--limit <n>', 'number of actions to show', wholeNumber(1, 1000), 100)
    .action(async (topic, name, options) =>
      (await commands()).subscriptionActions(terminal, { topic, name }, options),
    );
}

/** Gives settings the names that the client has for them: `leaseMs` is `leaseMilliseconds`. */
function changesOf(settings: Partial<Record<SubscriptionSetting, unknown>>): SubscriptionChanges {
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [name.replace(/Ms$/, 'Milliseconds'), value]),
  );
}

function addPositions(subscription: Command, leaf: Leaf, terminal: Terminal): void {
  leaf(subscription, 'lag <topic> <name>', 'Show the lag of each partition, and the groups that lag most.')
    .addHelpText('after', LAG_WORDS)
    .option('--top <n>', 'number of groups to show', wholeNumber(0, 1000), 10)
    .action(async (topic, name, options) =>
      (await commands()).subscriptionLag(terminal, { topic, name }, options),
    );
  leaf(subscription, 'consumers <topic> <name>', 'List the consumers that are attached.').action(
    async (topic, name, options) => (await commands()).listConsumers(terminal, { topic, name }, options),
  );
  leaf(
    subscription,
    'reset <topic> <name>',
    'Move a subscription to another start; it forgets all its progress.',
  )
    .requiredOption('--from <place>', PLACES, placeOf)
    .option('--dry-run', 'only show what would be delivered again or skipped', false)
    .option(...WHY)
    .action(async (topic, name, options) =>
      (await commands()).resetSubscription(terminal, { topic, name, from: options.from }, options),
    );
  for (const [command, paused, text] of [
    ['pause', true, 'Stop delivery; consumers may still settle the messages that they hold.'],
    ['resume', false, 'End a pause.'],
  ] as const) {
    leaf(subscription, `${command} <topic> <name>`, text)
      .option('--group <group>', 'only this group', groupName)
      .option(...WHY)
      .action(async (topic, name, options) =>
        (await commands()).pauseSubscription(terminal, { topic, name, paused }, options),
      );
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
