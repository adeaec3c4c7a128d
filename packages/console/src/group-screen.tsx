import type { ExplainGroupResponse, Overview } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { useState } from 'preact/hooks';
import { ActionLog } from './action-log.tsx';
import { call, type Json } from './api.ts';
import { ActorFields, question, who } from './dialog.tsx';
import { ago, may } from './live.ts';
import { Facts, Failure, GROUP_STATES, Loaded, number, onFields } from './parts.tsx';
import { askForGroup, ResolveButtons } from './resolutions.tsx';
import { href } from './route.ts';
import { useAnswer } from './use-answer.ts';

type Explanation = Json<ExplainGroupResponse>;
type Place = { topic: string; name: string; group: string };

/** Finds one group by its name, and explains it. */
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
  return (
    <>
      <h1>{group === '' ? 'Find a group' : `Group ${group}`}</h1>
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
          Exact name of the group
          <input name="group" required defaultValue={group} />
        </label>
        <button type="submit">Find</button>
      </form>
      {group !== '' && <Group topic={topic} name={name} group={group} />}
    </>
  );
}

function Group({ topic, name, group }: Place) {
  const place = { topic, name, group };
  const answer = useAnswer((signal) => call('ExplainGroup', place, signal), [place], 1_000);
  return (
    <Loaded answer={answer}>
      {(found) => {
        const state = GROUP_STATES[found.state];
        const isParked = state === 'parked';
        const since = found.sinceMs > 0 ? { 'State began': ago(found.sinceMs) } : {};
        return (
          <>
            <section class="card">
              <p>
                <span class={`badge ${isParked ? 'bad' : found.state === 0 ? 'good' : ''}`}>{state}</span>{' '}
                {found.next}
              </p>
              <Strip found={found} isParked={isParked} />
              <p class="muted">
                Settled means handled by a consumer, unless an action below has left the message out.
              </p>
              <Facts
                facts={{
                  'Consumer that has it': found.consumer || 'none',
                  'Failures of its next message': found.failures,
                  Partition: found.partition,
                  ...since,
                }}
              />
              {found.failures > 0 ? <Failure of={found} /> : found.why && <pre>{found.why}</pre>}
              <div class="row middle">
                {isParked && (
                  <ResolveButtons
                    topic={topic}
                    retry="Retry"
                    ask={(resolution) => askForGroup(place, found, resolution)}
                  />
                )}
                {!isParked && found.settledSequence > 0 && may('admin', topic) && (
                  <button type="button" onClick={() => askToRewind(place, found)}>
                    Rewind: deliver again …
                  </button>
                )}
                {may('consume', topic) && <a href={href('topics', topic, group)}>Read its messages</a>}
              </div>
            </section>
            <ActionLog {...place} />
          </>
        );
      }}
    </Loaded>
  );
}

/** The group's sequences from left to right. A short range still gets room for its label. */
function Strip({
  found: { settledSequence: settled, deliveredSequence, lastSequence: last },
  isParked,
}: {
  found: Explanation;
  isParked: boolean;
}) {
  const taken = Math.min(last, isParked ? settled + 1 : Math.max(settled, deliveredSequence));
  const ranges = [
    { name: 'settled', tone: 'good', from: 1, to: settled },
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

function askToRewind(place: Place, { settledSequence }: Explanation): void {
  question.value = {
    title: `Rewind group ${place.group}`,
    button: 'Rewind',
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
        <ActorFields />
      </>
    ),
    act: async (field) => {
      const { repeatedMessages } = await call('RewindGroup', {
        ...place,
        sequence: Number(field('sequence')),
        who: who(),
        why: field('why'),
      });
      return `${count(repeatedMessages, 'message')} will be delivered again.`;
    },
  };
}
