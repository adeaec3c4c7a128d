import type { Overview } from '@seriatim/protocol';
import { useState } from 'preact/hooks';
import { call } from './api.ts';
import { decoded, indented, toBase64 } from './bytes.ts';
import { question } from './dialog.tsx';
import { may } from './live.ts';
import { PAGE_MESSAGES, readPage, type Start, type StoredMessage } from './messages.ts';
import { clockTime, Loaded, onFields, Table } from './parts.tsx';
import { href } from './route.ts';
import { useAnswer } from './use-answer.ts';

/** Characters of Base64 that are shown of a value: in its row, and when the row is opened. */
const [SHORT, LONG] = [120, 64_000];

export const TopicsScreen = ({ overview }: { overview: Overview }) => (
  <>
    <h1>Topics</h1>
    <Table
      rows={overview.topics}
      empty="No topics."
      columns={{
        Topic: ({ name }) => <a href={href('topics', name)}>{name}</a>,
        Messages: ({ messages }) => messages,
        Groups: ({ groups }) => groups,
        Partitions: ({ partitions }) => partitions,
      }}
    />
  </>
);

/** With `group`, it begins with the messages of that group. */
export function TopicScreen({ topic, group }: { topic: string; group: string }) {
  const answer = useAnswer((signal) => call('DescribeTopic', { name: topic }, signal), [topic], 5_000);
  return (
    <>
      <div class="row middle">
        <h1 class="wide">Topic {topic}</h1>
        {may('produce', topic) && (
          <button type="button" onClick={() => askToSend(topic, group)}>
            Send a message …
          </button>
        )}
      </div>
      <h2>Messages</h2>
      {may('consume', topic) ? (
        <Messages topic={topic} group={group} />
      ) : (
        <p class="card muted">To read them, you need the grant consume:{topic}.</p>
      )}
      <h2>Partitions</h2>
      <Loaded answer={answer}>
        {({ partitions }) => (
          <Table
            rows={partitions}
            empty=""
            columns={{
              Partition: ({ partition }) => `Partition ${partition}`,
              Leader: ({ leader }) => (leader === 0 ? <span class="badge bad">none</span> : `node ${leader}`),
              Replicas: ({ replicaStates }) =>
                replicaStates
                  .toSorted((a, b) => a.node - b.node)
                  .map(({ node, reason }) => `node ${node} ${reason || 'in sync'}`)
                  .join(', '),
              Groups: ({ groups }) => groups,
              'First offset': ({ lowWatermark }) => lowWatermark,
              'Next offset': ({ highWatermark }) => highWatermark,
            }}
          />
        )}
      </Loaded>
    </>
  );
}

function Messages({ topic, group }: { topic: string; group: string }) {
  const [start, setStart] = useState<Start>(
    group === '' ? { type: 'newest', partition: 0 } : { type: 'group', group },
  );
  const [type, setType] = useState(start.type);
  const [asked, setAsked] = useState(0);
  const answer = useAnswer((signal) => readPage(topic, start, signal), [start, asked]);
  const show = onFields((field) => {
    const place = {
      partition: Number(field('partition')),
      offset: Number(field('offset')),
      timeMs: Date.parse(field('time')),
      group: field('group'),
    };
    setStart({ type, ...place });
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
        {type !== 'group' && (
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
        {({ messages, next }) => (
          <>
            <Table
              rows={messages}
              empty="No messages here."
              columns={{
                Message: ({ messageGroup, sequence }) =>
                  messageGroup === '' ? (
                    'no group'
                  ) : (
                    <a href={href('topics', topic, messageGroup)}>
                      {messageGroup} #{sequence}
                    </a>
                  ),
                Offset: ({ offset }) => offset,
                Stored: ({ timeMs }) => <span class="whole">{clockTime(timeMs)}</span>,
                Value: (message) => <Value message={message} />,
              }}
            />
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

function Value({ message: { value, key, headers } }: { message: StoredMessage }) {
  const [isOpen, setOpen] = useState(false);
  const shown = (bytes: string, length: number) =>
    bytes.length > length ? `${decoded(bytes.slice(0, length), true)} …` : decoded(bytes);
  const fields = [...(key === '' ? [] : [{ name: '(key)', value: key }]), ...headers];
  return (
    <details class="long" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <code>{shown(value, SHORT) || '(empty)'}</code>
      </summary>
      {isOpen && (
        <pre>
          {[
            ...fields.map((one) => `${one.name}: ${shown(one.value, LONG)}`),
            indented(shown(value, LONG)),
          ].join('\n')}
        </pre>
      )}
    </details>
  );
}

function askToSend(topic: string, group: string): void {
  question.value = {
    title: `Send a message to ${topic}`,
    button: 'Send',
    body: (
      <>
        <p>Every subscription of this topic gets it, after the earlier messages of its group.</p>
        <label>
          Group
          <input name="group" required defaultValue={group} />
        </label>
        <label>
          Value
          <textarea name="value" rows={5} spellcheck={false} />
        </label>
      </>
    ),
    act: async (field) => {
      const messageGroup = field('group');
      const { sequences } = await call('OrderedProduce', {
        topic,
        messages: [{ messageGroup, value: toBase64(field('value')) }],
      });
      location.assign(href('topics', topic, messageGroup));
      return `Stored as message ${sequences[0]} of its group.`;
    },
  };
}
