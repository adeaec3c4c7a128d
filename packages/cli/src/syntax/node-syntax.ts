/** The commands `node …`, `cluster upgrade` and `cluster recover`, with their options. */
import type { Command } from 'commander';
import { type Leaf, wholeNumber } from '../options/usage.ts';
import type { Terminal } from '../output/terminal.ts';

const commands = () => import('../commands/node-command.ts');
const nodeId = wholeNumber(1, 999);
const PEER = ['--peer <host:port>', 'where other nodes reach the new node'] as const;
const WAIT = ['--wait', 'wait until all replicas have moved; Ctrl-C ends only the waiting'] as const;

/** Adds the commands to the program. */
export function addNodeCommands(
  program: Command,
  cluster: Command,
  leaf: Leaf,
  terminal: Terminal,
  failed: (ok: boolean) => void,
): void {
  const node = program.command('node').description('Add, drain, replace and remove nodes.');
  leaf(node, 'list', 'Show the nodes with their roles, versions and moves.')
    .option(...WAIT)
    .action(async (options) => (await commands()).listNodes(terminal, options));
  leaf(node, 'add', 'Let a new node join. Replicas move to it once it runs.')
    .argument('<id>', 'its setting nodeId', nodeId)
    .requiredOption(...PEER)
    .option(...WAIT)
    .action(async (add, options) => (await commands()).changeNodes(terminal, { add }, options));
  leaf(node, 'drain', 'Move all replicas off a node. It stays in the cluster.')
    .argument('<id>', 'the node', nodeId)
    .option('--cancel', 'make the node active again')
    .option(...WAIT)
    .action(async (id, options) =>
      (await commands()).changeNodes(terminal, options.cancel ? { keep: id } : { drain: id }, options),
    );
  leaf(node, 'remove', 'Drain a node, then remove it. It may be down.')
    .argument('<id>', 'the node', nodeId)
    .option(...WAIT)
    .action(async (remove, options) => (await commands()).changeNodes(terminal, { remove }, options));
  leaf(node, 'replace', 'Add a new node and remove an old one, which may be down.')
    .argument('<old>', 'id of the old node', nodeId)
    .argument('<new>', 'id of the new node', nodeId)
    .requiredOption(...PEER)
    .option(...WAIT)
    .action(async (remove, add, options) =>
      (await commands()).changeNodes(terminal, { add, remove }, options),
    );
  leaf(cluster, 'upgrade', 'Show how far an upgrade is.')
    .option('--finish', 'use the new formats; after this, no node can be downgraded')
    .action(async (options) => (await commands()).upgradeCluster(terminal, options));
  leaf(cluster, 'recover', 'Continue after a majority is lost for ever. THIS CAN LOSE MESSAGES.')
    .option('--lost <id,…>', 'nodes that will never return with their data', (text) =>
      text.split(',').map((id) => nodeId(id)),
    )
    .option('--accept-data-loss', 'recover; without this, only show what would happen')
    .addHelpText('after', '\nRead runbook 16 in docs/operations.md of Seriatim first.')
    .action(async (options) => failed(await (await commands()).recoverCluster(terminal, options)));
}
