import { expect, it } from 'vitest';
import { allowedWait } from '../../src/producer/allowed-wait.ts';
import { messagesOf, setUp } from './producer-setup.ts';

it.each([
  ['bulk with time to spare gives way', {}, 2_000],
  ['a call gives way until a tenth of its timeout', { ageMilliseconds: 2_900 }, 100],
  ['an older call does not give way', { ageMilliseconds: 3_001 }, 0],
  ['very many messages do not give way', { messages: 60_001 }, 0],
  ['very many bytes do not give way', { bytes: 31e6 }, 0],
])('%s', (_name, change, expected) => {
  const calls = { messages: 1_000, bytes: 1e6, ageMilliseconds: 0, timeoutMilliseconds: 30_000 };
  expect(allowedWait({ ...calls, ...change })).toBe(expected);
});

it.each([
  ['a request allows a wait', {}, 2_000],
  ['a call with a short timeout stops the waits of others', { timeout: 5_000 }, undefined],
  ['a call with a signal stops them too', { signal: new AbortController().signal }, undefined],
])('%s', async (_name, options, expected) => {
  const { broker, clock, producer } = setUp({ partitions: 1 });
  const bulk = Array.from({ length: 200 }, (_, at) => ({ group: `g${at}`, value: 'v' }));
  const calls = [producer.send('t', bulk), producer.send('t', bulk.slice(0, 1), options)];
  await clock.until(Promise.all(calls));
  expect(broker.requests[0]?.walked.waitMs).toBe(expected);
});

it.each([
  ['with a low limit for waiting messages', { waitingMessagesMax: 1_000 }, undefined],
  ['with a low limit for waiting bytes', { waitingBytesMax: 1e6 }, undefined],
  ['without an id', { idempotent: false }, undefined],
  ['whose calls wait for space', { pendingMessagesMax: 300 }, undefined],
  ['that closes with a timeout', {}, { timeout: 1_000 }],
])('a producer %s does not give way', async (_name, options, closing) => {
  const { broker, clock, producer } = setUp({ partitions: 1, ...options });
  const calls = [1, 2].map(() => producer.send('t', messagesOf(200, 200)));
  await clock.until(Promise.all([...calls, producer.close(closing)]));
  expect(broker.requests[0].walked.waitMs).toBeUndefined();
});
