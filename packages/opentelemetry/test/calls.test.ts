import { trace } from '@opentelemetry/api';
import { expect, it } from 'vitest';
import { TestBroker } from '../../testing/src/index.ts';
import { errorsOf, idsOf, parentsOf, setUpTelemetry } from './telemetry-setup.ts';

it('shows a call in one trace, from the request through the step and back', async () => {
  const { spans } = setUpTelemetry();
  await using broker = await TestBroker.start();
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't' });
  await cluster.admin.subscriptions.create({ topic: 't', name: 's', steps: true });
  const producer = cluster.producer();
  const tracer = trace.getTracer('test');
  await tracer.startActiveSpan('request', async (span) => {
    const late = await producer
      .call('t', 's', { group: 'g', value: '' }, { timeout: '1s' })
      .catch((error) => error);
    void cluster
      .consumer({ topic: 't', subscription: 's', steps: true })
      .run((_message, step) => step.reply('ok'));
    expect(`${await producer.reply('t', 's', late.receipt)}`).toBe('ok');
    tracer.startSpan('respond').end();
    span.end();
  });
  const [request] = idsOf(spans('request'));
  expect(parentsOf(['call t', 'reply t', 'respond'].flatMap((name) => spans(name)))).toEqual([
    request,
    request,
    request,
  ]);
  expect(parentsOf(spans('send t'))).toEqual(idsOf(spans('call t')));
  expect(parentsOf(spans('process t'))).toEqual(idsOf(spans('send t')));
  expect(errorsOf([...spans('call t'), ...spans('reply t')])).toEqual(['DEADLINE', undefined]);
});

it('reports the failure of a call before that of the send behind it', async () => {
  const { spans } = setUpTelemetry();
  await using broker = await TestBroker.start();
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't' });
  const producer = cluster.producer();
  const message = { group: 'g', value: '' };
  const codes: string[] = [];
  const sent = [producer.call('t', 'missing', message, { independent: false }), producer.send('t', message)];
  await Promise.all(sent.map((one) => one.catch(({ code }) => codes.push(code))));
  expect(codes).toEqual(['UNKNOWN_SUBSCRIPTION', 'EARLIER_FAILED']);
  await producer.close();
  await expect(producer.call('t', 'missing', message)).rejects.toMatchObject({ code: 'CLOSED' });
  expect(errorsOf(spans('call t'))).toEqual(['UNKNOWN_SUBSCRIPTION', 'CLOSED']);
});
