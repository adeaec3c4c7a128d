/** `seriatim backup create`, `verify` and `restore`. */
import { readdir } from 'node:fs/promises';
import {
  type BackupSource,
  createBackup,
  loadConfig,
  machineNodes,
  restoreBackup,
  verifyBackup,
} from '@seriatim/broker';
import { Cluster, SeriatimError } from '@seriatim/client';
import { count, size } from '@seriatim/protocol/words';
import { say, withClient } from '../options/clients.ts';
import { type CommonOptions, UsageError } from '../options/usage.ts';
import { writeTable } from '../output/table.ts';
import { note, type Terminal, writeJson } from '../output/terminal.ts';
import { commandText } from '../output/text.ts';

/** `verify` and `restore` need no cluster, so they lack the common options. */
interface BackupOptions {
  readonly directory: string;
  readonly json?: boolean;
}

/** Options of `backup restore`. */
interface RestoreOptions extends BackupOptions {
  readonly config?: string;
  readonly processes?: string;
  readonly topic?: readonly string[];
  readonly holdTimers?: boolean;
}

const asOf = (timeMs: number): string => `as of ${new Date(timeMs).toISOString()}`;

export async function create(terminal: Terminal, options: BackupOptions & CommonOptions): Promise<void> {
  const { directory } = options;
  if (await isUnrelated(directory))
    note(
      terminal,
      `warning: ${directory} is not empty, and holds no backup. The backup adds "manifest" and "shards" to it, and keeps the other files.`,
    );
  const created = await withClient(Cluster)(options, (cluster, call) => {
    const source: BackupSource = (name, request) =>
      cluster
        .retrying(name, call, ({ connection, timeoutMilliseconds }) =>
          connection.call(name, request, timeoutMilliseconds),
        )
        .catch(explainOldNode);
    return createBackup(source, directory, (name) => {
      if (terminal.stderr.isTTY === true) note(terminal, `Copying ${name}`);
    });
  });
  const { topics, timeMs, bytes, transferredBytes, repaired, deletedTopics } = created;
  for (const damage of repaired) note(terminal, `${damage}. This run has replaced it.`);
  for (const topic of deletedTopics)
    note(terminal, `The backup lacks topic "${topic}", which was deleted before it could be copied.`);
  const sizes = `The backup has ${size(bytes)}; this run transferred ${size(transferredBytes)}.`;
  await say(
    terminal,
    options,
    created,
    `Backed up ${count(topics.length, 'topic')} ${asOf(timeMs)}. ${sizes} To check its files: ${commandText('backup verify', [directory])}`,
  );
}

/** True if a directory has files, but no backup. The backup itself reports an unusable path. */
async function isUnrelated(directory: string): Promise<boolean> {
  const names = await readdir(directory).catch((): string[] => []);
  // An interrupted first run leaves `shards`, and a new file system has `lost+found`.
  return !names.includes('manifest') && names.some((name) => name !== 'shards' && name !== 'lost+found');
}

function explainOldNode(error: unknown): never {
  if (!(error instanceof SeriatimError) || error.code !== 'UNSUPPORTED') throw error;
  throw new SeriatimError('UNSUPPORTED', 'a node is too old for backups; upgrade all nodes first', {
    cause: error,
  });
}

/** Resolves with true if the backup is sound. */
export async function verify(terminal: Terminal, options: BackupOptions): Promise<boolean> {
  const verified = await verifyBackup(options.directory);
  const problems = verified.topics.flatMap((topic) => topic.problems);
  if (options.json) await writeJson(terminal, verified);
  else {
    await writeTable(terminal, verified.topics, {
      Topic: ({ name }) => name,
      Partitions: ({ partitions }) => partitions,
      Subscriptions: ({ subscriptions }) => subscriptions,
      'Sound messages': ({ messages }) => messages,
      State: (topic) => (topic.problems.length === 0 ? 'sound' : 'damaged'),
    });
    const verdict =
      problems.length === 0
        ? 'sound.'
        : 'damaged. Run `backup create` again to replace the damaged files, or restore only the sound topics.';
    note(terminal, [...problems, `The backup ${asOf(verified.timeMs)} is ${verdict}`].join('\n'));
  }
  return problems.length === 0;
}

export async function restore(terminal: Terminal, options: RestoreOptions): Promise<void> {
  const { env: environment } = terminal;
  if ((options.config ?? environment['SERIATIM_CONFIG'] ?? environment['SERIATIM_NODE_ID']) === undefined) {
    throw new UsageError('name the configuration of the new node with --config');
  }
  const config = loadConfig({
    arguments: options.config === undefined ? [] : ['--config', options.config],
    environment: {
      ...environment,
      SERIATIM_PROCESSES: options.processes ?? environment['SERIATIM_PROCESSES'],
    },
    onWarning: (warning) => note(terminal, `warning: ${warning}`),
  });
  for (const node of machineNodes(config)) {
    const restored = await restoreBackup(options.directory, node, options.topic ?? [], options.holdTimers);
    const { topics, timeMs, clusterId, notes } = restored;
    const done = `Restored ${count(topics.length, 'topic')} ${asOf(timeMs)} for node ${node.nodeId} of cluster ${clusterId}.`;
    if (options.json) await writeJson(terminal, restored);
    else note(terminal, [...notes, done].join('\n'));
  }
  if (!options.json) note(terminal, 'Start the nodes when all of them are restored.');
}
