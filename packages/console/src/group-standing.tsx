/** How far one subscription is with a group, and what an operator can do about it. */
import type { ExplainGroupResponse, GroupSteps, Overview, Route } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import type { ComponentChildren } from 'preact';
import { call, type Json } from './api.ts';
import { byName, decoded, indented, visible, visibleName } from './bytes.ts';
import { askToCancelMessages } from './cancel-messages.tsx';
import { Head } from './cause-row.tsx';
import { isPartial } from './coverage.ts';
import { ActorFields, question, who } from './dialog.tsx';
import { Facts, GROUP_STATES, number, Table, Time, UnknownValue } from './parts.tsx';
import { askForGroup, askForSends, askForState, ResolveButtons } from './resolutions.tsx';
import { GuardedButton } from './rights.tsx';
import type { Place } from './timeline-page.ts';
import { Unchecked } from './unchecked.tsx';

type Explanation = Json<ExplainGroupResponse>;

/** In these states, a failed message gets another attempt without an operator. */
const RETRYING_STATES = ['ready', 'leased', 'waits for a retry', 'waits for its consumer'];

const stateOf = ({ postponed, state }: Explanation) => (postponed ? 'postponed' : GROUP_STATES[state]);

export const hasFailed = (found: Explanation): boolean => stateOf(found) === 'parked' || found.failures > 0;

export function StateBadge({ found, settledTone = '' }: { found: Explanation; settledTone?: string }) {
  const state = stateOf(found);
  const tone =
    state === 'parked' ? 'bad' : hasFailed(found) ? 'warning' : found.state === 0 ? settledTone : '';
  return <span class={`badge ${tone}`}>{state}</span>;
}

export function Standing({
  overview,
  place,
  found,
}: {
  overview: Overview;
  place: Place;
  found: Explanation;
}) {
  const { topic, name } = place;
  const state = stateOf(found);
  const isParked = state === 'parked';
  const isBlocked = Boolean(found.steps?.stuckSend);
  const waits = state === 'paused' || found.postponed || isBlocked;
  const isFailing = hasFailed(found);
  const isRetrying = isFailing && RETRYING_STATES.includes(GROUP_STATES[found.state] ?? '');
  const isResolvable = isParked || isRetrying || (waits && found.lastSequence > found.settledSequence);
  // A state that can't be read for now may be sound, so only a damaged one is replaced unseen.
  const isCorrectable = found.steps?.stateCode === '' || found.steps?.stateCode === 'RECORDS_DAMAGED';
  // A node counts lost messages per subscription. It does not store which groups they were of.
  const lost = overview.subscriptions.find((one) => one.topic === topic && one.name === name)?.lost ?? 0;
  const mayHaveLost = lost > 0 && found.settledSequence > 0;
  const settledTone = mayHaveLost ? '' : 'good';
  return (
    <section class="card">
      <p>
        <StateBadge found={found} settledTone={settledTone} />{' '}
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
          {count(lost, 'message')} before this subscription settled them. Some of them might be of this group:
          they count as settled too.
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
        {(state === 'leased' || !isResolvable) && found.lastSequence > found.settledSequence && (
          <GuardedButton
            needs={['consume', 'resolve']}
            topic={topic}
            class="risky"
            onClick={() => askToCancelMessages(place, found)}
          >
            Cancel messages …
          </GuardedButton>
        )}
        {isBlocked && (
          <GuardedButton
            needs={['resolve']}
            topic={topic}
            class="risky"
            onClick={() => askForSends(place, found)}
          >
            Discard its stuck sends …
          </GuardedButton>
        )}
        {isCorrectable && (
          <GuardedButton
            needs={['resolve']}
            topic={topic}
            class="risky"
            onClick={() => askForState(place, found)}
          >
            Correct its state …
          </GuardedButton>
        )}
        {!isParked && found.settledSequence > 0 && (
          <GuardedButton needs={['admin']} topic={topic} onClick={() => askToRewind(place, found)}>
            Rewind: deliver again …
          </GuardedButton>
        )}
      </div>
    </section>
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

export const Details = ({ route, found }: { route: Route | undefined; found: Explanation }) => (
  <>
    <h2>Details</h2>
    <section class="card">
      <Facts
        facts={{
          'Consumer that has it': visibleName(found.consumer) || 'none',
          Partition: found.partition,
          'Awake or asleep': route ? (
            route.asleep ? (
              'asleep, until its next message'
            ) : (
              'awake'
            )
          ) : (
            <UnknownValue />
          ),
          ...(found.sinceMs > 0 && { 'State began': <Time at={found.sinceMs} /> }),
          ...(found.postponed && { 'Postponed until': <Time at={found.untilMs} /> }),
        }}
      />
      <p class="muted">Memory: {found.memory?.why ?? <UnknownValue />}</p>
      <p class="muted">
        A settled message is not delivered again. A consumer has handled it, or it was left out: by an
        operator or a cancel, as a dead letter, by retention, or because the subscription starts after it.
      </p>
    </section>
    {found.steps && <Steps {...found.steps} />}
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

function askToRewind(place: Place, { settledSequence, steps, etag = '' }: Explanation): void {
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
        <Unchecked etag={etag} />
        <ActorFields />
      </>
    ),
    act: async (field) => {
      const { repeatedMessages } = await call('RewindGroup', {
        ...place,
        etag,
        sequence: Number(field('sequence')),
        ...(steps && { state: Number(field('state')) }),
        who: who(),
        why: field('why'),
      });
      return `${count(repeatedMessages, 'message')} will be delivered again.`;
    },
  };
}
