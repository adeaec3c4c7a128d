/** Brings one topic of a backup into a running cluster, as an ordinary client. */
import type { BackedUpTopic, TopicMessages } from '@seriatim/broker';
import { type Cluster, SeriatimError } from '@seriatim/client';
import type { GetCapabilitiesResponse } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import type { Call } from '../options/clients.ts';
import { ExitError } from '../options/usage.ts';
import { errorText } from '../output/error-text.ts';
import type { Progress } from '../output/terminal.ts';
import { commandText } from '../output/text.ts';
import { sendBackup } from './backup-sender.ts';
import { createMarked, refuseExisting, removeMark } from './backup-target.ts';

interface ImportOrder {
  readonly source: BackedUpTopic;
  /** The name of the new topic. */
  readonly name: string;
  readonly call: Call;
  readonly signal: AbortSignal;
  readonly progress: Pick<Progress, 'bar'>;
}

/** What a complete import has done. */
export interface ImportedTopic {
  readonly name: string;
  readonly messages: TopicMessages;
  readonly replicas: number;
  /** Messages that other producers have sent to the new topic meanwhile. */
  readonly otherMessages: number;
}

/** Changes nothing before it has checked all files. It never deletes a topic, not even its own. */
export async function importBackup(cluster: Cluster, order: ImportOrder): Promise<ImportedTopic> {
  const { source, name, call, signal, progress } = order;
  const { topics, routes } = cluster.admin;
  await refuseExisting(topics, name, call);
  const messages = await source.check((done, total) => {
    refuseInterrupted(signal);
    progress.bar(done, total, 'messages checked');
  });
  const limits = await cluster.admin.cluster.capabilities(call);
  refuseTooLarge(messages, limits);
  refuseInterrupted(signal);
  // The groups get other partitions, so the old limit of size could remove messages at once.
  const settings = { ...source.settings, retentionBytes: 0 };
  const { partitions, replicas } = source;
  const topic = await createMarked(topics, { name, partitions, replicas, ...settings }, call);
  let sent = 0;
  try {
    for (const [group, partition] of Object.entries(source.pinned))
      await routes.pin(name, group, partition, { ...call, signal });
    for await (const batch of sendBackup(cluster, messages.read(), {
      topic: name,
      limits,
      signal,
      ...call,
    })) {
      sent += batch;
      progress.bar(sent, messages.count, 'messages imported');
    }
    const stored = await removeMark(topics, topic, settings, call);
    return { name, messages, replicas: topic.replicas, otherMessages: Math.max(0, stored - sent) };
  } catch (error) {
    const lines = [
      signal.aborted ? 'error: the import was interrupted' : errorText(error, false),
      `The import into topic "${name}" is incomplete: ${sent.toLocaleString('en')} of ${count(messages.count, 'message')} were confirmed.`,
      `Import again with another name in --as. Or first delete the topic, unless other producers have sent to it: ${commandText('topic delete', [name])}`,
    ];
    throw new ExitError(lines.join('\n'), 1);
  }
}

function refuseInterrupted({ aborted }: AbortSignal): void {
  if (aborted) throw new SeriatimError('CANCELLED', 'the import was interrupted');
}

function refuseTooLarge(messages: TopicMessages, limits: GetCapabilitiesResponse): void {
  const checks = [
    ['messageBytesMax', 'MESSAGE_TOO_LARGE', 'a message'],
    ['groupBytesMax', 'INVALID_GROUP', "a group's name"],
  ] as const;
  for (const [limit, code, what] of checks) {
    if (messages[limit] <= limits[limit]) continue;
    const message = `${what} in the backup has ${messages[limit]} bytes, and this cluster allows ${limits[limit]}; raise the nodes' setting limits.${limit}`;
    throw new SeriatimError(code, message);
  }
}
