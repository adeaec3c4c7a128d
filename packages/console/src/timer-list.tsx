/** The pending timers of a topic or of one group. */
import type { Overview, PendingTimer } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { useState } from 'preact/hooks';
import { call } from './api.ts';
import { byName, visibleName } from './bytes.ts';
import { askToCancel } from './cancel-timer.tsx';
import { hasLeader, isPartial } from './coverage.ts';
import { may } from './live.ts';
import { Loaded, number, onFields, Table, Time, Unknown } from './parts.tsx';
import { href } from './route.ts';
import { readTimer, TimerContent } from './timer-content.tsx';
import { useAnswer } from './use-answer.ts';

/** The lengths of a list: at first, and after each request for more. A node lists at most 1,000. */
const LENGTHS = [10, 100, 1_000];
/** To list a topic's timers, the leaders read the records of sleeping groups from disk. */
const [TOPIC_REPEAT_MILLISECONDS, GROUP_REPEAT_MILLISECONDS] = [10_000, 2_000];

interface Place {
  readonly overview: Overview;
  readonly topic: string;
  /** Empty: all groups. */
  readonly group: string;
}

/** A section with its heading. With `hasSearch`, the user can choose another group. */
export function Timers({ hasSearch = false, ...place }: Place & { hasSearch?: boolean }) {
  const { topic } = place;
  const [group, setGroup] = useState(place.group);
  const mayList = may('consume', topic) || may('resolve', topic);
  return (
    <>
      <h2>Timers</h2>
      {mayList && hasSearch && (
        <form class="row" onSubmit={onFields((field) => setGroup(field('group')))}>
          <label>
            Only those of this group
            <input name="group" placeholder="all groups" defaultValue={place.group} />
          </label>
          <button type="submit">List timers</button>
        </form>
      )}
      {mayList ? (
        <ListIfKnown {...place} group={group} />
      ) : (
        <p class="card muted">
          To list them, you need the grant consume:{topic} or resolve:{topic}.
        </p>
      )}
    </>
  );
}

/** Without a leader, a node would refuse the list only after a long wait. So this does not ask. */
function ListIfKnown({ overview, topic, group }: Place) {
  if (!hasLeader(overview))
    return <Unknown>The timers are unknown, because the cluster has no leader.</Unknown>;
  if (group === '' && isPartial(overview, topic))
    return (
      <Unknown>
        The timers are unknown, because a partition does not answer. You can still list those of a group in
        another partition.
      </Unknown>
    );
  return <List key={group} topic={topic} group={group} />;
}

function List({ topic, group }: Omit<Place, 'overview'>) {
  const [step, setStep] = useState(0);
  const request = { topic, ...(group !== '' && { group }), limit: LENGTHS[step] ?? 0 };
  const repeat = group === '' ? TOPIC_REPEAT_MILLISECONDS : GROUP_REPEAT_MILLISECONDS;
  const answer = useAnswer((signal) => call('ListTimers', request, signal), [request], repeat);
  const ofGroup = group === '' ? '' : ` in group "${visibleName(group)}"`;
  return (
    <Loaded answer={answer}>
      {({ timers, total, held }) => (
        <>
          {held && (
            <p class="notice warning">
              This topic holds its timers, so none of them fires. To let them fire:{' '}
              <code>npx seriatim topic alter {topic} --hold-timers 0</code>
            </p>
          )}
          <div class="timers">
            <Table
              rows={timers.toSorted((a, b) => a.dueMs - b.dueMs || byName(a.group, b.group))}
              keyOf={(timer) => JSON.stringify(timer)}
              empty={`No timer is pending${ofGroup}.`}
              columns={columnsOf(topic, group)}
            />
          </div>
          {timers.length > 0 && (
            <div class="row middle">
              {total > timers.length && step < LENGTHS.length - 1 && (
                <button type="button" onClick={() => setStep(step + 1)}>
                  More timers
                </button>
              )}
              <span class="muted wide">
                {total > timers.length && `The earliest ${number(timers.length)} of `}
                {count(total, 'pending timer')}
                {ofGroup}.{!mayCancel(topic) && ` To cancel one, you need the grant resolve:${topic}.`}
                {!may('read', topic) && ` To read a timer's message, you need the grant read:${topic}.`}
              </span>
            </div>
          )}
        </>
      )}
    </Loaded>
  );
}

const mayCancel = (topic: string): boolean => may('resolve', topic) || may('produce', topic);

const columnsOf = (topic: string, group: string) => ({
  Timer: ({ name }: PendingTimer) => visibleName(name),
  ...(group === '' && {
    Group: (timer: PendingTimer) => (
      <a href={href('topics', topic, timer.group)}>{visibleName(timer.group)}</a>
    ),
  }),
  Due: ({ dueMs }: PendingTimer) => <Time at={dueMs} />,
  'Set by': ({ subscription }: PendingTimer) =>
    subscription === '' ? 'a producer' : `a step of ${subscription}`,
  'Its message': (timer: PendingTimer) =>
    may('read', topic) ? <Message topic={topic} timer={timer} /> : count(timer.messageBytes, 'byte'),
  ...(mayCancel(topic) && {
    Action: (timer: PendingTimer) => (
      <button type="button" class="risky" onClick={() => askToCancel(topic, timer)}>
        Cancel …
      </button>
    ),
  }),
});

/** It asks the node only while it is open. */
function Message({ topic, timer }: { topic: string; timer: PendingTimer }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{count(timer.messageBytes, 'byte')}</summary>
      {isOpen && <TimerContent read={(signal) => readTimer(topic, timer, signal)} />}
    </details>
  );
}
