/** Sends a message by hand, and shows its reply. */
import { signal } from '@preact/signals';
import type { CallAnswer, ErrorCode, Header } from '@seriatim/protocol';
import { span } from '@seriatim/protocol/words';
import { CallError, call, type Json, token } from './api.ts';
import { decoded, indented, toBase64, visible, visibleName } from './bytes.ts';
import { question } from './dialog.tsx';
import { may } from './live.ts';
import { number, sentence } from './parts.tsx';
import { href } from './route.ts';
import { useAnswer } from './use-answer.ts';

const REPLY_MILLISECONDS = 10_000;
const MESSAGE_STATUS_REPEAT = 4;

interface Draft {
  readonly topic: string;
  readonly id: string;
  readonly message: { messageGroup: string; value: string; headers: Json<Header>[] };
}

interface Sent {
  readonly sequence: number;
  readonly isRepeat: boolean;
  /** Null: no reply was asked for. */
  readonly answer: Json<CallAnswer> | null;
}

const lastSent = signal<(Sent & { topic: string; name: string; group: string }) | null>(null);
// The next person who signs in may lack the right to read the reply.
token.subscribe(() => {
  lastSent.value = null;
});

export function askToSend(topic: string, group: string): void {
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
        <label>
          Id (optional): a repeat with the same id is stored only once
          <input name="messageId" />
        </label>
        <label>
          Headers (optional), one per line
          <textarea name="headers" rows={2} spellcheck={false} placeholder="trace-id: 4711" />
        </label>
        {may('read', topic) && <ReplyField topic={topic} />}
      </>
    ),
    act: async (field) => {
      const [messageGroup, name] = [field('group'), field('subscription')];
      const message = { messageGroup, value: toBase64(field('value')), headers: headersOf(field('headers')) };
      const draft = { topic, id: field('messageId'), message };
      const sent = await (name === '' ? send(draft) : sendAndWait(draft, name));
      lastSent.value = { ...sent, topic, name, group: messageGroup };
      location.assign(href('topics', topic, messageGroup));
      return `${sent.isRepeat ? 'This id was already stored' : 'Stored'} as message ${sent.sequence} of its group.`;
    },
  };
}

/** The reply to the last test message, if that went to this group. */
export function LastReply({ topic, group }: { topic: string; group: string }) {
  const sent = lastSent.value;
  if (!sent?.answer || sent.topic !== topic || sent.group !== group) return null;
  const { answer, name, sequence } = sent;
  return (
    <section class="card" aria-label="Reply">
      <h3>
        Reply of {name} to <a href={href('group', topic, name, group)}>{visibleName(group)}</a> #
        {number(sequence)}
      </h3>
      {answer.code === '' ? (
        <pre>{indented(decoded(answer.reply)) || '(empty)'}</pre>
      ) : (
        <p class="notice warning">
          <strong>The message is stored, but no reply came.</strong> {sentence(visible(answer.message))}.
          {answer.reason ? ` Reason: ${visible(answer.reason)}` : ''}
        </p>
      )}
    </section>
  );
}

/** Only a subscription with steps can reply. */
function ReplyField({ topic }: { topic: string }) {
  const { value } = useAnswer((signal) => call('ListSubscriptions', { topic }, signal), [topic]);
  const names = value?.subscriptions.filter(({ steps }) => steps).map(({ name }) => name) ?? [];
  if (names.length === 0) return null;
  return (
    <label>
      Wait up to {span(REPLY_MILLISECONDS)} for the reply of
      <select name="subscription">
        <option value="">no subscription</option>
        {names.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </label>
  );
}

function headersOf(text: string): Json<Header>[] {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  return lines.map((line) => {
    const [name = '', ...rest] = line.split(':');
    if (rest.length === 0 || name.trim() === '') {
      const message = `the header "${line.trim()}" must have the form "name: value"`;
      throw new CallError({ code: 'INVALID_REQUEST', message, outcome: 'not-applied' });
    }
    return { name: name.trim(), value: toBase64(rest.join(':').trim()) };
  });
}

async function send({ topic, id, message }: Draft): Promise<Sent> {
  const { partitionErrors, sequences, statuses } = await call('OrderedProduce', {
    topic,
    messages: [message],
    ...(id !== '' && { runLengths: [1], runIds: [id] }),
  });
  const [error] = partitionErrors;
  if (error !== undefined) {
    const outcome = error.notApplied ? 'not-applied' : 'unknown';
    throw new CallError({ code: error.code as ErrorCode, message: error.message, outcome });
  }
  return { sequence: sequences[0] ?? 0, isRepeat: statuses[0] === MESSAGE_STATUS_REPEAT, answer: null };
}

async function sendAndWait(draft: Draft, name: string): Promise<Sent> {
  const { answer, duplicate, receipt } = await call('Call', {
    ...draft,
    name,
    timeoutMs: REPLY_MILLISECONDS,
  });
  return { sequence: receipt?.sequence ?? 0, isRepeat: duplicate, answer };
}
