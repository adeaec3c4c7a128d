import { trace } from '@opentelemetry/api';
import { Postpone, RejectMessage } from '@seriatim/client';
import { deliveriesOf } from '@seriatim/client/internal';
import { expect, it } from 'vitest';
import { take } from '../../client/test/consumer/consumer-setup.ts';
import { contextOf } from '../src/index.ts';
import { errorsOf, idsOf, parentsOf, setUpTelemetry } from './telemetry-setup.ts';

it('runs each handler inside its own span, also after an await', async () => {
  const { clock, send, work, spans } = setUpTelemetry();
  await send('1', '2');
  const active: unknown[] = [];
  await work(async () => {
    await clock.sleep(5);
    active.push(trace.getActiveSpan()?.spanContext().spanId);
  });
  expect(active).toEqual(idsOf(spans('process t')));
  expect(parentsOf(spans('process t'))).toEqual(idsOf(spans('send t')));
  expect(parentsOf(spans('ack t'))).toEqual(idsOf(spans('process t')));
  expect(errorsOf(spans())).toEqual(Array(6).fill(undefined));
});

it('names a message by the id that its handler sees', async () => {
  const { send, work, spans } = setUpTelemetry();
  await send('1', '2');
  const ids: unknown[] = [];
  await work(({ messageId }) => void ids.push(messageId));
  expect(ids).toEqual(Array(2).fill(expect.stringMatching(/^[0-9a-f]{32}$/)));
  for (const name of ['process t', 'ack t'])
    expect(spans(name).map(({ attributes }) => attributes['messaging.message.id'])).toEqual(ids);
});

it('gives a task one span, with a link to each of its messages', async () => {
  const { clock, send, consumer, spans, counts } = setUpTelemetry();
  await send('1', '2', '3');
  const worker = consumer();
  const end = worker.run(([first]) => void first.ack(), { messagesPerTask: 5 });
  await clock.pass(1_000);
  await clock.until(Promise.all([worker.close(), end]));
  const [task, ...others] = spans('process t');
  expect(others).toEqual([]);
  expect(task?.parentSpanContext).toBeUndefined();
  expect(task?.attributes['messaging.batch.message_count']).toBe(3);
  expect(task?.links.map(({ context }) => context.spanId)).toEqual(idsOf(spans('send t')));
  expect(parentsOf(spans('ack t'))).toEqual(Array(2).fill(task?.spanContext().spanId));
  expect(await counts('messaging.client.consumed.messages')).toEqual({ ok: 3 });
});

it('starts a new trace for a message without a context', async () => {
  const { publish, work, spans } = setUpTelemetry();
  publish(2, 1);
  await trace.getTracer('test').startActiveSpan('start', () => work(async () => {}));
  expect(parentsOf(spans('process t'))).toEqual([undefined, undefined]);
});

it('shows each attempt with its error and its settlement', async () => {
  const { send, work, spans, counts } = setUpTelemetry();
  await send('1');
  await work(({ attempt }) => {
    if (attempt === 1) throw new TypeError('wrong');
    return Promise.reject(new RejectMessage('never'));
  });
  expect(spans().map(({ name }) => name)).toEqual(['send t', 'process t', 'nack t', 'process t', 'reject t']);
  expect(errorsOf(spans())).toEqual([undefined, 'TypeError', undefined, 'RejectMessage', undefined]);
  expect(await counts('messaging.process.duration')).toEqual({ TypeError: 1, RejectMessage: 1 });
  expect(await counts('messaging.client.consumed.messages')).toEqual({ ok: 2 });
});

it('shows a postponement without an error', async () => {
  const { send, work, spans } = setUpTelemetry();
  await send('1');
  let calls = 0;
  await work(() => {
    if (++calls === 1) throw new Postpone(50);
  });
  expect(spans().map(({ name }) => name)).toEqual([
    'send t',
    'process t',
    'postpone t',
    'process t',
    'ack t',
  ]);
  expect(errorsOf(spans()).filter(Boolean)).toEqual([]);
});

it.each(['ack', 'reject'] as const)('shows one settlement if the handler calls %s itself', async (kind) => {
  const { send, work, spans } = setUpTelemetry();
  await send('1');
  await work((message) => void message[kind]());
  expect(spans().map(({ name }) => name)).toEqual(['send t', 'process t', `${kind} t`]);
});

it.each(['ack', 'nack'] as const)('marks %s as unconfirmed if the broker never answers', async (kind) => {
  const { subscriptions, send, work, spans } = setUpTelemetry();
  await send('1');
  subscriptions.answerMilliseconds = 'never';
  await work((message) => void message[message.attempt === 1 ? kind : 'ack']());
  expect(errorsOf(spans(`${kind} t`))).toEqual(['UNCONFIRMED']);
});

it('marks an acknowledgement after a lost lease as unconfirmed', async () => {
  const { clock, subscriptions, send, work, spans } = setUpTelemetry();
  await send('1');
  let calls = 0;
  await work(async () => {
    if (++calls === 1) subscriptions.take(0, 'g', 'LEASE_TAKEN');
    await clock.sleep(50);
  });
  expect(errorsOf(spans('ack t'))[0]).toBe('UNCONFIRMED');
});

it('gives a loop the context of each message, and traces its acknowledgements', async () => {
  const { clock, consumer, send, spans, counts } = setUpTelemetry();
  await send('1', '2');
  const worker = consumer();
  const taken = await clock.until(take(worker, 2, (message) => message.ack()));
  await clock.until(worker.close());
  const sends = idsOf(spans('send t'));
  expect(taken.map((message) => trace.getSpanContext(contextOf(message))?.spanId)).toEqual(sends);
  expect(parentsOf(spans('ack t'))).toEqual(sends);
  expect(await counts('messaging.client.consumed.messages')).toEqual({ ok: 2 });
});

it("shows the acknowledgement of a batch in each message's trace", async () => {
  const { clock, consumer, send, spans, counts } = setUpTelemetry();
  await send('1', '2');
  const worker = consumer();
  for (const message of (await clock.until(deliveriesOf(worker).next())).value ?? []) message.ack();
  await clock.until(worker.close());
  expect(parentsOf(spans('ack t'))).toEqual(idsOf(spans('send t')));
  expect(await counts('messaging.client.consumed.messages')).toEqual({ ok: 2 });
});
