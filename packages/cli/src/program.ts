import { readFileSync } from 'node:fs';
import { Command, CommanderError, Help, InvalidArgumentError } from 'commander';
import { noticeSilence } from './commands/silence-notice.ts';
import { addLegacyOptions } from './legacy.ts';
import {
  type CommonOptions,
  type Leaf,
  UsageError,
  wholeNumber,
  withCommonOptions,
} from './options/usage.ts';
import { errorText } from './output/error-text.ts';
import { BrokenPipe, note, type Terminal } from './output/terminal.ts';
import { addAccessCommands } from './syntax/access-syntax.ts';
import { addBackupCommands } from './syntax/backup-syntax.ts';
import { addCompletion } from './syntax/completion.ts';
import { addGroupCommands, addRepairCommands } from './syntax/group-syntax.ts';
import { addMessageCommands } from './syntax/message-syntax.ts';
import { addNodeCommands } from './syntax/node-syntax.ts';
import { addRouteCommands } from './syntax/route-syntax.ts';
import { addSqsCommand } from './syntax/sqs-syntax.ts';
import { addSubscriptionCommands } from './syntax/subscription-syntax.ts';
import { addTopicCommands } from './syntax/topic-syntax.ts';

const DONE = 0;
const FAILED = 1;
const WRONG_USAGE = 2;

/** Last words of the commands that change nothing. */
const READING: readonly string[] =
  'actions audit causes consume consumers describe doctor explain get lag list parked read stats status topics whoami'.split(
    ' ',
  );

/** Runs one command. Resolves with the exit code: 0 done, 1 failed, 2 wrong usage. */
export async function run(argv: readonly string[], terminal: Terminal): Promise<number> {
  let code = DONE;
  let command = '';
  let ended = (): void => {};
  const failed = (ok: boolean): void => {
    if (!ok) code = FAILED;
  };
  try {
    const root = program(terminal, failed);
    root.hook('preAction', (_root, action) => {
      command = action.name();
      const options = action.opts<CommonOptions>();
      // `dev`, `completion` and `bench --compare` need no cluster.
      if (options.endpoints !== undefined && !('compare' in options))
        ended = noticeSilence(terminal, options);
    });
    await root.parseAsync([...argv], { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof BrokenPipe) return code;
    // Commander has already printed its own errors, but not the ones that a command or the
    // environment caused. This check must come before the one for the base class CommanderError.
    if (error instanceof InvalidArgumentError || error instanceof UsageError) {
      note(terminal, `error: ${error.message}`);
      return WRONG_USAGE;
    }
    if (error instanceof CommanderError) return error.exitCode === 0 ? DONE : WRONG_USAGE;
    note(terminal, errorText(error, !READING.includes(command)));
    return FAILED;
  } finally {
    ended();
  }
}

/**
 * Describes all commands. What a command does is loaded only when it runs, because loading gRPC
 * takes longer than everything else at the start.
 */
function program(terminal: Terminal, failed: (ok: boolean) => void): Command {
  const root = new Command('seriatim').description(
    'Manage a Seriatim cluster, and send and receive ordered messages.',
  );
  root.version(version(), '-v, --version', 'print the version');
  root.exitOverride().configureOutput({
    writeOut: (text) => terminal.stdout.write(text),
    writeErr: (text) => terminal.stderr.write(text),
  });
  root.configureHelp({
    optionDescription: (option) =>
      option.isBoolean() ? option.description : new Help().optionDescription(option),
  });
  // Sub-commands inherit exitOverride and output from their parent only if its `command` creates
  // them.
  const leaf: Leaf = (parent, usage, description) => {
    const command = withCommonOptions(parent.command(usage).description(description), terminal.env);
    return command.name() === 'list' ? command.alias('ls') : command;
  };
  addTopicCommands(root, leaf, terminal);
  addMessageCommands(root, leaf, terminal, failed);
  addSubscriptionCommands(root, leaf, terminal);
  addGroupCommands(root, leaf, terminal, failed);
  addRepairCommands(root, leaf, terminal, failed);
  addBackupCommands(root, leaf, terminal, failed);
  addRouteCommands(root, leaf, terminal);
  addAccessCommands(root, leaf, terminal);
  addSqsCommand(root, leaf, terminal);
  const operation = root.command('operation').description('Show work on several partitions or nodes.');
  leaf(operation, 'list', 'Show what runs, how far it is, and what it waits for.').action(async (options) =>
    (await import('./commands/operation-command.ts')).listOperations(terminal, options),
  );
  const cluster = root.command('cluster').description('Show, upgrade and recover the cluster.');
  addNodeCommands(root, cluster, leaf, terminal, failed);
  for (const parent of [cluster, root]) {
    leaf(parent, 'status', 'Show the nodes, and whether the cluster is healthy (if not: exit code 1).')
      .option('--wait', 'wait up to --timeout until it is healthy; --json sets the exit code only with this')
      .action(async (options) =>
        failed(await (await import('./commands/cluster-command.ts')).clusterStatus(terminal, options)),
      );
  }
  leaf(root, 'topics', 'List all topics.').action(async (options) =>
    (await import('./commands/topic-command.ts')).listTopics(terminal, options),
  );
  root
    .command('dev')
    .description(
      'Run a cluster of one node, to develop on this machine. Ctrl-C ends it and deletes its data.',
    )
    .option(
      '--port <port>',
      'port for clients; the ports for nodes and for HTTP are 100 and 200 higher',
      wholeNumber(1, 65_335),
      7101,
    )
    .option('--data <directory>', 'keep the data in this directory')
    .action(async (options) =>
      (await import('./commands/dev-command.ts')).runDevelopmentNode(terminal, options),
    );
  addLegacyOptions(root);
  addCompletion(root, terminal);
  return root;
}

function version(): string {
  const manifest = readFileSync(new URL('../package.json', import.meta.url), 'utf8');
  return (JSON.parse(manifest) as { readonly version: string }).version;
}
