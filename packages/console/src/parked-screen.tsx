import type { Cause, Overview, RepairInfo } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { useRef } from 'preact/hooks';
import { visible } from './bytes.ts';
import { CauseHeadings, CauseRow } from './cause-row.tsx';
import { hasLeader, isPartial } from './coverage.ts';
import { ParkedGroups } from './group-lists.tsx';
import { isStale } from './live.ts';
import { FindingNotice, onFields } from './parts.tsx';
import { isOpen, RepairCard } from './repair-card.tsx';
import { href, route } from './route.ts';

/** If there are more causes, all rows are closed at first. */
const OPEN_CAUSES_MAX = 3;
const REPAIRS_SHOWN = 5;
/** A repair that has ended stays beside its cause for this long after its start. */
const RECENT_MILLISECONDS = 60 * 60_000;

const keyOf = ({ topic, subscription }: Cause | RepairInfo, cause: string): string =>
  `${topic}/${subscription}/${cause}`;

/** The first screen: parked groups by cause. `#parked/topic/name/cause/prefix` lists the groups. */
export function ParkedScreen({ overview }: { overview: Overview }) {
  const [, topic = '', name = '', id = 'all', prefix = ''] = route.value;
  if (topic === '') return <Causes overview={overview} />;
  const cause = overview.causes.find((one) => keyOf(one, one.id) === `${topic}/${name}/${id}`);
  return (
    <>
      <h1>{id === 'all' ? 'All parked groups' : `Groups with the cause: ${visible(cause?.text ?? id)}`}</h1>
      <p class="lead">
        {cause &&
          !isStale.value &&
          `${isPartial(overview, topic) ? 'At least ' : ''}${count(cause.groups, 'parked group')}. `}
        Subscription{' '}
        <a href={href('subscriptions', topic, name)}>
          {topic} / {name}
        </a>
        . <a href={href('parked')}>Back to the causes</a>
      </p>
      <form
        class="row"
        onSubmit={onFields((field) => location.assign(href('parked', topic, name, id, field('prefix'))))}
      >
        <label class="wide">
          Start of the group's name
          <input name="prefix" defaultValue={prefix} />
        </label>
        <button type="submit">Find</button>
      </form>
      <ParkedGroups topic={topic} name={name} cause={id === 'all' ? '' : id} prefix={prefix} />
    </>
  );
}

function Causes({ overview }: { overview: Overview }) {
  const { subscriptions, repairs, findings, timeMs } = overview;
  const list = useRef<HTMLDivElement>(null);
  const rows = useRef(new Map<string, Cause>()).current;
  const repairOf = (key: string) =>
    repairs.find(
      (one) => keyOf(one, one.cause) === key && (isOpen(one) || timeMs - one.startedMs < RECENT_MILLISECONDS),
    );
  const present = new Map(overview.causes.map((cause) => [keyOf(cause, cause.id), cause]));
  // While the list is in use, rows keep their places. So no button moves under the pointer.
  const isInUse = list.current?.matches(':hover, :has(details[open], :focus-visible)');
  const gone = [...rows].filter(([key]) => !present.has(key));
  if (!isInUse) rows.clear();
  for (const [key, cause] of [...present, ...gone]) rows.set(key, cause);
  // A cause that a silent partition might have stays in the list, with unknown figures.
  for (const [key, { topic }] of gone)
    if (repairOf(key) === undefined && !isPartial(overview, topic)) rows.delete(key);
  const others = repairs.filter(
    (one) => repairOf(keyOf(one, one.cause)) !== one || !rows.has(keyOf(one, one.cause)),
  );
  const isOnTop = (one: RepairInfo): boolean =>
    isOpen(one) || (one === repairs[0] && timeMs - one.startedMs < RECENT_MILLISECONDS);
  const parked = subscriptions.reduce((sum, one) => sum + one.groupsParked, 0);
  const waiting = subscriptions.reduce((sum, one) => sum + one.parkedMessages, 0);
  const unlisted = overview.causes.reduce((left, { groups }) => left - groups, parked);
  // Without a leader, this node might not know all subscriptions.
  const isKnown = hasLeader(overview) && !subscriptions.some(({ topic }) => isPartial(overview, topic));
  return (
    <>
      <h1>
        {isStale.value || (parked === 0 && !isKnown)
          ? 'Parked groups: unknown'
          : `${isKnown ? '' : 'At least '}${count(parked, 'parked group')}`}
        {parked > 0 && !isStale.value && `, ${count(present.size, 'cause')}`}
      </h1>
      <p class="lead">
        A group holds messages that must stay in order, such as those of one customer. When one of them can't
        be handled, its group is parked: the later messages wait, and all other groups go on.
        {parked > 0 && !isStale.value && (
          <>
            {' '}
            <strong class="whole">
              Waiting now: {!isKnown && 'at least '}
              {count(waiting, 'message')}.
            </strong>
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
      {rows.size > 0 && (
        <div class="causes" ref={list}>
          <CauseHeadings />
          {[...rows].map(([key, cause]) => (
            <CauseRow
              key={key}
              overview={overview}
              cause={cause}
              isGone={!present.has(key)}
              repair={repairOf(key)}
              startsOpen={present.size <= OPEN_CAUSES_MAX}
            />
          ))}
        </div>
      )}
      {unlisted > 0 && !isStale.value && (
        <p class="muted">
          Not listed: {count(unlisted, 'group')} with rare causes. The screen{' '}
          <a href={href('group')}>Group</a> lists all parked groups of a subscription, and the subscription's
          page can repair them.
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
