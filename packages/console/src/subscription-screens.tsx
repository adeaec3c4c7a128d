import type { Overview, SubscriptionSummary } from '@seriatim/protocol';
import { about, count } from '@seriatim/protocol/words';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { ActionLog } from './action-log.tsx';
import { call } from './api.ts';
import { byName, visibleName } from './bytes.ts';
import { type Coverage, hasLeader } from './coverage.ts';
import { WAIT_KINDS, WaitingGroups } from './group-lists.tsx';
import { isStale } from './live.ts';
import { Facts, Figure, GROUP_STATES, Loaded, noneOf, number, Table, Unknown } from './parts.tsx';
import { PauseButton } from './pause-button.tsx';
import { isOpen, RepairCard } from './repair-card.tsx';
import { askForCause, ResolveButtons } from './resolutions.tsx';
import { href } from './route.ts';
import { States } from './state-list.tsx';
import { SubscriptionSettings } from './subscription-settings.tsx';
import { Trend } from './trend.tsx';
import { useAnswer } from './use-answer.ts';

const ROWS_MAX = 50;

/** A subscription, with the partitions of its topic. */
type Row = SubscriptionSummary & Coverage;

function rowsOf({ topics, subscriptions }: Overview): Row[] {
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  return subscriptions.map((one) => {
    const { partitions = 0, silentPartitions = 0 } = byName.get(one.topic) ?? {};
    return { ...one, partitions, silentPartitions };
  });
}

/** A leader measures ages and rates only after somebody has asked for them. */
const measured = (row: Row, value: number | null, format = number) =>
  value === null && row.silentPartitions === 0 && !isStale.value ? (
    <span class="unknown">measuring</span>
  ) : (
    <Figure value={value} of={row} format={format} />
  );

/** Null if no consumer is known, but a partition that does not answer might have one. */
const consumersOf = ({ consumers, silentPartitions }: Row): number | null =>
  consumers === 0 && silentPartitions > 0 ? null : consumers;

const FIGURES: Readonly<Record<string, (row: Row) => ComponentChildren>> = {
  Unsettled: (row) => <Figure value={row.unsettled} of={row} />,
  Oldest: (row) =>
    measured(row, row.unsettled === 0 ? 0 : row.oldestUnsettledMs || null, (age) =>
      age === 0 ? 'none' : about(age),
    ),
  'Retrying groups': (row) => <Figure value={row.groupsRetrying ?? null} of={row} />,
  'Parked groups': (row) => <Figure value={row.groupsParked} of={row} />,
  'New per second': (row) => measured(row, row.ratesUnknown ? null : row.storedPerSecond),
  'Settled per second': (row) => measured(row, row.ratesUnknown ? null : row.settledPerSecond),
  Consumers: (row) => <Figure value={consumersOf(row)} />,
};

/** What an operator has to act on, in words. */
const troublesOf = (row: Row): string[] => [
  ...(row.lost > 0 ? ['lost messages'] : []),
  ...(row.groupsParked > 0 ? ['parked groups'] : []),
  ...(row.groupsRetrying ? ['retrying groups'] : []),
  ...(row.groupsBlocked > 0 ? ['stuck emits'] : []),
  ...(row.unsettled > row.parkedMessages && consumersOf(row) === 0 ? ['backlog without consumers'] : []),
];

/**
 * Subscriptions in trouble come first, then those that might be in trouble. Sorting by orders of
 * magnitude keeps rows from changing places every second.
 */
function urgency(row: Row): number {
  const magnitude = Math.max(3, String(row.unsettled).length);
  if (row.lost > 0 || row.groupsParked + row.groupsBlocked > 0) return 300 + magnitude;
  if (troublesOf(row).length > 0) return 200 + magnitude;
  return row.silentPartitions > 0 ? 100 + magnitude : magnitude;
}

const Badges = ({ row }: { row: Row }) => (
  <span class="badges">
    {troublesOf(row).map((trouble) => (
      <span class="badge bad">{trouble}</span>
    ))}
    {row.silentPartitions > 0 && (
      <span class="badge warning">
        {row.silentPartitions < row.partitions ? 'state partly unknown' : 'state unknown'}
      </span>
    )}
    {row.paused && <span class="badge warning">paused</span>}
  </span>
);

export function SubscriptionsScreen({ overview }: { overview: Overview }) {
  const [filter, setFilter] = useState('');
  const all = rowsOf(overview);
  const rows = all
    .filter(({ topic, name }) => `${topic} / ${name}`.includes(filter))
    .sort((a, b) => urgency(b) - urgency(a));
  return (
    <>
      <h1>Subscriptions</h1>
      <p class="lead">
        A message is unsettled until a consumer has handled it, or it is left out or lost. Subscriptions in
        trouble come first.
      </p>
      <label>
        Filter by name
        <input type="search" onInput={({ currentTarget }) => setFilter(currentTarget.value)} />
      </label>
      <Table
        rows={rows.slice(0, ROWS_MAX)}
        empty={all.length === 0 ? noneOf('subscriptions') : 'No name in the list matches the filter.'}
        columns={{
          Subscription: (row) => (
            <>
              <a href={href('subscriptions', row.topic, row.name)}>
                {row.topic} / {row.name}
              </a>{' '}
              <Badges row={row} />
            </>
          ),
          ...FIGURES,
        }}
      />
      {rows.length > ROWS_MAX && (
        <p class="muted">
          These are the {ROWS_MAX} most urgent of {rows.length}. Use the filter to find others.
        </p>
      )}
    </>
  );
}

export function SubscriptionScreen({
  overview,
  topic,
  name,
}: {
  overview: Overview;
  topic: string;
  name: string;
}) {
  const settings = useAnswer(
    async (signal) =>
      (await call('ListSubscriptions', { topic }, signal)).subscriptions.find((one) => one.name === name) ??
      null,
    [topic, name],
    10_000,
  );
  const summary = rowsOf(overview).find((one) => one.topic === topic && one.name === name);
  if (summary === undefined)
    return hasLeader(overview) && !isStale.value ? (
      <p class="notice warning">
        There is no subscription {visibleName(topic)} / {visibleName(name)} that you may see.
      </p>
    ) : (
      <Unknown>
        This node knows no subscription {visibleName(topic)} / {visibleName(name)}, but its list might be out
        of date.
      </Unknown>
    );
  const repair = overview.repairs.find((one) => one.topic === topic && one.subscription === name);
  return (
    <>
      <div class="row middle">
        <h1 class="wide">
          Subscription {topic} / {name} <Badges row={summary} />
        </h1>
        <PauseButton of={summary} />
      </div>
      <section class="card figures" aria-label="Figures">
        <Facts
          facts={{
            ...Object.fromEntries(Object.entries(FIGURES).map(([label, figure]) => [label, figure(summary)])),
            'Ready groups': <Figure value={summary.groupsReady ?? null} of={summary} />,
            'Running groups': <Figure value={summary.groupsRunning ?? null} of={summary} />,
            ...(summary.lost > 0 && { 'Lost to retention': <Figure value={summary.lost} of={summary} /> }),
          }}
        />
        <Trend topic={topic} name={name} />
      </section>
      {summary.silentPartitions === 0 && !(repair && isOpen(repair)) && (
        <>
          <RepairAll of={summary} retrying={false} />
          <RepairAll of={summary} retrying />
        </>
      )}
      {repair && <RepairCard repair={repair} hasTitle />}
      <h2>Settings</h2>
      <Loaded answer={settings}>
        {(info) => info && <SubscriptionSettings overview={overview} info={info} />}
      </Loaded>
      <Waiting topic={topic} name={name} />
      <SlowestGroups topic={topic} name={name} />
      <States topic={topic} name={name} hasSteps={settings.value?.steps === true} />
      <ActionLog topic={topic} name={name} />
    </>
  );
}

function RepairAll({ of, retrying }: { of: SubscriptionSummary; retrying: boolean }) {
  const { topic, name: subscription, groupsParked, groupsRetrying = 0, parkedMessages, unsettled } = of;
  const groups = retrying ? groupsRetrying : groupsParked;
  if (groups === 0) return null;
  const waiting = retrying ? unsettled - parkedMessages : parkedMessages;
  const all = { id: 'all', text: 'All causes', topic, subscription, groups, waiting, retrying };
  return (
    <section class="card">
      <p>
        <a href={href('parked')}>Repair the {retrying ? 'retrying' : 'parked'} groups cause by cause</a>, or
        all at once:
      </p>
      <ResolveButtons
        isQuiet
        topic={topic}
        retry={`Retry ${count(groups, 'group')}${retrying ? ' now' : ''}`}
        ask={(resolution) => askForCause(all, resolution)}
      />
    </section>
  );
}

function Waiting({ topic, name }: { topic: string; name: string }) {
  const [kind, setKind] = useState(0);
  return (
    <>
      <div class="row">
        <h2 class="wide">Waiting groups</h2>
        <label>
          Kind
          <select onChange={({ currentTarget }) => setKind(currentTarget.selectedIndex)}>
            {WAIT_KINDS.map((word) => (
              <option key={word}>{word}</option>
            ))}
          </select>
        </label>
      </div>
      <WaitingGroups key={kind} topic={topic} name={name} kind={kind} prefix="" />
    </>
  );
}

function SlowestGroups({ topic, name }: { topic: string; name: string }) {
  const [asked, setAsked] = useState(0);
  // This reads records, so it is not repeated by itself. The first look reads only the oldest.
  const answer = useAnswer(
    (signal) => call('DescribeSubscription', { topic, name, topGroups: 10, quick: asked === 0 }, signal),
    [asked],
  );
  return (
    <>
      <div class="row">
        <h2 class="wide">Slowest groups</h2>
        <button type="button" onClick={() => setAsked(asked + 1)}>
          Look deeper
        </button>
      </div>
      <Loaded answer={answer}>
        {({ groups, partitions }) => {
          const silent = partitions.filter(({ code }) => code !== '').length;
          if (silent === partitions.length)
            return <Unknown>The slowest groups are unknown, because no partition answers.</Unknown>;
          const consumers = new Set(partitions.flatMap(({ consumerNames }) => consumerNames));
          return (
            <>
              {silent > 0 && (
                <Unknown>
                  {silent} of {partitions.length} partitions did not answer. The list has only the groups of
                  the other partitions.
                </Unknown>
              )}
              <Table
                rows={groups}
                empty={`No group ${silent > 0 ? 'in the other partitions ' : ''}has unsettled messages.`}
                columns={{
                  Group: ({ group }) => <a href={href('group', topic, name, group)}>{visibleName(group)}</a>,
                  State: ({ state }) => GROUP_STATES[state],
                  Unsettled: ({ unsettled }) => unsettled,
                  Partition: ({ partition }) => partition,
                }}
              />
              <p class="muted">
                Consumers:{' '}
                {[...consumers].sort(byName).map(visibleName).join(', ') || (silent > 0 ? 'unknown' : 'none')}
              </p>
            </>
          );
        }}
      </Loaded>
    </>
  );
}
