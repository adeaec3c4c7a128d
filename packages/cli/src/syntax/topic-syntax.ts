/** The commands `topic …`, with their arguments and options. */
import type { TopicChanges } from '@seriatim/client';
import { TOPIC_SETTINGS } from '@seriatim/protocol/settings';
import type { Command } from 'commander';
import { addSettings } from '../options/setting-options.ts';
import { type Leaf, wholeNumber } from '../options/usage.ts';
import { type Terminal, YES } from '../output/terminal.ts';

const commands = () => import('../commands/topic-command.ts');

/** Adds the commands `topic …` to the program. */
export function addTopicCommands(root: Command, leaf: Leaf, terminal: Terminal): void {
  const topic = root.command('topic').description('Create, list, describe and delete topics.');
  const create = leaf(topic, 'create <topic>', 'Create a topic, and wait until each partition has a leader.')
    .option('--partitions <n>', 'number of partitions, 1 to 1024 (default: 8)', wholeNumber(0))
    .option(
      '--replicas <n>',
      'copies of each partition; it takes 3 to survive the loss of a node (default: 3, or the number of nodes)',
      wholeNumber(0),
    );
  const settings = addSettings(create, TOPIC_SETTINGS, terminal);
  create.action(async (name, options) => {
    const { partitions, replicas } = options;
    const made = { name, partitions, replicas, ...(settings() as TopicChanges) };
    return (await commands()).createTopic(terminal, made, options);
  });
  const alter = leaf(
    topic,
    'alter <topic>',
    'Change settings of a topic, or add partitions. The others stay as they are.',
  ).option('--partitions <n>', 'number of partitions, not fewer than now, up to 1024', wholeNumber(1));
  const changes = addSettings(alter, TOPIC_SETTINGS, terminal);
  alter.option(...YES).action(async (name, options) => {
    const { partitions } = options;
    const changed = { ...(changes() as TopicChanges), ...(partitions && { partitions }) };
    return (await commands()).alterTopic(terminal, name, changed, options);
  });
  leaf(topic, 'list', 'List all topics.').action(async (options) =>
    (await commands()).listTopics(terminal, options),
  );
  leaf(
    topic,
    'describe <topic>',
    'Show the partitions of a topic, and which replicas are behind and why.',
  ).action(async (name, options) => (await commands()).describeTopic(terminal, name, options));
  leaf(topic, 'delete <topic>', 'Delete a topic with all its messages.')
    .option(...YES)
    .action(async (name, options) => (await commands()).deleteTopic(terminal, name, options));
}
