/** The commands `topic …`, with their arguments and options. */
import { asOptions, TOPIC_SETTINGS } from '@seriatim/protocol/settings';
import { addSettings } from '../options/setting-options.ts';
import { wholeNumber } from '../options/usage.ts';
import { YES } from '../output/confirmation.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/topic-command.ts');

/** Adds the commands `topic …` to the program. */
export function addTopicCommands({ root, leaf, run }: CommandLine): void {
  const topic = root.command('topic').description('Create, change, describe and delete topics.');
  const create = leaf(
    topic,
    'create <topic>',
    'Create a topic. The command waits until each partition has a leader.',
  )
    .option('--partitions <n>', 'number of partitions, 1 to 1024 (default: 8)', wholeNumber(0))
    .option(
      '--replicas <n>',
      'copies of each partition; it takes 3 to survive the loss of a node (default: 3, or fewer in a smaller cluster)',
      wholeNumber(0),
    );
  const settings = addSettings(create, TOPIC_SETTINGS);
  create.action(
    run(commands, 'createTopic', ({ topic: name, partitions, replicas }) => ({
      wanted: { name, partitions, replicas, ...asOptions(settings()) },
    })),
  );
  const alter = leaf(
    topic,
    'alter <topic>',
    'Change the settings of a topic, or add partitions. Settings that you leave out stay as they are.',
  ).option('--partitions <n>', 'new number of partitions, up to 1024; it can only grow', wholeNumber(1));
  const changes = addSettings(alter, TOPIC_SETTINGS);
  alter.option(...YES).action(
    run(commands, 'alterTopic', ({ partitions }) => ({
      changes: { ...changes(), ...(partitions && { partitions }) },
    })),
  );
  leaf(topic, 'list', 'List all topics.').action(run(commands, 'listTopics'));
  leaf(
    topic,
    'describe <topic>',
    'Show the settings and partitions of a topic. The command also says which replicas are behind, and why.',
  ).action(run(commands, 'describeTopic'));
  leaf(topic, 'delete <topic>', 'Delete a topic with all its messages and subscriptions.')
    .option(
      '--discard-emits',
      'also drop the messages that its steps have emitted, but not sent yet (default: keep sending them)',
    )
    .option(...YES)
    .action(run(commands, 'deleteTopic'));
  leaf(
    topic,
    'discard-emits <topic>',
    'Drop the unsent emits of a deleted topic. An emit is unsent until its target topic has stored it.',
  )
    .option(...YES)
    .action(run(commands, 'discardEmits'));
  leaf(
    topic,
    'discard-damaged <topic>',
    "Discard sleeping groups whose data is damaged on every replica. You can't undo this. Read runbook 22 first: " +
      '/runbooks#22 on the HTTP port of a node.',
  )
    .argument('<partition>', 'the partition that doctor names', wholeNumber(0))
    .argument('<entry>', 'the log entry that doctor names', wholeNumber(1))
    .option(...YES)
    .action(run(commands, 'discardDamaged'));
}
