import type { ExplainGroupResponse, GroupSteps, Overview } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { ActionLog } from './action-log.tsx';
import { call, type Json } from './api.ts';
import { byName, decoded, indented, visible, visibleName } from './bytes.ts';
import { Head } from './cause-row.tsx';
import { hasLeader, isPartial } from './coverage.ts';
import { DeleteGroupButton } from './delete-group.tsx';
import { ActorFields, question, who } from './dialog.tsx';
import { ParkedGroups, TopicGroups } from './group-lists.tsx';
import { may } from './live.ts';
import { Facts, GROUP_STATES, number, onFields, Table, Time, UnknownValue } from './parts.tsx';
import { askForGroup, askForSends, askForState, ResolveButtons } from './resolutions.tsx';
import { href, route } from './route.ts';
import { Timeline } from './timeline.tsx';
import { Timers } from './timer-list.tsx';
import { type Answer, useAnswer } from './use-answer.ts';

type Explanation = Json<ExplainGroupResponse>;
type Place = { topic: string; name: string; group: string };

/** In these states, a failed message gets another attempt without an operator. */
const RETRYING_STATES = ['ready', 'leased', 'waits for a retry', 'waits for its consumer'];

/**
 * Explains the group with this name. If there is none, or the address ends with `/list`, it lists
 * the groups whose names begin with the name.
 */
export function GroupScreen({ overview, topic, name, group }: Place & { overview: Overview }) {
  const chosen =
    topic === ''
      ? `${overview.causes[0]?.topic} / ${overview.causes[0]?.subscription}`
      : `${topic} / ${name}`;
  const [first] = useState(chosen);
  const names = overview.subscriptions.map((one) => `${one.topic} / ${one.name}`);
  const find = onFields((field) =>
    location.assign(href('group', ...field('subscription').split(' / '), field('group'))),
  );
  const place = { topic, name, group };
  const isSearch = group === '' || route.value[4] === 'list';
  const answer = useAnswer(
    async (signal) => (isSearch ? undefined : call('ExplainGroup', place, signal)),
    [place],
    isSearch ? 0 : 1_000,
  );
  const isList = isSearch || answer.error?.code === 'UNKNOWN_GROUP';
  const form = (
    <form class="row" onSubmit={find}>
      <label>
        Subscription
        <select name="subscription" required>
          {names
            .sort((a, b) => Number(b === first) - Number(a === first))
            .map((one) => (
              <option key={one}>{one}</option>
            ))}
        </select>
      </label>
      <label class="wide">
        Name of the group, or the start of its name (empty: all parked groups)
        <input name="group" defaultValue={group} />
      </label>
      <button type="submit">Find</button>
    </form>
  );
  return (
    <>
      <h1>{isList ? 'Find a group' : `Group ${visibleName(group)}`}</h1>
      {isList && form}
      {isList && !isSearch && <p>No group has exactly the name "{visibleName(group)}".</p>}
      {isList ? (
        topic !== '' && <Matches overview={overview} {...place} />
      ) : (
        <>
          <p class="lead">
            Subscription{' '}
            <a href={href('subscriptions', topic, name)}>
              {visibleName(topic)} / {visibleName(name)}
            </a>
          </p>
          <Group overview={overview} place={place} answer={answer} />
          <h2>Find another group</h2>
          {form}
        </>
      )}
    </>
  );
}

function Matches({ overview, topic, name, group: prefix }: Place & { overview: Overview }) {
  const beginning = prefix && ` that begin with "${visibleName(prefix)}"`;
  return (
    <>
      <h2>Parked groups{beginning}</h2>
      <ParkedGroups topic={topic} name={name} prefix={prefix} />
      {prefix !== '' && (
        <>
          <h2>Groups in any state{beginning}</h2>
          <TopicGroups
            key={`${topic}/${prefix}`}
            overview={overview}
            topic={topic}
            name={name}
            prefix={prefix}
          />
        </>
      )}
    </>
  );
}

function Group({
  overview,
  place,
  answer,
}: {
  overview: Overview;
  place: Place;
  answer: Answer<Explanation | undefined>;
}) {
  const { topic, name, group } = place;
  const { value: found, error } = answer;
  const similar = (
    <p>
      <a href={href('group', topic, name, group, 'list')}>
        List the groups that begin with "{visibleName(group)}"
      </a>
    </p>
  );
  // The key keeps its page while the group is unknown for a moment.
  const timeline = <Timeline key="timeline" place={place} found={found} />;
  if (found === undefined) {
    // Without a leader, a node that does not know the group answers only after a long wait.
    const reason = error?.message ?? (hasLeader(overview) ? '' : 'the cluster has no leader');
    if (reason === '') return <p class="muted">Loading …</p>;
    return (
      <>
        <p class="notice warning">The state of this group is unknown: {reason}.</p>
        {timeline}
        {similar}
      </>
    );
  }
  const state = found.postponed ? 'postponed' : GROUP_STATES[found.state];
  const isParked = state === 'parked';
  const isBlocked = Boolean(found.steps?.stuckSend);
  const waits = state === 'paused' || found.postponed || isBlocked;
  const isFailing = isParked || found.failures > 0;
  const isRetrying = isFailing && RETRYING_STATES.includes(GROUP_STATES[found.state] ?? '');
  const isResolvable = isParked || isRetrying || (waits && found.lastSequence > found.settledSequence);
  // A state that can't be read for now may be sound, so only a damaged one is replaced unseen.
  const isCorrectable = found.steps?.stateCode === '' || found.steps?.stateCode === 'RECORDS_DAMAGED';
  // A node counts lost messages per subscription. It does not store which groups they were of.
  const lost = overview.subscriptions.find((one) => one.topic === topic && one.name === name)?.lost ?? 0;
  const mayHaveLost = lost > 0 && found.settledSequence > 0;
  const settledTone = mayHaveLost ? '' : 'good';
  const details = <Details overview={overview} place={place} found={found} />;
  return (
    <>
      <section class="card">
        <p>
          <span
            class={`badge ${isParked ? 'bad' : isFailing ? 'warning' : found.state === 0 ? settledTone : ''}`}
          >
            {state}
          </span>{' '}
          {isBlocked && (
            <>
              <span class="badge bad">blocked</span>{' '}
            </>
          )}
          {found.headReplaced && (
            <>
              <span class="badge warning">replaced</span>{' '}
            </>
          )}
          {visible(found.next)}
        </p>
        {isFailing && <Attempts found={found} />}
        {!found.postponed && <Head of={found} />}
        {(found.failures === 0 || found.postponed) && found.why && <pre>{visible(found.why)}</pre>}
        <Strip found={found} isParked={isParked} settledTone={settledTone} />
        {mayHaveLost && (
          <p class="notice warning">
            Retention removed {isPartial(overview, topic) && 'at least '}
            {count(lost, 'message')} before this subscription settled them. Some of them might be of this
            group: they count as settled too.
          </p>
        )}
        {(found.failures === 0 || found.postponed) && found.headValue && (
          <>
            <p class="muted">The beginning of its first waiting message:</p>
            <pre>{indented(decoded(found.headValue))}</pre>
          </>
        )}
        <div class="row middle">
          {isResolvable && (
            <ResolveButtons
              topic={topic}
              retry={isRetrying ? 'Retry now' : 'Retry'}
              isOneGroup
              hasFailed={found.failures > 0}
              ask={(resolution) => askForGroup(place, found, resolution, isRetrying && !waits)}
            />
          )}
          {isBlocked && may('resolve', topic) && (
            <button type="button" class="risky" onClick={() => askForSends(place, found)}>
              Discard its stuck sends …
            </button>
          )}
          <DeleteGroupButton topic={topic} group={group} />
          {isCorrectable && may('resolve', topic) && (
            <button type="button" class="risky" onClick={() => askForState(place, found)}>
              Correct its state …
            </button>
          )}
          {!isParked && found.settledSequence > 0 && may('admin', topic) && (
            <button type="button" onClick={() => askToRewind(place, found)}>
              Rewind: deliver again …
            </button>
          )}
          {may('read', topic) && <a href={href('topics', topic, group)}>Read its messages</a>}
        </div>
      </section>
      {!isFailing && details}
      {timeline}
      <ActionLog {...place} />
      {isFailing && details}
      {similar}
    </>
  );
}

function Attempts({ found }: { found: Explanation }) {
  const { failingSinceMs = 0, failures } = found;
  return (
    <Facts
      facts={{
        'Next attempt': nextAttemptOf(found),
        'Failed attempts': failures,
        ...(failingSinceMs > 0 && { 'Failing since': <Time at={failingSinceMs} /> }),
      }}
    />
  );
}

function nextAttemptOf({ state, steps, untilMs }: Explanation): ComponentChildren {
  switch (GROUP_STATES[state]) {
    case 'parked':
      return 'when you resolve it';
    case 'paused':
      return 'after the pause';
    case 'goes to the dead-letter topic':
      return 'none';
    case 'leased':
      return 'runs now';
    case 'moving':
      return 'after the move';
    default:
      if (steps?.stuckSend) return 'after its stuck sends';
      return untilMs > 0 ? <Time at={untilMs} /> : 'when a consumer is free';
  }
}

const Details = ({
  overview,
  place: { topic, group },
  found,
}: {
  overview: Overview;
  place: Place;
  found: Explanation;
}) => (
  <>
    <h2>Details</h2>
    <section class="card">
      <Facts
        facts={{
          'Consumer that has it': visibleName(found.consumer) || 'none',
          Partition: found.partition,
          'Awake or asleep': <SleepState topic={topic} group={group} />,
          ...(found.sinceMs > 0 && { 'State began': <Time at={found.sinceMs} /> }),
          ...(found.postponed && { 'Postponed until': <Time at={found.untilMs} /> }),
        }}
      />
      <p class="muted">Memory: {found.memory?.why ?? <UnknownValue />}</p>
      <p class="muted">
        A settled message is not delivered again. A consumer has handled it, or it was left out: by an
        operator, as a dead letter, by retention, or because the subscription starts after it.
      </p>
    </section>
    {found.steps && <Steps {...found.steps} />}
    {(found.timers.length > 0 || found.timersUnknown) && (
      <Timers overview={overview} topic={topic} group={group} />
    )}
  </>
);

const Steps = ({ state, stateCode, unsent }: Json<GroupSteps>) => (
  <>
    <h2>Stored state</h2>
    <pre class="card">
      {stateCode ? `(it can't be read: ${stateCode})` : indented(decoded(state)) || '(none)'}
    </pre>
    <h2>Unsent messages</h2>
    <Table
      rows={unsent.toSorted((a, b) => byName(a.topic, b.topic) || byName(a.group, b.group))}
      columns={{
        'To topic': ({ topic }) => topic,
        'To group': ({ group }) => visibleName(group),
        Messages: ({ messages }) => messages,
        'Last error': ({ code }) => code,
      }}
      empty="No message of this group waits to be sent."
    />
  </>
);

function SleepState({ topic, group }: Omit<Place, 'name'>) {
  const request = { topic, group };
  const found = useAnswer((signal) => call('GetRoute', request, signal), [request], 2_000).value?.route;
  if (!found) return <UnknownValue />;
  return found.asleep ? 'asleep, until its next message' : 'awake';
}

/** The group's sequences from left to right. A short range still gets room for its label. */
function Strip({
  found: { settledSequence: settled, deliveredSequence, lastSequence: last },
  isParked,
  settledTone,
}: {
  found: Explanation;
  isParked: boolean;
  settledTone: string;
}) {
  const taken = Math.min(last, isParked ? settled + 1 : Math.max(settled, deliveredSequence));
  const ranges = [
    { name: 'settled', tone: settledTone, from: 1, to: settled },
    { name: isParked ? 'parked' : 'leased', tone: isParked ? 'bad' : '', from: settled + 1, to: taken },
    { name: 'waiting', tone: 'warning', from: taken + 1, to: last },
  ];
  return (
    <ol class="strip" aria-label="Messages of the group">
      {ranges
        .filter(({ from, to }) => from <= to)
        .map(({ name, tone, from, to }) => (
          <li class={tone} style={{ flexGrow: String(to - from + 1) }}>
            <strong>{name}</strong> {from === to ? `#${number(to)}` : `#${number(from)} to #${number(to)}`}
          </li>
        ))}
    </ol>
  );
}

function askToRewind(place: Place, { settledSequence, steps }: Explanation): void {
  question.value = {
    title: `Rewind group ${visibleName(place.group)}`,
    button: 'Rewind the group',
    isDangerous: true,
    body: (
      <>
        <p>Delivers settled messages again, in order. Consumers then handle them a second time.</p>
        <label>
          From message number
          <input
            name="sequence"
            type="number"
            required
            min={1}
            max={settledSequence}
            defaultValue={String(settledSequence)}
          />
        </label>
        {steps && (
          <label>
            The handlers also emit again. What happens to the group's state?
            <select name="state" required>
              <option value="">Choose …</option>
              <option value="1">Keep it</option>
              <option value="2">Clear it</option>
            </select>
          </label>
        )}
        <ActorFields />
      </>
    ),
    act: async (field) => {
      const { repeatedMessages } = await call('RewindGroup', {
        ...place,
        sequence: Number(field('sequence')),
        ...(steps && { state: Number(field('state')) }),
        who: who(),
        why: field('why'),
      });
      return `${count(repeatedMessages, 'message')} will be delivered again.`;
    },
  };
}
