/** One message of a group's history, with what steps and operators did with it. */
import type { Excerpt, RecordedEmit, RecordedTimer, StepRecord } from '@seriatim/protocol';
import { about, count, size, span } from '@seriatim/protocol/words';
import type { ComponentChildren } from 'preact';
import type { Json } from './api.ts';
import { decoded, indented, sizeOf, textOf, visible, visibleName } from './bytes.ts';
import { isRefusalReply } from './entity-method.ts';
import { may } from './live.ts';
import { FoldedMessage, fieldLines, isShort, MessageContent } from './message-content.tsx';
import type { StoredMessage } from './messages.ts';
import { clockTime, number } from './parts.tsx';
import { href } from './route.ts';
import { firstOf, type RecordPart } from './timeline-rows.ts';

/** Characters of a value that are shown before it is opened. */
const SHORT_LENGTH = 160;
/** Further emits and timer changes of a step are folded. */
const UNFOLDED_MAX = 3;

const ACTIONS: Readonly<Record<string, string>> = {
  reset: 'The subscription was reset to here',
  rewind: 'Rewound by an operator to here',
  'dead-letter': 'Failed, and sent to the dead-letter topic',
  'resolve-retry': 'Retried by an operator',
  'resolve-skip': 'Skipped by an operator',
  'resolve-discard': 'Discarded by an operator',
  cancel: 'Cancelled',
  'resolve-replace': 'Replaced by an operator',
  'set-state': 'State set by an operator',
  'cancel-timer': 'Timer cancelled by an operator',
  'discard-sends': 'Stuck sends discarded by an operator',
};
const TIMER_CHANGES: Readonly<Record<string, string>> = {
  cancel: 'cancelled',
  end: 'ended',
  ahead: 'fired, and was handled ahead of its place',
};

export type Standing = 'settled' | 'parked' | 'waiting';

interface EntryProps {
  readonly message: StoredMessage;
  /** For an entity's message, such as `call deposit`. */
  readonly method: string | undefined;
  readonly standing: Standing;
  readonly parts: readonly RecordPart[];
  /** What to say if no commit has settled the message. */
  readonly otherwise: string;
  /** The partition that the group has come from with this message. */
  readonly movedFrom: number | undefined;
}

/** The visible name of the timer that has sent a message. */
export function timerNameOf({ headers }: StoredMessage): string | undefined {
  const header = headers.findLast(({ name }) => name === 'seriatim-timer');
  return header && decoded(header.value);
}

export function TimelineEntry({ message, method, standing, parts, otherwise, movedFrom }: EntryProps) {
  const { headers, key, partition, sequence, timeMs, value } = message;
  const timerName = timerNameOf(message);
  const hasCommit = parts.some(({ record }) => record.messages > 0);
  const lastReply = parts.findLast(({ reply }) => reply?.value)?.reply?.value;
  const isRefused = method !== undefined && isRefusalReply(lastReply?.beginning ?? '');
  const fileName = `${message.messageGroup}-${sequence}`;
  return (
    <li class={standing} data-sequence={sequence}>
      <div class="message">
        <p>
          <strong>#{number(sequence)}</strong> <span class="muted whole">{clockTime(timeMs)}</span>{' '}
          {method !== undefined && <b class="method long">{method}</b>}{' '}
          {isRefused && <span class="badge warning">refused</span>}{' '}
          {timerName !== undefined && <span class="badge long">timer {timerName}</span>}{' '}
          {standing !== 'settled' && (
            <span class={standing === 'parked' ? 'badge bad' : 'badge'}>
              {standing === 'parked' ? 'parked' : 'not settled'}
            </span>
          )}
        </p>
        {isShort(value) && textOf(value) !== null ? (
          <Value of={{ beginning: value, size: sizeOf(value) }} />
        ) : (
          <FoldedMessage value={value}>
            <MessageContent message={{ key: '', headers: [], value }} fileName={fileName} />
          </FoldedMessage>
        )}
        {(key !== '' || headers.length > 0) && (
          <details class="muted">
            <summary>{key === '' ? count(headers.length, 'header') : 'key and headers'}</summary>
            <pre>{fieldLines(message).join('\n')}</pre>
          </details>
        )}
        {movedFrom !== undefined && (
          <p class="muted">
            The group has moved from partition {movedFrom} to {partition}.
          </p>
        )}
      </div>
      <div class="commits">
        {!hasCommit && otherwise !== '' && <p class="muted">{otherwise}</p>}
        {parts.map((part) => (
          <Commit part={part} message={message} timerName={timerName} />
        ))}
      </div>
    </li>
  );
}

interface CommitProps {
  readonly part: RecordPart;
  readonly message: StoredMessage;
  readonly timerName: string | undefined;
}

function Commit({ part, message, timerName }: CommitProps) {
  const { record, isLast, isUncertain, reply } = part;
  const { action, emitCount, emits, newValue, state, timeMs, timerCount, who, why } = record;
  // That the handler has got this timer is no news beside the timer's own message.
  const timers = part.timers.filter(({ change, name }) => change !== 'end' || visible(name) !== timerName);
  const delay = timeMs - message.timeMs;
  const when = action === '' ? `after ${about(Math.max(0, delay))}` : clockTime(timeMs);
  const isShared = !isLast && action === '';
  return (
    <div class={`commit ${action === '' ? '' : 'warning'} ${isShared ? 'shared' : ''}`}>
      {isUncertain && <p class="muted">Without effects, or stored with #{number(record.sequence)}</p>}
      {isShared && !isUncertain && (
        <p class="muted">Stored together with the step of #{number(record.sequence)}</p>
      )}
      {!isShared && (
        <p class="muted">
          <strong>{titleOf(part)}</strong> <span title={clockTime(timeMs)}>{when}</span>
        </p>
      )}
      {isLast && who + why !== '' && <p class="long">{[who, why].filter(Boolean).map(visible).join(': ')}</p>}
      <dl>
        {isLast && newValue && (
          <Effect name="Value">
            <Value of={newValue} />
          </Effect>
        )}
        {isLast && state && (
          <Effect name="State">
            {record.sequence !== message.sequence && (
              <span class="muted">after #{number(record.sequence)}</span>
            )}
            {state.size === 0 ? <span class="unknown">none</span> : <Value of={state} />}
          </Effect>
        )}
        {isLast && emitCount > 0 && (
          <Effect name={emitCount === 1 ? 'Emit' : 'Emits'}>
            <Folded items={emits.map((emit) => <Emit {...emit} />)} left={emitCount - emits.length} />
          </Effect>
        )}
        {timers.length > 0 && (
          <Effect name={timers.length === 1 ? 'Timer' : 'Timers'}>
            <Folded
              items={timers.map((timer) => <TimerChange {...timer} />)}
              left={isLast ? timerCount - record.timers.length : 0}
            />
          </Effect>
        )}
        {reply?.value && (
          <Effect name={reply.refused ? 'Refusal' : 'Reply'}>
            <Value of={reply.value} />
          </Effect>
        )}
      </dl>
    </div>
  );
}

function titleOf({ record, isRepeat }: RecordPart): string {
  const { action, hasEarlier } = record;
  if (action !== '') return `${ACTIONS[action] ?? action}${hasEarlier ? ' or earlier' : ''}`;
  if (record.messages === 0)
    return record.timers.some(({ change }) => change === 'ahead') ? 'Step of a timer' : 'Timers changed';
  return `${stepsOf(record)}${isRepeat ? ', repeated' : ''}`;
}

function stepsOf(record: Json<StepRecord>): string {
  const last = `#${number(record.sequence)}`;
  if (record.hasEarlier) return `Step of ${last}, maybe with earlier ones`;
  return record.messages === 1 ? 'Step' : `Steps of #${number(firstOf(record))} to ${last}`;
}

const Effect = ({ name, children }: { name: string; children: ComponentChildren }) => (
  <div data-effect={name.replace(/s$/, '')}>
    <dt>{name}</dt>
    <dd>{children}</dd>
  </div>
);

/** `left` counts further items that the node has not sent. */
function Folded({ items, left }: { items: readonly ComponentChildren[]; left: number }) {
  const folded = items.slice(UNFOLDED_MAX);
  const rest = left > 0 && <p class="muted">{number(left)} more are not shown.</p>;
  if (folded.length === 0) return <>{[items, rest]}</>;
  return (
    <>
      {items.slice(0, UNFOLDED_MAX)}
      <details>
        <summary class="muted">{number(folded.length + left)} more</summary>
        {folded}
        {rest}
      </details>
    </>
  );
}

function Emit({ topic, group, value, isMissing }: Json<RecordedEmit>) {
  if (topic === '') return <p class="unknown">to a topic that is deleted</p>;
  const target = `${topic} / ${visibleName(group)}`;
  if (!may('read', topic))
    return (
      <p class="long">
        to {target} <span class="unknown">(you may not read that topic)</span>
      </p>
    );
  return (
    <div>
      <p>
        to <a href={href('topics', topic, group)}>{target}</a>{' '}
        {value === null && (
          <span class="unknown">
            {isMissing ? '(not in that group now)' : '(not checked whether that group has it)'}
          </span>
        )}
      </p>
      {value && <Value of={value} />}
    </div>
  );
}

function TimerChange({ name, change, afterMs, atMs, value }: Json<RecordedTimer>) {
  const due = atMs > 0 ? `set for ${clockTime(atMs)}` : `set to fire after ${span(afterMs)}`;
  return (
    <div>
      <p class="long">
        <b>{visibleName(name) || 'all timers'}</b> {TIMER_CHANGES[change] ?? due}
      </p>
      {value && value.size > 0 && <Value of={value} />}
    </div>
  );
}

/** JSON has no spaces, so a line may end after each comma. */
const breakable = (text: string) => text.split(/(?<=,)/).map((part) => [part, <wbr />]);

/** A short value is shown whole. A longer one opens, and is then indented. */
function Value({ of: { beginning, size: bytes } }: { of: Json<Excerpt> }) {
  if (bytes === 0) return <span class="unknown">empty</span>;
  const known = atob(beginning).length;
  const text = decoded(beginning, known < bytes);
  if (text.length <= SHORT_LENGTH && known === bytes) return <code class="value">{breakable(text)}</code>;
  return (
    <details class="value">
      <summary>
        <code>{breakable(text.slice(0, SHORT_LENGTH))} …</code> <span class="muted whole">{size(bytes)}</span>
      </summary>
      <pre>{indented(text)}</pre>
      {known < bytes && <p class="muted">These are the first {size(known)}.</p>}
    </details>
  );
}
