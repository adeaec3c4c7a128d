import type { Overview, SubscriptionSummary } from '@seriatim/protocol';
import { about, count } from '@seriatim/protocol/words';
import { useState } from 'preact/hooks';
import { ActionLog } from './action-log.tsx';
import { call } from './api.ts';
import { Chart } from './chart.tsx';
import { history } from './live.ts';
import { Facts, GROUP_STATES, Loaded, Table } from './parts.tsx';
import { isOpen, RepairCard } from './repair-card.tsx';
import { askForCause, ResolveButtons } from './resolutions.tsx';
import { href } from './route.ts';
import { useAnswer } from './use-answer.ts';

const ROWS_MAX = 50;

const FIGURES: Readonly<Record<string, (one: SubscriptionSummary) => string | number>> = {
  Unsettled: ({ unsettled }) => unsettled,
  Oldest: ({ oldestUnsettledMs }) => (oldestUnsettledMs === 0 ? '-' : about(oldestUnsettledMs)),
  'Parked groups': ({ groupsParked }) => groupsParked,
  'New per second': ({ storedPerSecond }) => storedPerSecond,
  'Settled per second': ({ settledPerSecond }) => settledPerSecond,
  Consumers: ({ consumers }) => consumers,
};

/** Sorting by orders of magnitude keeps rows from changing places every second. */
const urgency = ({ groupsParked, unsettled }: SubscriptionSummary): number =>
  (groupsParked > 0 ? 100 : 0) + Math.max(3, String(unsettled).length);

export function SubscriptionsScreen({ overview }: { overview: Overview }) {
  const [filter, setFilter] = useState('');
  const rows = overview.subscriptions
    .filter(({ topic, name }) => `${topic} / ${name}`.includes(filter))
    .sort((a, b) => urgency(b) - urgency(a));
  return (
    <>
      <h1>Subscriptions</h1>
      <p class="lead">
        A message is unsettled until a consumer has handled it, or an operator has left it out.
      </p>
      <label>
        Filter by name
        <input type="search" onInput={({ currentTarget }) => setFilter(currentTarget.value)} />
      </label>
      <Table
        rows={rows.slice(0, ROWS_MAX)}
        empty="No subscriptions."
        columns={{
          Subscription: ({ topic, name, paused }) => (
            <>
              <a href={href('subscriptions', topic, name)}>
                {topic} / {name}
              </a>{' '}
              {paused && <span class="badge warning">paused</span>}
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
  const find = ({ subscriptions }: Pick<Overview, 'subscriptions'>) =>
    subscriptions.find((one) => one.topic === topic && one.name === name);
  const summary = find(overview);
  if (summary === undefined)
    return (
      <p class="notice warning">
        There is no subscription {topic} / {name} that you may see.
      </p>
    );
  const times = history.map(({ timeMs }) => timeMs / 1_000);
  const past = history.map(find);
  const line = (figure: 'unsettled' | 'storedPerSecond' | 'settledPerSecond') =>
    past.map((one) => one?.[figure] ?? 0);
  const all = {
    id: 'all',
    text: 'All causes',
    topic,
    subscription: name,
    groups: summary.groupsParked,
    waiting: summary.parkedMessages,
  };
  const repair = overview.repairs.find((one) => one.topic === topic && one.subscription === name);
  return (
    <>
      <h1>
        Subscription {topic} / {name} {summary.paused && <span class="badge warning">paused</span>}
      </h1>
      <section class="card">
        <Facts
          facts={Object.fromEntries(
            Object.entries(FIGURES).map(([label, figure]) => [label, figure(summary)]),
          )}
        />
        <div class="pair">
          <Chart times={times} lines={{ 'Unsettled messages': line('unsettled') }} />
          <Chart
            times={times}
            lines={{
              'New per second': line('storedPerSecond'),
              'Settled per second': line('settledPerSecond'),
            }}
          />
        </div>
      </section>
      {all.groups > 0 && !(repair && isOpen(repair)) && (
        <section class="card">
          <p>
            <a href={href('parked')}>Repair the parked groups cause by cause</a>, or all at once:
          </p>
          <ResolveButtons
            isQuiet
            topic={topic}
            retry={`Retry ${count(all.groups, 'group')}`}
            ask={(resolution) => askForCause(all, resolution)}
          />
        </section>
      )}
      {repair && <RepairCard repair={repair} hasTitle />}
      <SlowestGroups topic={topic} name={name} />
      <ActionLog topic={topic} name={name} />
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
        {({ groups, partitions }) => (
          <>
            <Table
              rows={groups}
              empty="No group has unsettled messages."
              columns={{
                Group: ({ group }) => <a href={href('group', topic, name, group)}>{group}</a>,
                State: ({ state }) => GROUP_STATES[state],
                Unsettled: ({ unsettled }) => unsettled,
                Partition: ({ partition }) => partition,
              }}
            />
            <p class="muted">
              Consumers:{' '}
              {[...new Set(partitions.flatMap(({ consumerNames }) => consumerNames))].join(', ') || 'none'}
            </p>
          </>
        )}
      </Loaded>
    </>
  );
}
