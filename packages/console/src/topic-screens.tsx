import type { Overview } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { useState } from 'preact/hooks';
import { call } from './api.ts';
import { visibleName } from './bytes.ts';
import { DeleteGroupButton } from './delete-group.tsx';
import { may } from './live.ts';
import { beginningOf, MessageContent } from './message-content.tsx';
import { PAGE_MESSAGES, readPage, type Start, type StoredMessage } from './messages.ts';
import { newestMessages } from './newest-messages.ts';
import { Figure, Loaded, noneOf, onFields, Table, Time, Unknown } from './parts.tsx';
import { href } from './route.ts';
import { askToSend, LastReply } from './test-message.tsx';
import { Timers } from './timer-list.tsx';
import { TopicSettings } from './topic-settings.tsx';
import { useAnswer } from './use-answer.ts';

const PARTITIONS_NAMED_MAX = 10;

export const TopicsScreen = ({ overview }: { overview: Overview }) => (
  <>
    <h1>Topics</h1>
    <Table
      rows={overview.topics}
      empty={noneOf('topics')}
      columns={{
        Topic: ({ name, silentPartitions }) => (
          <>
            <a href={href('topics', name)}>{name}</a>{' '}
            {silentPartitions > 0 && (
              <span class="badge bad">{count(silentPartitions, 'partition')} without a leader</span>
            )}
          </>
        ),
        Messages: (topic) => <Figure value={topic.messages} of={topic} />,
        'Groups awake': ({ groups }) => <Figure value={groups} />,
        'Groups asleep': (topic) => <Figure value={topic.sleepingGroups} of={topic} />,
        Partitions: ({ partitions }) => partitions,
      }}
    />
  </>
);

/** With `group`, it begins with the timers and the messages of that group. */
export function TopicScreen({
  overview,
  topic,
  group,
}: {
  overview: Overview;
  topic: string;
  group: string;
}) {
  const answer = useAnswer((signal) => call('DescribeTopic', { name: topic }, signal), [topic], 5_000);
  return (
    <>
      <div class="row middle">
        <h1 class="wide">Topic {visibleName(topic)}</h1>
        {group !== '' && <DeleteGroupButton topic={topic} group={group} />}
        {may('produce', topic) && (
          <button type="button" onClick={() => askToSend(topic, group)}>
            Send a message …
          </button>
        )}
      </div>
      <LastReply topic={topic} group={group} />
      <h2>Settings</h2>
      <Loaded answer={answer}>
        {({ topic: info }) => info && <TopicSettings overview={overview} info={info} />}
      </Loaded>
      <Timers overview={overview} topic={topic} group={group} hasSearch />
      <h2>Messages</h2>
      {may('read', topic) ? (
        <Messages topic={topic} group={group} />
      ) : (
        <p class="card muted">To read them, you need the grant read:{topic}.</p>
      )}
      <h2>Partitions</h2>
      <Loaded answer={answer}>
        {({ partitions }) => (
          <Table
            rows={partitions}
            empty=""
            columns={{
              Partition: ({ partition }) => `Partition ${partition}`,
              Leader: ({ leader, silent }) =>
                silent ? <span class="badge bad">no answer</span> : `node ${leader}`,
              Replicas: ({ replicas, replicaStates, silent }) =>
                silent
                  ? `on node ${replicas.toSorted((a, b) => a - b).join(', node ')}; state unknown`
                  : replicaStates
                      .toSorted((a, b) => a.node - b.node)
                      .map(({ node, reason }) => `node ${node} ${reason || 'in sync'}`)
                      .join(', '),
              'Groups awake': ({ groups }) => groups,
              'Groups asleep': ({ sleepingGroups, silent }) => (
                <Figure value={silent ? null : sleepingGroups} />
              ),
              'First offset': ({ lowWatermark, silent }) => <Figure value={silent ? null : lowWatermark} />,
              'Next offset': ({ highWatermark, silent }) => <Figure value={silent ? null : highWatermark} />,
            }}
          />
        )}
      </Loaded>
    </>
  );
}

/** Without `start`, it reads the newest messages of all partitions. */
async function read(topic: string, start: Start | null, signal: AbortSignal) {
  return start === null
    ? { ...(await newestMessages(topic, signal)), next: null }
    : { ...(await readPage(topic, start, signal)), silent: [] };
}

function Messages({ topic, group }: { topic: string; group: string }) {
  const [start, setStart] = useState<Start | null>(group === '' ? null : { type: 'group', group });
  const [type, setType] = useState<Start['type']>(start?.type ?? 'newest');
  const [asked, setAsked] = useState(0);
  const answer = useAnswer((signal) => read(topic, start, signal), [start, asked]);
  const show = onFields((field) => {
    const place = {
      partition: Number(field('partition')),
      offset: Number(field('offset')),
      timeMs: Date.parse(field('time')),
      group: field('group'),
    };
    setStart(type === 'newest' && field('partition') === '' ? null : { type, ...place });
    setAsked(asked + 1);
  });
  return (
    <>
      <form class="row" onSubmit={show}>
        <label>
          Which
          <select
            value={type}
            onChange={({ currentTarget }) => setType(currentTarget.value as Start['type'])}
          >
            <option value="newest">The newest</option>
            <option value="group">Of a group</option>
            <option value="offset">From an offset</option>
            <option value="time">From a time</option>
          </select>
        </label>
        {type === 'group' && (
          <label>
            Group
            <input name="group" required defaultValue={group} />
          </label>
        )}
        {type === 'newest' && (
          <label>
            Partition
            <input name="partition" type="number" min={0} placeholder="all" />
          </label>
        )}
        {(type === 'offset' || type === 'time') && (
          <label>
            Partition
            <input name="partition" type="number" required min={0} defaultValue="0" />
          </label>
        )}
        {type === 'offset' && (
          <label>
            Offset
            <input name="offset" type="number" required min={0} defaultValue="0" />
          </label>
        )}
        {type === 'time' && (
          <label>
            Your local time
            <input name="time" type="datetime-local" required step={1} />
          </label>
        )}
        <button type="submit">Show</button>
      </form>
      <Loaded answer={answer}>
        {({ messages, next, silent }) => (
          <>
            {silent.length > 0 && (
              <Unknown>
                {partitionNames(silent)} did not answer.{' '}
                {messages.length > 0
                  ? 'The list has only the newest messages of the other partitions.'
                  : 'The newest messages are unknown.'}
              </Unknown>
            )}
            {start === null && silent.length === 0 && messages.length > 0 && (
              <p class="muted">The newest messages of all partitions. The last row is the newest.</p>
            )}
            {(messages.length > 0 || silent.length === 0) && (
              <Table
                rows={messages}
                empty="No messages are stored here."
                columns={{
                  Message: ({ messageGroup, sequence }) =>
                    messageGroup === '' ? (
                      'no group'
                    ) : (
                      <a href={href('topics', topic, messageGroup)}>
                        {visibleName(messageGroup)} #{sequence}
                      </a>
                    ),
                  Partition: ({ partition }) => partition,
                  Offset: ({ offset }) => offset,
                  Stored: ({ timeMs }) => <Time at={timeMs} />,
                  Value: (message) => <Value message={message} />,
                }}
              />
            )}
            {next && (
              <button type="button" onClick={() => setStart(next)}>
                Next {PAGE_MESSAGES}
              </button>
            )}
          </>
        )}
      </Loaded>
    </>
  );
}

const partitionNames = (partitions: readonly number[]): string =>
  partitions.length > PARTITIONS_NAMED_MAX
    ? count(partitions.length, 'partition')
    : `Partition${partitions.length === 1 ? '' : 's'} ${partitions.join(', ')}`;

function Value({ message }: { message: StoredMessage }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class="long" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <code>{beginningOf(message.value) || '(empty)'}</code>
      </summary>
      {isOpen && <MessageContent message={message} />}
    </details>
  );
}
