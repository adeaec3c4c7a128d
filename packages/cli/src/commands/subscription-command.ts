import type {
  EtagOption,
  LaggingGroup,
  RewindOptions,
  Subscription,
  SubscriptionChanges,
  SubscriptionDescription,
  SubscriptionReset,
  SubscriptionStart,
} from '@seriatim/client';
import type { PartitionLag, PartitionReset, SubscriptionAction } from '@seriatim/protocol';
import { timeOption } from '@seriatim/protocol/settings';
import { about, count, fromNow, removedText, span } from '@seriatim/protocol/words';
import { type ActorCommandOptions, actorOf, detailCallOf, say, withAdmin } from '../options/clients.ts';
import { type CommonOptions, type TopicOptions, UsageError } from '../options/usage.ts';
import { type ConfirmOptions, confirm } from '../output/confirmation.ts';
import { sumCell, sumText, UNKNOWN } from '../output/figures.ts';
import { noteKept } from '../output/kept-settings.ts';
import {
  type Cell,
  type Columns,
  groupCell,
  prose,
  writeFields,
  writeSummary,
  writeTable,
} from '../output/table.ts';
import { note, type Terminal, write, writeJson } from '../output/terminal.ts';
import { commandText, withoutStack } from '../output/text.ts';
import { atSubscription } from './looks.ts';
import { noneText, noteRefused, type Outage, reading, unknownField } from './outage.ts';
import { earlierExpiryText, subscriptionDeletionText } from './removal-notice.ts';
import { grantsOf, mayWatch, noneSeen, noteHidden } from './rights.ts';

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
  'A failing message': (subscription) => prose(poisonText(subscription)),
};

/** The figures of a subscription in the partitions that have answered. */
interface Totals
  extends Pick<
    PartitionLag,
    'unsettled' | 'groupsParked' | 'groupsBlocked' | 'groupsRetrying' | 'lost' | 'consumers'
  > {
  readonly isComplete: boolean;
  /** A consumer attaches to all partitions that it reaches. Only a count of 0 needs all answers. */
  readonly knowsConsumers: boolean;
}

interface OverviewRow extends Subscription, Totals {
  /** Messages wait outside parked groups, and no consumer is attached. */
  readonly lacksConsumer: boolean;
  /** The caller lacks the right to see the figures. */
  readonly isHidden?: boolean;
}

const HIDDEN = { isHidden: true, isComplete: false, knowsConsumers: false, lacksConsumer: false };

const OVERVIEW: Columns<OverviewRow> = {
  Topic: ({ topic }) => topic,
  Subscription: ({ name }) => name,
  State: stateText,
  Waiting: ({ unsettled, isComplete }) => sumCell(unsettled, isComplete),
  Parked: ({ groupsParked, isComplete }) => sumCell(groupsParked, isComplete),
  Consumers: ({ consumers, knowsConsumers }) => sumCell(consumers, knowsConsumers),
  Trouble: (row) => prose(row.isHidden ? UNKNOWN : troublesOf(row).join(', ')),
};

const ifAnswered =
  (cell: (lag: PartitionLag) => Cell) =>
  (lag: PartitionLag): Cell =>
    lag.code === '' ? cell(lag) : UNKNOWN;

const LAG: Columns<PartitionLag> = {
  Partition: ({ partition }) => partition,
  Waiting: ifAnswered(({ unsettled }) => unsettled),
  Oldest: ifAnswered(({ oldestUnsettledMs: oldest }) => (oldest === 0 ? '' : about(oldest))),
  Consumers: ifAnswered(({ consumers }) => consumers),
  'Groups held': ifAnswered(({ groupsHeld }) => groupsHeld),
  Parked: ifAnswered(({ groupsParked }) => groupsParked),
  'Groups behind': ifAnswered(({ groupsBehind }) => groupsBehind),
  Lost: ifAnswered(({ lost }) => lost),
};

/** The column appears only while groups are retrying. */
const LAG_WITH_RETRYING: Columns<PartitionLag> = {
  ...LAG,
  Retrying: ifAnswered(({ groupsRetrying }) => groupsRetrying),
};

const GROUPS: Columns<LaggingGroup> = {
  Group: groupCell,
  Partition: ({ partition }) => partition,
  Waiting: ({ unsettled }) => unsettled,
  State: ({ state }) => state.replaceAll('-', ' '),
};

const ACTIONS: Columns<SubscriptionAction> = {
  When: ({ timeMs }) => fromNow(timeMs),
  Action: ({ action }) => action,
  Group: ({ group }) => group,
  Message: ({ sequence }) => (sequence === 0 ? '' : sequence),
  Who: ({ who }) => who,
  // `group explain` and --json show the stack trace of a failure.
  Why: ({ action, why }) => prose(action === 'park' || action === 'dead-letter' ? withoutStack(why) : why),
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
  options: SubscriptionOptions & {
    readonly from: SubscriptionStart;
    readonly settings: SubscriptionChanges;
    readonly steps?: boolean;
  },
): Promise<void> {
  const { topic, name, from: start, steps, settings } = options;
  const made = await withAdmin(options, (admin, call) =>
    admin.subscriptions.create({ topic, name, start, steps, ...settings }, call),
  );
  // `--max-deliveries` alone would turn the retries by time off.
  const keepsTime = settings.retryFor && made.kept.some(({ setting }) => setting === 'maxDeliveries');
  const retryFor = settings.retryFor === timeOption(Number.MAX_SAFE_INTEGER) ? 'forever' : settings.retryFor;
  noteKept(
    terminal,
    'subscription',
    [topic, name],
    made.kept,
    keepsTime ? { 'retry-for': `${retryFor}` } : {},
  );
  noteRemoved(terminal, [made.removedMessages]);
  if (options.json) await writeJson(terminal, made);
  else await writeTable(terminal, [made], SUBSCRIPTIONS);
}

/** `subscription alter` */
export async function alterSubscription(
  terminal: Terminal,
  options: SubscriptionOptions & { readonly changes: SubscriptionChanges },
): Promise<void> {
  const { topic, name, changes } = options;
  if (Object.keys(changes).length === 0) throw new UsageError('name at least one thing to change');
  const effect = (): Promise<string | null> => earlierExpiryText(options, name, changes);
  // Only these two can lead to a question.
  const mayAsk = (changes.expireAfter ?? changes.retainUnread) !== undefined;
  const seen = mayAsk && (await confirm(terminal, options, effect, atSubscription(options, name)));
  const earlierTargets = changes.emitsTo === undefined ? [] : await targetsOf(options);
  const altered = await withAdmin(options, (admin) =>
    admin.subscriptions.alter(topic, name, changes, { ...actorOf(terminal, options), ...seen }),
  );
  if (options.json) await writeJson(terminal, altered);
  else await writeSettings(terminal, options, altered);
  const removed = earlierTargets.filter((target) => !altered.emitsTo?.includes(target));
  if (removed.length > 0) {
    note(
      terminal,
      `--emits-to replaces the whole list. Handlers can no longer emit to: ${removed.join(', ')}`,
    );
  }
}

/** The topics that a subscription can emit to now. */
async function targetsOf(options: SubscriptionOptions): Promise<readonly string[]> {
  // Only a note needs the answer, so a failure here must not prevent the change.
  const subscriptions = await withAdmin(options, (admin) =>
    admin.subscriptions.list(options.topic, detailCallOf(options)),
  ).catch(() => []);
  return subscriptions.find(({ name }) => name === options.name)?.emitsTo ?? [];
}

/** `subscription list`: those in trouble first. */
export function listSubscriptions(
  terminal: Terminal,
  options: CommonOptions & { readonly topic?: string },
): Promise<void> {
  const { topic } = options;
  return reading(terminal, options, async (admin, call, outage) => {
    const subscriptions = await admin.subscriptions.list(topic, call);
    if (options.json) return writeJson(terminal, { subscriptions, ...unknownField(outage) });
    const create = commandText('subscription create', [topic ?? 'orders', 'billing']);
    const none = `There are no subscriptions${topic === undefined ? '' : ` of ${topic}`}. To create one: ${create}`;
    const grants = await grantsOf(admin, options);
    const empty = topic === undefined ? noneSeen(grants, 'subscriptions', none) : none;
    const rows: OverviewRow[] = [];
    for (const one of subscriptions) {
      if (!mayWatch(grants, one.topic)) {
        rows.push({ ...one, ...totalsOf([]), ...HIDDEN });
        continue;
      }
      const { partitions } = await admin.subscriptions.get(one.topic, one.name, call);
      const row = { ...one, ...totalsOf(partitions) };
      rows.push({ ...row, lacksConsumer: await lacksConsumer(options, row) });
    }
    const rank = (row: OverviewRow): number => Number(row.isHidden || troublesOf(row).length === 0);
    rows.sort((a, b) => rank(a) - rank(b));
    await writeTable(terminal, rows, OVERVIEW, noneText(outage, 'subscriptions', empty));
    if (rows.some(({ isHidden }) => isHidden)) noteHidden(terminal, grants);
  });
}

/** Only the overview, which `doctor` and the console show, counts the messages of parked groups. */
async function lacksConsumer(options: CommonOptions, row: Subscription & Totals): Promise<boolean> {
  if (row.unsettled === 0 || row.consumers > 0 || !row.knowsConsumers) return false;
  if (row.groupsParked === 0) return true;
  const overview = await withAdmin(
    options,
    (admin) => admin.cluster.overview({ topic: row.topic, subscription: row.name }, detailCallOf(options)),
    // The list is useful without this detail, and the parked groups mark the row already.
  ).catch(() => undefined);
  const summary = overview?.subscriptions.find(({ topic, name }) => topic === row.topic && name === row.name);
  return summary !== undefined && summary.unsettled > summary.parkedMessages;
}

/** Adds up the figures of the partitions. */
export function totalsOf(partitions: readonly PartitionLag[]): Totals {
  const sum = (figure: 'unsettled' | 'groupsParked' | 'groupsBlocked' | 'groupsRetrying' | 'lost'): number =>
    partitions.reduce((total, partition) => total + partition[figure], 0);
  const consumers = Math.max(0, ...partitions.map((partition) => partition.consumers));
  const isComplete = partitions.every(({ code }) => code === '');
  return {
    unsettled: sum('unsettled'),
    groupsParked: sum('groupsParked'),
    groupsBlocked: sum('groupsBlocked'),
    groupsRetrying: sum('groupsRetrying'),
    lost: sum('lost'),
    consumers,
    isComplete,
    knowsConsumers: isComplete || consumers > 0,
  };
}

function troublesOf({
  groupsParked,
  groupsBlocked,
  groupsRetrying,
  lost,
  lacksConsumer,
  isComplete,
}: OverviewRow): readonly string[] {
  return [
    groupsParked > 0 && 'parked groups',
    groupsRetrying > 0 && sumText(groupsRetrying, 'retrying group', isComplete),
    groupsBlocked > 0 && 'stuck emits',
    lacksConsumer && 'no consumer',
    lost > 0 && 'lost messages',
    !isComplete && 'partitions without a leader',
  ].filter((trouble) => trouble !== false);
}

/** `subscription describe`: settings, then lag. */
export async function describeSubscription(terminal: Terminal, options: TopOptions): Promise<void> {
  const { outage, silent, ...described } = await describe(terminal, options);
  if (options.json) {
    const subscription = described.subscription;
    return writeJson(terminal, { ...described, subscription, ...unknownField(outage, silent) });
  }
  await writeSettings(terminal, options, described.subscription);
  await write(terminal.stdout, '\n');
  await writeLag(terminal, described);
}

/** `subscription lag`: the lag of each partition, and the groups that lag most. */
export async function subscriptionLag(terminal: Terminal, options: TopOptions): Promise<void> {
  const { partitions, groups, outage, silent } = await describe(terminal, options);
  const { unsettled } = totalsOf(partitions);
  if (options.json)
    await writeJson(terminal, { unsettled, partitions, groups, ...unknownField(outage, silent) });
  else await writeLag(terminal, { partitions, groups });
}

/** `group list`: the groups that lag most. */
export async function listGroups(terminal: Terminal, options: TopOptions): Promise<void> {
  const { groups, outage, silent } = await describe(terminal, options);
  if (options.json) return writeJson(terminal, { groups, ...unknownField(outage, silent) });
  const empty = noneText(
    outage,
    'groups with messages that wait',
    'No group has messages that wait.',
    silent,
  );
  await writeTable(terminal, groups, GROUPS, empty);
}

/** `subscription consumers` */
export async function listConsumers(terminal: Terminal, options: SubscriptionOptions): Promise<void> {
  const { partitions, outage, silent } = await describe(terminal, { ...options, top: 0 });
  const attached = new Map<string, number>();
  for (const name of partitions.flatMap(({ consumerNames }) => consumerNames)) {
    attached.set(name, (attached.get(name) ?? 0) + 1);
  }
  const consumers = [...attached].map(([name, count]) => ({ name, partitions: count }));
  if (options.json) return writeJson(terminal, { consumers, ...unknownField(outage, silent) });
  await writeTable(
    terminal,
    consumers,
    { Consumer: ({ name }) => name, Partitions: (one) => sumCell(one.partitions, silent === 0) },
    noneText(outage, 'consumers', 'No consumer is attached.', silent),
  );
}

/** `subscription delete` */
export async function deleteSubscription(terminal: Terminal, options: SubscriptionOptions): Promise<void> {
  const { topic, name } = options;
  const seen = await confirm(
    terminal,
    options,
    () => subscriptionDeletionText(options, name),
    atSubscription(options, name),
  );
  await withAdmin(options, (admin, call) => admin.subscriptions.delete(topic, name, { ...call, ...seen }));
  await say(terminal, options, { deleted: name }, `subscription ${name} of ${topic} deleted`);
}

/**
 * `subscription reset`: resets it, and shows for each partition what is delivered again or skipped.
 */
export async function resetSubscription(
  terminal: Terminal,
  options: SubscriptionOptions &
    Pick<RewindOptions, 'state'> & { readonly from: SubscriptionStart; readonly dryRun: boolean },
): Promise<void> {
  const { topic, name, from, dryRun, state } = options;
  const send = (how: EtagOption & { readonly dryRun: boolean }): Promise<SubscriptionReset> =>
    withAdmin(options, (admin) =>
      admin.subscriptions.reset(topic, name, from, { ...actorOf(terminal, options), ...how, state }),
    );
  const effect = async (): Promise<string | null> => {
    const skipped = resetSum(await send({ dryRun: true }), 'skippedMessages');
    const losses = [
      ...(skipped > 0 ? [`skips ${count(skipped, 'message')}`] : []),
      ...(state === 'clear' ? ['removes the states of all groups'] : []),
    ];
    return losses.length === 0
      ? null
      : `This reset of ${name} of ${topic} ${losses.join(' and ')}.${from === 'latest' ? ' It also skips the messages that arrive before you answer.' : ''}`;
  };
  const seen = !dryRun && (await confirm(terminal, options, effect, atSubscription(options, name)));
  const reset = await send({ ...seen, dryRun });
  if (options.json) return writeJson(terminal, { ...reset, dryRun });
  await writeTable(terminal, reset.partitions, RESET);
  const again = count(resetSum(reset, 'repeatedMessages'), 'message');
  const leftOut = resetSum(reset, 'skippedMessages');
  const would = dryRun ? 'would be' : 'are';
  note(terminal, `\n${again} ${would} delivered again, ${leftOut.toLocaleString('en')} ${would} left out`);
  noteRemoved(
    terminal,
    reset.partitions.map(({ removedMessages }) => removedMessages),
  );
  if (dryRun) note(terminal, 'Nothing was changed. Without --dry-run the command does it.');
}

/** Says so if the subscription's start asks for removed messages. */
function noteRemoved(terminal: Terminal, counts: readonly (number | undefined)[]): void {
  const removed = counts.reduce((sum: number, one = 0) => sum + one, 0);
  if (removed > 0) note(terminal, removedText(removed));
}

const resetSum = (
  { partitions }: SubscriptionReset,
  figure: 'repeatedMessages' | 'skippedMessages',
): number => partitions.reduce((total, partition) => total + partition[figure], 0);

/** `subscription pause` and `subscription resume`. */
export async function pauseSubscription(
  terminal: Terminal,
  options: SubscriptionOptions & { readonly paused: boolean; readonly group?: string },
): Promise<void> {
  const { topic, name, paused, group } = options;
  const how = { ...actorOf(terminal, options), ...(group !== undefined && { group }) };
  let hint: string | undefined;
  const onHint = (text: string): void => {
    hint = text;
  };
  await withAdmin(options, (admin) =>
    paused
      ? admin.subscriptions.pause(topic, name, { ...how, onHint })
      : admin.subscriptions.resume(topic, name, how),
  );
  const what = group === undefined ? `subscription ${name} of ${topic}` : `group ${JSON.stringify(group)}`;
  await say(
    terminal,
    options,
    { paused, subscription: name, ...(group === undefined ? {} : { group }), hint },
    `${what} ${paused ? 'is paused' : 'is resumed'}`,
  );
  if (hint !== undefined) note(terminal, hint);
}

/** `subscription actions`: who did what, newest first. */
export async function subscriptionActions(
  terminal: Terminal,
  options: SubscriptionOptions & {
    readonly group?: string;
    readonly limit: number;
    readonly operatorsOnly?: boolean;
  },
): Promise<void> {
  const { topic, name, group, limit, operatorsOnly } = options;
  await reading(terminal, options, async (admin, call, outage) => {
    const actions = await admin.subscriptions.listActions(topic, name, {
      ...call,
      ...(group !== undefined && { group }),
      limit,
      operatorsOnly,
    });
    if (options.json) await writeJson(terminal, { actions, ...unknownField(outage) });
    else await writeTable(terminal, actions, ACTIONS, 'Nobody has done anything to this group.');
  });
}

/** `silent` counts the partitions that could not be asked. */
function describe(
  terminal: Terminal,
  options: TopOptions,
): Promise<SubscriptionDescription & { readonly outage: Outage; readonly silent: number }> {
  return reading(terminal, options, async (admin, call, outage) => {
    const described = await admin.subscriptions.get(options.topic, options.name, {
      ...call,
      topGroups: options.top,
    });
    return { ...described, outage, silent: noteRefused(terminal, described.partitions) };
  });
}

async function writeSettings(
  terminal: Terminal,
  options: TopicOptions,
  subscription: Subscription,
): Promise<void> {
  const { generation, backoffMilliseconds, backoffMaxMilliseconds } = subscription;
  const spread = subscription.retryForMilliseconds === undefined ? '' : ', spread at random';
  await writeFields(terminal, {
    Subscription: prose(`${subscription.name} of ${subscription.topic}`),
    State: stateText(subscription),
    'Begins at': startText(subscription.start),
    Resets: generation - 1,
    Lease: span(subscription.leaseMilliseconds),
    'A failing message': prose(poisonText(subscription)),
    'Pause after a failure': `${span(backoffMilliseconds)}, doubles up to ${span(backoffMaxMilliseconds)}${spread}`,
    Retention: prose(await retentionText(options, subscription)),
    Steps: prose(subscription.steps ? `yes, emits to ${subscription.emitsTo?.join(', ') || 'no topic'}` : ''),
    Timers: prose(subscription.timersInOrder ? 'in order with the messages' : ''),
  });
}

async function retentionText(
  options: TopicOptions,
  { retainUnread, expireAfterMilliseconds }: Subscription,
): Promise<string> {
  const waits = 'keeps messages at least until they are settled';
  if (retainUnread) return waits;
  if (expireAfterMilliseconds !== undefined)
    return `${waits}, or older than ${span(expireAfterMilliseconds)}`;
  // A failure here must not hide the other settings, or make a change look as if it had failed.
  const topics = await withAdmin(options, (admin) => admin.topics.list(detailCallOf(options))).catch(
    () => [],
  );
  const retentionMs = topics.find(({ name }) => name === options.topic)?.retentionMs;
  const age = retentionMs === undefined ? UNKNOWN : retentionMs === 0 ? 'no limit' : span(retentionMs);
  return `${waits}, or older than the topic's retention (${age})`;
}

function stateText({ ready, paused }: Subscription): string {
  if (!ready) return 'being changed';
  return paused ? 'paused' : 'ready';
}

function startText(start: SubscriptionStart): string {
  if (typeof start === 'string') return start;
  return 'offset' in start ? `offset ${start.offset}` : new Date(start.time).toISOString();
}

function poisonText({
  maxDeliveries,
  poisonPolicy,
  deadLetterTopic,
  retryForMilliseconds,
}: Subscription): string {
  const then = poisonPolicy === 'park' ? 'parks its group' : `goes to ${deadLetterTopic}`;
  if (retryForMilliseconds === undefined) return `${then} after ${count(maxDeliveries, 'failure')}`;
  return retryForMilliseconds === Number.MAX_SAFE_INTEGER
    ? `is retried for ever, but ${then} if it keeps crashing consumers`
    : `${then} after ${span(retryForMilliseconds)} of failures`;
}

async function writeLag(
  terminal: Terminal,
  { partitions, groups }: Pick<SubscriptionDescription, 'partitions' | 'groups'>,
): Promise<void> {
  const {
    unsettled,
    groupsParked,
    groupsBlocked,
    groupsRetrying,
    lost,
    consumers,
    isComplete,
    knowsConsumers,
  } = totalsOf(partitions);
  await writeTable(terminal, partitions, groupsRetrying > 0 ? LAG_WITH_RETRYING : LAG);
  if (groups.length > 0) {
    await write(terminal.stdout, '\n');
    await writeTable(terminal, groups, GROUPS);
  }
  const unsent = partitions.reduce((total, partition) => total + (partition.unsent ?? 0), 0);
  const facts = [
    `${sumText(unsettled, 'message', isComplete)} waiting`,
    `${sumText(groupsParked, 'group', isComplete)} parked`,
    ...(groupsRetrying > 0 ? [`${sumText(groupsRetrying, 'group', isComplete)} retrying`] : []),
    ...(groupsBlocked > 0 ? [`${sumText(groupsBlocked, 'group', isComplete)} blocked`] : []),
    sumText(consumers, 'consumer', knowsConsumers),
    ...(lost > 0 ? [`${sumText(lost, 'message', isComplete)} lost to retention`] : []),
    ...(unsent > 0 ? [`${sumText(unsent, 'message', isComplete)} unsent`] : []),
  ];
  await writeSummary(terminal, facts.join(', '));
  noteRemoved(
    terminal,
    partitions.map(({ removedBeforeStart }) => removedBeforeStart),
  );
}
