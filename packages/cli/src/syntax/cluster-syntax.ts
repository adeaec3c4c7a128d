/** The commands `cluster …`, `node …`, `operation …`, `status`, `topics` and `dev`. */
import type { Command, OptionValues } from 'commander';
import { wholeNumber } from '../options/usage.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/node-command.ts');
const nodeId = wholeNumber(1, 999);
const PEER = ['--peer <host:port>', 'where other nodes reach the new node'] as const;
const WAIT = ['--wait', 'wait until all replicas have moved; Ctrl-C ends only the waiting'] as const;

/** Adds the commands to the program. */
export function addClusterCommands(line: CommandLine): void {
  const { root, leaf, run } = line;
  const operation = root.command('operation').description('Show work on several partitions or nodes.');
  leaf(operation, 'list', 'Show what runs, how far it is, and what it waits for.').action(
    run(() => import('../commands/operation-command.ts'), 'listOperations'),
  );
  const cluster = root.command('cluster').description('Show, upgrade and recover the cluster.');
  addNodeCommands(line, cluster);
  for (const parent of [cluster, root]) {
    leaf(parent, 'status', 'Show the nodes, and whether the cluster is healthy (if not: exit code 1).')
      .option('--wait', 'wait up to --timeout until it is healthy; --json sets the exit code only with this')
      .action(run(() => import('../commands/cluster-command.ts'), 'clusterStatus'));
  }
  leaf(root, 'topics', 'List all topics.').action(
    run(() => import('../commands/topic-command.ts'), 'listTopics'),
  );
  root
    .command('dev')
    .description(
      'Run a cluster of one node, to develop on this machine. Ctrl-C ends it and deletes its data.',
    )
    .option(
      '--port <port>',
      'port for clients; the ports for nodes and for HTTP are 100 and 200 higher (default: 7101)',
      wholeNumber(1, 65_335),
    )
    .option('--data <directory>', 'keep the data in this directory')
    .option(
      '--test-clock',
      'for tests: let clients advance the clock, use a free port, print the address, end when stdin closes',
    )
    .action(run(() => import('../commands/dev-command.ts'), 'runDevelopmentNode'));
}

function addNodeCommands({ root, leaf, run }: CommandLine, cluster: Command): void {
  const change = (of: (given: OptionValues) => object) =>
    run(commands, 'changeNodes', (given) => ({ change: of(given) }));
  const node = root.command('node').description('Add, drain, replace and remove nodes.');
  leaf(node, 'list', 'Show the nodes with their roles, versions and moves.')
    .option(...WAIT)
    .action(run(commands, 'listNodes'));
  leaf(node, 'add', 'Let a new node join. Replicas move to it once it runs.')
    .argument('<id>', 'its setting nodeId', nodeId)
    .requiredOption(...PEER)
    .option(...WAIT)
    .action(change(({ id }) => ({ add: id })));
  leaf(node, 'drain', 'Move all replicas off a node. It stays in the cluster.')
    .argument('<id>', 'the node', nodeId)
    .option('--cancel', 'make the node active again')
    .option(...WAIT)
    .action(change(({ id, cancel }) => (cancel ? { keep: id } : { drain: id })));
  leaf(node, 'remove', 'Drain a node, then remove it. It may be down.')
    .argument('<id>', 'the node', nodeId)
    .option(...WAIT)
    .action(change(({ id }) => ({ remove: id })));
  leaf(node, 'replace', 'Add a new node and remove an old one, which may be down.')
    .argument('<old>', 'id of the old node', nodeId)
    .argument('<new>', 'id of the new node', nodeId)
    .requiredOption(...PEER)
    .option(...WAIT)
    .action(change((given) => ({ add: given['new'], remove: given['old'] })));
  leaf(cluster, 'upgrade', 'Show how far an upgrade is.')
    .option('--finish', 'use the new formats; after this, no node can be downgraded')
    .action(run(commands, 'upgradeCluster'));
  leaf(cluster, 'recover', 'Continue after a majority is lost for ever. THIS CAN LOSE MESSAGES.')
    .option('--lost <id,…>', 'nodes that will never return with their data', (text) =>
      text.split(',').map((id) => nodeId(id)),
    )
    .option('--accept-data-loss', 'recover; without this, only show what would happen')
    .addHelpText(
      'after',
      '\nRead runbook 16 first: /runbooks#16 on the HTTP port of a node, or\ndocs/operating/runbooks.md in the repository of Seriatim.',
    )
    .action(run(commands, 'recoverCluster'));
}
