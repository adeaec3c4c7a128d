/** The commands `cluster …`, `node …`, `operation …`, `status`, `topics` and `dev`. */
import type { Command, OptionValues } from 'commander';
import { wholeNumber } from '../options/usage.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/node-command.ts');
const nodeId = wholeNumber(1, 999);
const PEER = ['--peer <host:port>', 'the address at which the other nodes reach the new node'] as const;
const WAIT = ['--wait', 'wait until all replicas have moved; Ctrl-C ends only the waiting'] as const;
const RECOVER = `Recover a cluster that has lost most of its nodes. THIS CAN LOSE MESSAGES.

Read runbook 16 first: /runbooks#16 on the HTTP port of a node, or docs/operating/runbooks.md in the \
repository of Seriatim.`;

/** Adds the commands to the program. */
export function addClusterCommands(line: CommandLine): void {
  const { root, leaf, run } = line;
  const operation = root
    .command('operation')
    .description('Show the progress of changes, such as moves of groups.');
  leaf(
    operation,
    'list',
    'List running and recent operations, with their progress and what they wait for.',
  ).action(run(() => import('../commands/operation-command.ts'), 'listOperations'));
  const cluster = root.command('cluster').description('Show, upgrade and recover the cluster.');
  for (const parent of [cluster, root]) {
    leaf(
      parent,
      'status',
      'Show the nodes and topics, and whether they are healthy. The exit code is 1 if the cluster is not healthy. With --json and without --wait, it is also 1 if `doctor` finds a problem.',
    )
      .option('--wait', 'wait until the cluster is healthy, at most for --timeout')
      .action(run(() => import('../commands/cluster-command.ts'), 'clusterStatus'));
  }
  addNodeCommands(line, cluster);
  leaf(root, 'topics', 'List all topics (short for `topic list`).').action(
    run(() => import('../commands/topic-command.ts'), 'listTopics'),
  );
  root
    .command('dev')
    .description(
      'Run a cluster of one node, with its web console. Ctrl-C ends it, and deletes its data unless you give --data.',
    )
    .option(
      '--port <port>',
      'port for clients; the ports for nodes and for HTTP are 100 and 200 higher (default: 7101)',
      wholeNumber(1, 65_335),
    )
    .option('--data <directory>', 'keep the data in this directory')
    .option(
      '--test-clock',
      'for tests: let clients advance the clock; the node prints its address, uses a free port unless you give --port, and ends when stdin closes',
    )
    .action(run(() => import('../commands/dev-command.ts'), 'runDevelopmentNode'));
}

function addNodeCommands({ root, leaf, run }: CommandLine, cluster: Command): void {
  const change = (of: (given: OptionValues) => object) =>
    run(commands, 'changeNodes', (given) => ({ change: of(given) }));
  const node = root.command('node').description('List, add, drain, replace and remove nodes.');
  leaf(node, 'list', 'List the nodes with their roles, versions and moving replicas.')
    .option(...WAIT)
    .action(run(commands, 'listNodes'));
  leaf(node, 'add', 'Add a node to the cluster. Replicas move to it as soon as it runs.')
    .argument('<id>', 'the setting nodeId of the new node', nodeId)
    .requiredOption(...PEER)
    .option(...WAIT)
    .action(change(({ id }) => ({ add: id })));
  leaf(node, 'drain', 'Move all replicas off a node. The node stays in the cluster.')
    .argument('<id>', 'id of the node', nodeId)
    .option('--cancel', 'end the drain, so that the node takes replicas again')
    .option(...WAIT)
    .action(change(({ id, cancel }) => (cancel ? { keep: id } : { drain: id })));
  leaf(node, 'remove', 'Move all replicas off a node, and remove it. This also works if the node is down.')
    .argument('<id>', 'id of the node', nodeId)
    .option(...WAIT)
    .action(change(({ id }) => ({ remove: id })));
  leaf(node, 'replace', 'Add a new node, and remove an old one. This also works if the old node is down.')
    .argument('<old>', 'id of the old node', nodeId)
    .argument('<new>', 'id of the new node', nodeId)
    .requiredOption(...PEER)
    .option(...WAIT)
    .action(change((given) => ({ add: given['new'], remove: given['old'] })));
  leaf(cluster, 'upgrade', 'Show the progress of an upgrade, or finish it.')
    .option('--finish', "turn on the new features and formats; afterwards you can't downgrade a node")
    .option('-y, --yes', 'finish even if a subscription holds its topic back; or set SERIATIM_YES=1')
    .action(run(commands, 'upgradeCluster'));
  leaf(cluster, 'recover', RECOVER)
    .option('--lost <id,…>', 'ids of the nodes that will never return with their data', (text) =>
      text.split(',').map((id) => nodeId(id)),
    )
    .option(
      '--accept-data-loss',
      'really recover; without this option, the command only shows what might be lost',
    )
    .action(run(commands, 'recoverCluster'));
}
