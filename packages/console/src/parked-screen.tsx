import type { Cause, Overview, RepairInfo } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { useRef, useState } from 'preact/hooks';
import { call } from './api.ts';
import { ago } from './live.ts';
import { Facts, Failure, FindingNotice, Loaded } from './parts.tsx';
import { isOpen, RepairCard } from './repair-card.tsx';
import { askForCause, ResolveButtons } from './resolutions.tsx';
import { href } from './route.ts';
import { useAnswer } from './use-answer.ts';

const CAUSES_AT_ONCE = 10;
const REPAIRS_SHOWN = 5;
/** A repair that has ended stays beside its cause for this long after its start. */
const RECENT_MILLISECONDS = 60 * 60_000;

const keyOf = ({ topic, subscription }: Cause | RepairInfo, cause: string): string =>
  `${topic}/${subscription}/${cause}`;

/** The first screen: parked groups by cause. */
export function ParkedScreen({ overview }: { overview: Overview }) {
  const { subscriptions, repairs, findings, timeMs } = overview;
  const [shown, setShown] = useState(CAUSES_AT_ONCE);
  // Cards keep their places, even when their cause is gone. So no button moves under the pointer.
  const cards = useRef(new Map<string, Cause>()).current;
  const repairOf = (key: string) =>
    repairs.find(
      (one) => keyOf(one, one.cause) === key && (isOpen(one) || timeMs - one.startedMs < RECENT_MILLISECONDS),
    );
  const present = new Map(overview.causes.map((cause) => [keyOf(cause, cause.id), cause]));
  for (const key of cards.keys()) if (!present.has(key) && repairOf(key) === undefined) cards.delete(key);
  for (const [key, cause] of present) cards.set(key, cause);
  const visible = [...cards].slice(0, shown);
  const others = repairs.filter((one) => !visible.some(([key]) => repairOf(key) === one));
  const isOnTop = (one: RepairInfo): boolean =>
    isOpen(one) || (one === repairs[0] && timeMs - one.startedMs < RECENT_MILLISECONDS);
  const parked = subscriptions.reduce((sum, one) => sum + one.groupsParked, 0);
  const waiting = subscriptions.reduce((sum, one) => sum + one.parkedMessages, 0);
  const unlisted = overview.causes.reduce((left, { groups }) => left - groups, parked);
  const isPartial = overview.topics.some(({ silentPartitions }) => silentPartitions > 0);
  return (
    <>
      <h1>
        {isPartial && 'At least '}
        {count(parked, 'parked group')}
        {parked > 0 && `, ${count(present.size, 'cause')}`}
      </h1>
      <p class="lead">
        A group holds messages that must stay in order, such as those of one customer. When one of them can't
        be handled, its group is parked: the later messages wait, and all other groups go on.
        {parked > 0 && (
          <>
            {' '}
            <strong class="whole">Waiting now: {count(waiting, 'message')}.</strong>
          </>
        )}
      </p>
      {findings
        .filter(({ critical, topic }) => critical || topic === '')
        .slice(0, 3)
        .map((one) => (
          <FindingNotice {...one} />
        ))}
      {others.filter(isOnTop).map((one) => (
        <RepairCard key={one.id} repair={one} hasTitle />
      ))}
      {visible.map(([key, cause]) => {
        const repair = repairOf(key);
        const { consumers } =
          subscriptions.find(({ topic, name }) => topic === cause.topic && name === cause.subscription) ?? {};
        if (present.has(key))
          return <CauseCard key={key} cause={cause} repair={repair} hasConsumers={consumers !== 0} />;
        return repair && <RepairCard key={key} repair={repair} hasTitle />;
      })}
      {cards.size > shown && (
        <button type="button" onClick={() => setShown(shown + CAUSES_AT_ONCE)}>
          Show more causes
        </button>
      )}
      {unlisted > 0 && (
        <p class="muted">
          Not listed: {count(unlisted, 'group')} with rare causes. A subscription's page can repair all of its
          groups.
        </p>
      )}
      {!others.every(isOnTop) && <h2>Earlier repairs</h2>}
      {others
        .filter((one) => !isOnTop(one))
        .slice(0, REPAIRS_SHOWN)
        .map((one) => (
          <RepairCard key={one.id} repair={one} hasTitle />
        ))}
    </>
  );
}

function CauseCard({
  cause,
  repair,
  hasConsumers,
}: {
  cause: Cause;
  repair: RepairInfo | undefined;
  hasConsumers: boolean;
}) {
  const { topic, subscription, groups, waiting } = cause;
  const isRepaired = repair !== undefined && isOpen(repair);
  return (
    <article class="card" aria-label={cause.text} tabIndex={-1}>
      <p class="muted">
        Subscription{' '}
        <a href={href('subscriptions', topic, subscription)}>
          {topic} / {subscription}
        </a>{' '}
        · cause id {cause.id}
        {cause.text.includes('*') && ' · * stands for an id or a number'}
      </p>
      <h2>{cause.text}</h2>
      <Facts
        facts={{
          Groups: groups,
          'Messages waiting': waiting,
          'First parked': ago(cause.firstMs),
          'Last parked': ago(cause.lastMs),
        }}
      />
      {!isRepaired && <Example cause={cause} />}
      {!hasConsumers && <p class="notice warning">No consumer is connected. A repair waits until one is.</p>}
      {repair && <RepairCard repair={repair} />}
      {!isRepaired && (
        <ResolveButtons
          topic={topic}
          retry={`Retry ${count(groups, 'group')}`}
          ask={(resolution) => askForCause(cause, resolution)}
        />
      )}
    </article>
  );
}

function Example({ cause: { topic, subscription: name, examples } }: { cause: Cause }) {
  const named = examples.filter(Boolean);
  const [group] = named;
  const answer = useAnswer(
    async (signal) => (group === undefined ? null : call('ExplainGroup', { topic, name, group }, signal)),
    [group],
    10_000,
  );
  if (group === undefined) return <p class="muted">These messages were sent without a group.</p>;
  return (
    <>
      <Loaded answer={answer}>{(found) => found && found.failures > 0 && <Failure of={found} />}</Loaded>
      <p class="muted">
        This example is from group{' '}
        {named.map((one, at) => (
          <>
            {['', '. Others: ', ', '][at]}
            <a href={href('group', topic, name, one)}>{one}</a>
          </>
        ))}
      </p>
    </>
  );
}
