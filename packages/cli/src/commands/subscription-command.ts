import type {
  LaggingGroup,
  Subscription,
  SubscriptionChanges,
  SubscriptionDescription,
  SubscriptionStart,
} from '@seriatim/client';
import type { PartitionLag, PartitionReset, SubscriptionAction } from '@seriatim/protocol';
import { about, count, fromNow, span } from '@seriatim/protocol/words';
import { type ActorCommandOptions, actorOf, say, withSubscriptions } from '../options/clients.ts';
import { type CommonOptions, type TopicOptions, UsageError } from '../options/usage.ts';
import { type Columns, writeFields, writeSummary, writeTable } from '../output/table.ts';
import { type ConfirmOptions, note, type Terminal, write, writeJson } from '../output/terminal.ts';
import { confirmRemoval } from './removal-notice.ts';

/** What a command on one subscription gets. */
interface SubscriptionOptions extends TopicOptions, ActorCommandOptions, ConfirmOptions {
  readonly name: string;
}

/** Options of `subscription describe` and `lag`, and of `group list`. */
interface TopOptions extends SubscriptionOptions {
  /** How many groups to show. */
  readonly top: number;
}

const SUBSCRIPTIONS: Columns<Subscription> = {
  Topic: ({ topic }) => topic,
  Subscription: ({ name }) => name,
  State: stateText,
  'Begins at': ({ start }) => startText(start),
  Lease: ({ leaseMilliseconds }) => span(leaseMilliseconds),
  'A failing message': poisonText,
};

const OVERVIEW: Columns<Subscription & { readonly partitions: readonly PartitionLag[] }> = {
  Topic: ({ topic }) => topic,
  Subscription: ({ name }) => name,
  State: stateText,
  Waiting: ({ partitions }) => totalOf(partitions, 'unsettled'),
  Parked: ({ partitions }) => totalOf(partitions, 'groupsParked'),
  Consumers: ({ partitions }) => Math.max(0, ...partitions.map(({ consumers }) => consumers)),
};

const LAG: Columns<PartitionLag> = {
  Partition: ({ partition }) => partition,
  // A partition that could not be asked has a code in place of numbers.
  Waiting: ({ code, unsettled }) => (code === '' ? unsettled : code),
  Oldest: ({ oldestUnsettledMs: oldest }) => (oldest === 0 ? '' : about(oldest)),
  Consumers: ({ consumers }) => consumers,
  'Groups held': ({ groupsHeld }) => groupsHeld,
  Parked: ({ groupsParked }) => groupsParked,
  'Groups behind': ({ groupsBehind }) => groupsBehind,
  Lost: ({ lost }) => lost,
};

const GROUPS: Columns<LaggingGroup> = {
  Group: ({ group }) => group,
  Partition: ({ partition }) => partition,
  Waiting: ({ unsettled }) => unsettled,
  State: ({ state }) => state.replaceAll('-', ' '),
};

const CONSUMERS: Columns<{ readonly name: string; readonly partitions: number }> = {
  Consumer: ({ name }) => name,
  Partitions: ({ partitions }) => partitions,
};

const ACTIONS: Columns<SubscriptionAction> = {
  When: ({ timeMs }) => fromNow(timeMs),
  Action: ({ action }) => action,
  Group: ({ group }) => group,
  Message: ({ sequence }) => (sequence === 0 ? '' : sequence),
  Who: ({ who }) => who,
  Why: ({ why }) => why,
};

const RESET: Columns<PartitionReset> = {
  Partition: ({ partition }) => partition,
  'From offset': ({ fromOffset }) => fromOffset,
  'To offset': ({ toOffset }) => toOffset,
  'Delivered again': ({ repeatedMessages }) => repeatedMessages,
  'Left out': ({ skippedMessages }) => skippedMessages,
};

/** `subscription create` */
export async function createSubscription(
  terminal: Terminal,
  options: SubscriptionOptions & { readonly from: SubscriptionStart; readonly settings: SubscriptionChanges },
): Promise<void> {
  const { topic, name, from: start, settings } = options;
  const onHint = (hint: string): void => note(terminal, hint);
  const made = await withSubscriptions(options, (admin, call) =>
    admin.create({ topic, name, start, ...settings }, { ...call, onHint }),
  );
  if (options.json) await writeJson(terminal, forScripts(made));
  else await writeTable(terminal, [made], SUBSCRIPTIONS);
}

/** `subscription alter` */
export async function alterSubscription(
  terminal: Terminal,
  options: SubscriptionOptions & { readonly changes: SubscriptionChanges },
): Promise<void> {
  const { topic, name, changes } = options;
  if (Object.keys(changes).length === 0) throw new UsageError('name at least one thing to change');
  if (changes.retainUnread === false) await confirmRemoval(terminal, { topic, subscription: name }, options);
  const altered = await withSubscriptions(options, (admin) =>
    admin.alter(topic, name, changes, actorOf(terminal, options)),
  );
  if (options.json) await writeJson(terminal, forScripts(altered));
  else await writeSettings(terminal, altered);
}

/** `subscription list` */
export async function listSubscriptions(
  terminal: Terminal,
  options: CommonOptions & { readonly topic?: string },
): Promise<void> {
  const { topic } = options;
  const subscriptions = await withSubscriptions(options, (admin, call) => admin.list(topic, call));
  if (options.json) return writeJson(terminal, { subscriptions: subscriptions.map(forScripts) });
  const create = `npx seriatim subscription create ${topic ?? 'orders'} billing`;
  const empty = `There are no subscriptions${topic === undefined ? '' : ` of ${topic}`}. To create one: ${create}`;
  await withSubscriptions(options, async (admin, call) => {
    const rows = [];
    for (const one of subscriptions) {
      const { partitions } = await admin.describe(one.topic, one.name, call);
      rows.push({ ...one, partitions });
    }
    await writeTable(terminal, rows, OVERVIEW, empty);
  });
}

/** Adds up a figure of all partitions, and says so if some could not be asked. */
function totalOf(partitions: readonly PartitionLag[], figure: 'unsettled' | 'groupsParked'): number | string {
  const total = partitions.reduce((sum, partition) => sum + partition[figure], 0);
  return partitions.every(({ code }) => code === '') ? total : `at least ${total}`;
}

/** `subscription describe`: settings, then lag. */
export async function describeSubscription(terminal: Terminal, options: TopOptions): Promise<void> {
  const described = await describe(options);
  if (options.json)
    return writeJson(terminal, { ...described, subscription: forScripts(described.subscription) });
  await writeSettings(terminal, described.subscription);
  await write(terminal.stdout, '\n');
  await writeLag(terminal, described);
}

/** `subscription lag`: the lag of each partition, and the groups that lag most. */
export async function subscriptionLag(terminal: Terminal, options: TopOptions): Promise<void> {
  const described = await describe(options);
  const { partitions, groups } = described;
  if (options.json) await writeJson(terminal, { unsettled: unsettledOf(partitions), partitions, groups });
  else await writeLag(terminal, described);
}

/** `group list`: the groups that lag most. */
export async function listGroups(terminal: Terminal, options: TopOptions): Promise<void> {
  const { groups } = await describe(options);
  if (options.json) await writeJson(terminal, { groups });
  else await writeTable(terminal, groups, GROUPS, 'No group has messages that wait.');
}

/** `subscription consumers` */
export async function listConsumers(terminal: Terminal, options: SubscriptionOptions): Promise<void> {
  const { partitions } = await describe({ ...options, top: 0 });
  const attached = new Map<string, number>();
  for (const name of partitions.flatMap(({ consumerNames }) => consumerNames)) {
    attached.set(name, (attached.get(name) ?? 0) + 1);
  }
  const consumers = [...attached].map(([name, count]) => ({ name, partitions: count }));
  if (options.json) await writeJson(terminal, { consumers });
  else await writeTable(terminal, consumers, CONSUMERS, 'No consumer is attached.');
}

/** `subscription delete` */
export async function deleteSubscription(terminal: Terminal, options: SubscriptionOptions): Promise<void> {
  const { topic, name } = options;
  await confirmRemoval(terminal, { topic, subscription: name, deleted: true }, options);
  await withSubscriptions(options, (admin, call) => admin.delete(topic, name, call));
  await say(terminal, options, { deleted: name }, `subscription ${name} of ${topic} deleted`);
}

/**
 * `subscription reset`: resets it, and shows for each partition what is delivered again or skipped.
 */
export async function resetSubscription(
  terminal: Terminal,
  options: SubscriptionOptions & { readonly from: SubscriptionStart; readonly dryRun: boolean },
): Promise<void> {
  const { topic, name, from, dryRun } = options;
  const reset = await withSubscriptions(options, (admin) =>
    admin.reset(topic, name, from, { ...actorOf(terminal, options), dryRun }),
  );
  if (options.json) return writeJson(terminal, { ...reset, dryRun });
  await writeTable(terminal, reset.partitions, RESET);
  const sum = (of: (partition: PartitionReset) => number): number =>
    reset.partitions.reduce((total, partition) => total + of(partition), 0);
  const again = count(
    sum(({ repeatedMessages }) => repeatedMessages),
    'message',
  );
  const leftOut = sum(({ skippedMessages }) => skippedMessages);
  const would = dryRun ? 'would be' : 'are';
  note(terminal, `\n${again} ${would} delivered again, ${leftOut.toLocaleString('en')} ${would} left out`);
  if (dryRun) note(terminal, 'Nothing was changed. Without --dry-run the command does it.');
}

/** `subscription pause` and `subscription resume`. */
export async function pauseSubscription(
  terminal: Terminal,
  options: SubscriptionOptions & { readonly paused: boolean; readonly group?: string },
): Promise<void> {
  const { topic, name, paused, group } = options;
  const how = { ...actorOf(terminal, options), group };
  await withSubscriptions(options, (admin) =>
    paused ? admin.pause(topic, name, how) : admin.resume(topic, name, how),
  );
  const what = group === undefined ? `subscription ${name} of ${topic}` : `group ${JSON.stringify(group)}`;
  await say(
    terminal,
    options,
    { paused, subscription: name, ...(group === undefined ? {} : { group }) },
    `${what} ${paused ? 'is paused' : 'is resumed'}`,
  );
}

/** `subscription actions`: who did what, newest first. */
export async function subscriptionActions(
  terminal: Terminal,
  options: SubscriptionOptions & { readonly group?: string; readonly limit: number },
): Promise<void> {
  const { topic, name, group, limit } = options;
  const actions = await withSubscriptions(options, (admin, call) =>
    admin.actions(topic, name, { ...call, group, limit }),
  );
  if (options.json) await writeJson(terminal, { actions });
  else await writeTable(terminal, actions, ACTIONS, 'Nobody has done anything to this group.');
}

const describe = (options: TopOptions): Promise<SubscriptionDescription> =>
  withSubscriptions(options, (admin, call) =>
    admin.describe(options.topic, options.name, { ...call, topGroups: options.top }),
  );

/** The JSON of a subscription. Existing scripts know its lease time as `holdMilliseconds`. */
function forScripts({ leaseMilliseconds, ...others }: Subscription): object {
  return { ...others, holdMilliseconds: leaseMilliseconds };
}

async function writeSettings(terminal: Terminal, subscription: Subscription): Promise<void> {
  const { generation, backoffMilliseconds, backoffMaxMilliseconds, retainUnread } = subscription;
  await writeFields(terminal, {
    Subscription: `${subscription.name} of ${subscription.topic}`,
    State: stateText(subscription),
    'Begins at': startText(subscription.start),
    Resets: generation - 1,
    Lease: span(subscription.leaseMilliseconds),
    'A failing message': poisonText(subscription),
    'Pause after a failure': `${span(backoffMilliseconds)}, doubles up to ${span(backoffMaxMilliseconds)}`,
    Retention: retainUnread
      ? 'keeps messages until they are settled'
      : "as the topic's, which is for ever by default. With --retain-unread, waiting messages outlast a shorter one",
  });
}

function stateText({ ready, paused }: Subscription): string {
  if (!ready) return 'being changed';
  return paused ? 'paused' : 'ready';
}

function startText(start: SubscriptionStart): string {
  if (typeof start === 'string') return start;
  return 'offset' in start ? `offset ${start.offset}` : new Date(start.time).toISOString();
}

function poisonText({ maxDeliveries, poisonPolicy, deadLetterTopic }: Subscription): string {
  const then = poisonPolicy === 'park' ? 'parks its group' : `goes to ${deadLetterTopic}`;
  return `${then} after ${count(maxDeliveries, 'failure')}`;
}

const unsettledOf = (partitions: readonly PartitionLag[]): number =>
  partitions.reduce((sum, { unsettled }) => sum + unsettled, 0);

async function writeLag(
  terminal: Terminal,
  { partitions, groups }: Pick<SubscriptionDescription, 'partitions' | 'groups'>,
): Promise<void> {
  await writeTable(terminal, partitions, LAG);
  if (groups.length > 0) {
    await write(terminal.stdout, '\n');
    await writeTable(terminal, groups, GROUPS);
  }
  const parked = partitions.reduce((sum, { groupsParked }) => sum + groupsParked, 0);
  const consumers = Math.max(...partitions.map((partition) => partition.consumers));
  const silent = partitions.filter(({ code }) => code !== '').length;
  const facts = [
    `${count(unsettledOf(partitions), 'message')} waiting`,
    `${count(parked, 'group')} parked`,
    count(consumers, 'consumer'),
    ...(silent === 0 ? [] : [`${count(silent, 'partition')} could not be asked`]),
  ];
  await writeSummary(terminal, facts.join(', '));
}
