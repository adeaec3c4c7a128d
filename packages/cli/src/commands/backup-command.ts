/** `seriatim backup create`, `list`, `verify` and `restore`. */
import { readdir } from 'node:fs/promises';
import {
  type BackupSource,
  createBackup,
  listBackups,
  loadConfig,
  machineNodes,
  openBackup,
  restoreBackup,
  verifyBackup,
} from '@seriatim/broker';
import { Cluster } from '@seriatim/client';
import { count, size } from '@seriatim/protocol/words';
import { say, withClient } from '../options/clients.ts';
import { type CommonOptions, UsageError } from '../options/usage.ts';
import { prose, writeTable } from '../output/table.ts';
import { note, Progress, type Terminal, writeJson } from '../output/terminal.ts';
import { commandText } from '../output/text.ts';

/** `list`, `verify` and `restore` need no cluster, so they lack the common options. */
interface BackupOptions {
  readonly location: string;
  /** Milliseconds since 1970. */
  readonly at?: number;
  readonly json?: boolean;
}

/** Options of `backup create`. */
export interface CreateBackupOptions extends CommonOptions {
  readonly location: string;
  /** Milliseconds. */
  readonly keep?: number;
  readonly repair?: boolean;
  /** Ends the run early. The earlier backups stay valid. */
  readonly signal?: AbortSignal | undefined;
  /** Follows `signal`, and ends the wait for a bucket. */
  readonly cutOff?: AbortSignal | undefined;
}

/** Options of `backup restore`. */
interface RestoreOptions extends BackupOptions {
  readonly config?: string;
  readonly processes?: string;
  readonly topic?: readonly string[];
  readonly holdTimers?: boolean;
}

const iso = (timeMs: number): string => new Date(timeMs).toISOString();
const asOf = (timeMs: number): string => `as of ${iso(timeMs)}`;

export async function create(terminal: Terminal, options: CreateBackupOptions): Promise<void> {
  const { location, keep: keepMs, repair, signal, cutOff } = options;
  if (await isUnrelated(location))
    note(
      terminal,
      `warning: ${location} is not empty, and holds no backup. The backup adds "manifest", "history" and "shards" to it, and keeps the other files.`,
    );
  const progress = new Progress(terminal);
  let [shard, movedBytes] = ['the meta shard', 0];
  const show = (): void => progress.show(() => `${size(movedBytes)} done; copying ${shard}`);
  const onPartition = (name: string): void => {
    signal?.throwIfAborted();
    shard = name;
  };
  const onProgress = (bytes: number): void => {
    movedBytes = bytes;
    show();
  };
  const created = await withClient(Cluster)(options, (cluster, call) => {
    const source: BackupSource = (name, request) =>
      cluster
        .retrying(name, { ...call, signal }, ({ connection, timeoutMilliseconds }) =>
          connection.call(name, request, timeoutMilliseconds, signal),
        )
        .finally(show);
    return createBackup(source, location, onPartition, { keepMs, repair, onProgress, cutOff });
  }).finally(() => progress.end());
  const { topics, timeMs, bytes, transferredBytes, repaired, deletedTopics } = created;
  for (const damage of repaired) note(terminal, `${damage}. This run has replaced it.`);
  for (const topic of deletedTopics)
    note(terminal, `The backup lacks topic "${topic}", which was deleted before it could be copied.`);
  for (const text of created.notes) note(terminal, text);
  const sizes = `The backup has ${size(bytes)}; this run transferred ${size(transferredBytes)}.`;
  await say(
    terminal,
    options,
    created,
    `Backed up ${count(topics.length, 'topic')} ${asOf(timeMs)}. ${sizes} To check its files: ${commandText('backup verify', [location])}`,
  );
}

/** True if a directory has files, but no backup. The backup itself reports an unusable path. */
async function isUnrelated(directory: string): Promise<boolean> {
  const names = await readdir(directory).catch((): string[] => []);
  // An interrupted first run leaves `shards`, and a new file system has `lost+found`.
  const expected = ['shards', 'history', 'lost+found'];
  return !names.includes('manifest') && names.some((name) => !expected.includes(name));
}

const warningsTo = (terminal: Terminal) => (text: string) => note(terminal, `warning: ${text}`);

const choiceOf = (terminal: Terminal, { at }: BackupOptions, progress: Progress) => ({
  atMs: at,
  onNote: warningsTo(terminal),
  onProgress: (bytes: number) => progress.show(() => `Read ${size(bytes)} of the backup`),
});

export async function list(terminal: Terminal, options: BackupOptions): Promise<void> {
  const backups = await listBackups(options.location, { onNote: warningsTo(terminal) });
  if (options.json) return writeJson(terminal, backups);
  await writeTable(terminal, backups, {
    Time: ({ timeMs }) => iso(timeMs),
    Cluster: ({ clusterId }, isTerminal) => (isTerminal ? clusterId.slice(0, 8) : clusterId),
    Topics: ({ topics }) => topics,
    Size: ({ bytes }, isTerminal) => (isTerminal ? size(bytes) : bytes),
    'Dropped topics': ({ droppedTopics }) => prose(droppedTopics.join(', ')),
  });
}

/** Resolves with true if the backup is sound. */
export async function verify(terminal: Terminal, options: BackupOptions): Promise<boolean> {
  const progress = new Progress(terminal);
  const choice = choiceOf(terminal, options, progress);
  const verified = await verifyBackup(options.location, choice).finally(() => progress.end());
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
        : `damaged. You can restore only its sound topics. ${verified.advice}.`;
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
  const progress = new Progress(terminal);
  const backup = await openBackup(options.location, choiceOf(terminal, options, progress));
  const nodes = machineNodes(config);
  for (const node of nodes) {
    const restoring = restoreBackup(backup, node, options.topic ?? [], options.holdTimers);
    const restored = await restoring.finally(() => progress.end());
    const { topics, timeMs, clusterId, notes } = restored;
    const done = `Restored ${count(topics.length, 'topic')} ${asOf(timeMs)} for node ${node.nodeId} of cluster ${clusterId}.`;
    if (options.json) await writeJson(terminal, restored);
    else note(terminal, [...notes, done].join('\n'));
  }
  if (options.json) return;
  const { timeMs } = backup.manifest;
  // A schedule may add a backup before the next node is restored.
  if (options.at !== timeMs && nodes.some(({ peers }) => peers.length > nodes.length))
    note(terminal, `To get the same backup on the other nodes, use --at ${iso(timeMs)}`);
  note(terminal, 'Start the nodes when all of them are restored.');
}
