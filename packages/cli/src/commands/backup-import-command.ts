/** `seriatim backup import`. */
import { type BackedUpTopic, findBackedUpTopic, findLastCopy, openBackup } from '@seriatim/broker';
import { Cluster } from '@seriatim/client';
import { TOPIC_NAME, TOPIC_NAME_LENGTH_MAX } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { type ImportedTopic, importBackup } from '../import/backup-import.ts';
import { say, withClient } from '../options/clients.ts';
import { type TopicOptions, UsageError } from '../options/usage.ts';
import { note, Progress, type Terminal } from '../output/terminal.ts';
import { commandText } from '../output/text.ts';

interface ImportOptions extends TopicOptions {
  readonly location: string;
  readonly as?: string;
  readonly at?: number;
}

export async function importTopic(terminal: Terminal, options: ImportOptions): Promise<void> {
  const { location, topic, as: name = topic, at: atMs } = options;
  if (!TOPIC_NAME.test(name)) {
    const allowed = `1 to ${TOPIC_NAME_LENGTH_MAX} of the characters A-Z a-z 0-9 . _ -`;
    throw new UsageError(`topic name ${JSON.stringify(name)}; allowed are ${allowed}`);
  }
  const backup = await openBackup(location, { atMs, onNote: (text) => note(terminal, text) });
  const { timeMs } = backup.manifest;
  const at = new Date(timeMs).toISOString();
  const source = await findBackedUpTopic(backup, topic);
  if (source === null)
    throw new Error(`the backup as of ${at} has no topic "${topic}". ${await whereToFind(options)}`);
  if (atMs === undefined) await warnOfEarlierTopic(terminal, options);
  const interruption = new AbortController();
  const stopListening = terminal.onInterrupt?.(() => interruption.abort());
  const progress = new Progress(terminal);
  const imported = await withClient(Cluster)(options, (cluster, call) =>
    importBackup(cluster, { source, name, call, progress, signal: interruption.signal }),
  ).finally(() => {
    stopListening?.();
    progress.end();
  });
  const { messages, otherMessages } = imported;
  const restore = commandText('backup restore', [location], { topic, at, config: 'NODE.json' });
  const notes = [...omissions(source, messages, restore), ...differences(source, imported)];
  const done = `Imported ${count(messages.count, 'message')} as of ${at} into the new topic "${name}".`;
  const result = { topic: name, timeMs, messages: messages.count, otherMessages, notes };
  await say(terminal, options, result, [done, ...notes].join('\n'));
}

async function whereToFind({ location, topic, as }: ImportOptions): Promise<string> {
  const timeMs = await findLastCopy(location, topic);
  if (timeMs === null)
    return `No other backup there has it. To list the topics: ${commandText('backup verify', [location])}`;
  const flags = { ...(as !== undefined && { as }), at: new Date(timeMs).toISOString() };
  return `To use the last backup that has it: ${commandText('backup import', [location, topic], flags)}`;
}

/** Applications create their topics when they start, so a deleted one is often replaced. */
async function warnOfEarlierTopic(terminal: Terminal, { location, topic }: ImportOptions): Promise<void> {
  // Damage in an older backup must not prevent this import.
  const timeMs = await findLastCopy(location, topic, { onlyDropped: true }).catch(() => null);
  if (timeMs === null) return;
  const advice = `For the deleted one, add --at ${new Date(timeMs).toISOString()}`;
  note(
    terminal,
    `warning: topic "${topic}" was deleted and created again. This imports the new one. ${advice}`,
  );
}

function* omissions(
  { subscriptions }: BackedUpTopic,
  { firedTimers, pendingTimers }: ImportedTopic['messages'],
  restore: string,
): Generator<string> {
  yield 'They are new messages, with new ids, sequences and broker time stamps.';
  if (firedTimers > 0)
    yield `They include ${count(firedTimers, 'fired timer')}. Every subscription gets these, and a handler might set them again.`;
  yield `Not imported: subscriptions (${subscriptions.join(', ') || 'none'}), states, pending timers (${pendingTimers}), unsent emits, replies, and the ids of sends.`;
  yield `For those, restore the topic into a new cluster: ${restore}`;
}

function* differences(
  source: BackedUpTopic,
  { name, replicas, otherMessages }: ImportedTopic,
): Generator<string> {
  if (replicas < source.replicas)
    yield `The replicas go from ${source.replicas} to ${replicas}, because this cluster has fewer nodes.`;
  const { retentionBytes } = source.settings;
  if (retentionBytes !== 0) {
    const alter = commandText('topic alter', [name], { 'retention-bytes': `${retentionBytes}` });
    yield `The topic has no limit of size, because that could remove imported messages at once. To set the old one: ${alter}`;
  }
  if (otherMessages > 0)
    yield `warning: other producers have sent ${count(otherMessages, 'message')} meanwhile, which can be ahead of the imported ones.`;
}
