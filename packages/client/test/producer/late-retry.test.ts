import { RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import type { Fate } from '../support/fake-transport.ts';
import { failure, messagesOf, setUp } from './producer-setup.ts';

const MINUTE = 60_000;

/** The first attempt meets `fate`. Then the producer is cut off until `reconnect`. */
function setUpCut(fate: 'answer lost' | 'request lost', options = {}) {
  const backoff = { first: 5_000, max: 5_000 };
  const parts = setUp({ partitions: 1, timeout: 60 * MINUTE, quiet: true, backoff, ...options });
  const { broker, transport, producer } = parts;
  const fates = [fate];
  transport.fate = () => fates.shift() ?? 'refused';
  return {
    ...parts,
    send: (value: string) => producer.send('t', { group: 'a', value }),
    reconnect: () => void Object.assign(transport, { fate: () => 'ok' }),
    endGroup: () => broker.topic('t').groups.delete('a'),
    stored: () => broker.partition('t', 0).records.map(({ message }) => `${message.value}`),
  };
}

it('does not send a message again after the node has refused its age', async () => {
  const { clock, transport, send, reconnect, endGroup, stored } = setUpCut('answer lost');
  const sent = failure(send('charge'));
  await clock.pass(MINUTE);
  endGroup();
  transport.beforeProduce = () => {
    transport.beforeProduce = () => {};
    throw new RefusalError('WRITER_UNKNOWN', 'the group may have ended');
  };
  reconnect();
  expect(await clock.until(sent)).toMatchObject({ code: 'WRITER_UNKNOWN', outcome: 'unknown' });
  await clock.pass(MINUTE);
  expect(stored()).toEqual(['charge']);
});

it('gives the original receipt however late, while the group lives', async () => {
  const { clock, send, reconnect } = setUpCut('answer lost');
  const sent = send('charge');
  await clock.pass(MINUTE);
  reconnect();
  expect(await clock.until(sent)).toMatchObject({ sequence: 1, duplicate: true });
});

it('does not store a message again after its timeout, and the group goes on', async () => {
  const { clock, send, reconnect, endGroup, stored } = setUpCut('answer lost', { timeout: 20_000 });
  expect(await clock.until(failure(send('charge')))).toMatchObject({ outcome: 'unknown' });
  endGroup();
  const next = send('next');
  reconnect();
  await clock.until(next);
  expect(stored()).toEqual(['charge', 'next']);
});

it('fails a send that waited behind a message that timed out and is not stored', async () => {
  const { clock, producer, send, reconnect, stored } = setUpCut('request lost');
  const first = failure(producer.send('t', { group: 'a', value: '1' }, { timeout: 1_000 }));
  await clock.pass(100);
  const second = failure(send('2'));
  await clock.until(first);
  reconnect();
  expect(await clock.until(second)).toMatchObject({ code: 'EARLIER_FAILED' });
  expect(stored()).toEqual([]);
});

it.each([
  ['has too many groups', { lanesMax: 2 }],
  ['is unknown to another group', {}],
])('refuses a delayed attempt after a later message, if the producer %s', async (_name, options) => {
  const { clock, broker, transport, producer } = setUp({ partitions: 1, quiet: true, ...options });
  await clock.until(producer.send('t', messagesOf(1, 1)));
  const fates: Fate[] = ['late'];
  transport.fate = () => fates.shift() ?? 'ok';
  const delayed = producer.send(
    't',
    ['a', 'b', 'c'].map((group) => ({ group, value: 'delayed' })),
    { timeout: 5_000 },
  );
  expect(await clock.until(failure(delayed))).toMatchObject({ outcome: 'unknown' });
  await clock.pass(1_000);

  broker.topic('t').groups.delete('g0');
  await clock.until(producer.send('t', messagesOf(3, 3)));
  await clock.pass(100);
  expect(broker.initProducerCalls).toBeGreaterThan(1);

  await clock.until(producer.send('t', { group: 'a', value: 'later' }));
  await clock.pass(MINUTE);
  expect(broker.group('t', 'a')).toEqual(['later']);
});

it('refuses a delayed attempt after a later message, if a conflict came in between', async () => {
  const { clock, broker, transport, producer } = setUp({ partitions: 1, quiet: true });
  const send = (value: string, options = {}) => producer.send('t', { group: 'a', value }, options);
  const fates: Fate[] = ['late'];
  transport.fate = () => fates.shift() ?? 'ok';
  await clock.until(failure(send('delayed', { timeout: 5_000 })));
  await clock.pass(1_000);
  fates.push('answer lost');
  const conflict = await clock.until(failure(send('wrong', { expectedSequence: 7 })));
  expect(conflict.code).toBe('SEQUENCE_CONFLICT');
  await clock.until(send('later'));
  await clock.pass(MINUTE);
  expect(broker.group('t', 'a')).toEqual(['later']);
});

it('does not change its id again and again after many messages have timed out', async () => {
  const { clock, broker, producer, send, reconnect } = setUpCut('request lost', { lanesMax: 4 });
  await clock.until(failure(producer.send('t', messagesOf(20, 20), { timeout: 1_000 })));
  reconnect();
  await clock.pass(MINUTE);
  await clock.until(send('first'));
  await clock.pass(100);
  const identities = broker.initProducerCalls;
  for (const value of ['second', 'third']) await clock.until(send(value));
  expect(broker.initProducerCalls).toBe(identities);
});

it.each([
  [23, 'its old', true],
  [25, 'a new', false],
])('%i hours after a timeout, a crowded producer sends the group with %s id', async (hours, _id, isOld) => {
  const { clock, broker, producer, send, reconnect } = setUpCut('request lost', { lanesMax: 2 });
  await clock.until(failure(producer.send('t', { group: 'a', value: 'lost' }, { timeout: 1_000 })));
  reconnect();
  await clock.pass(hours * 60 * MINUTE);
  await clock.until(producer.send('t', messagesOf(3, 3)));
  await clock.pass(100);
  await clock.until(send('later'));
  const ids = broker.requests.map(({ walked }) => walked.producerId);
  expect(ids.at(-1) === ids[0]).toBe(isOld);
});

it('counts that day from the end of the retries', async () => {
  const backoff = { first: 10 * MINUTE, max: 10 * MINUTE };
  const { clock, broker, transport, producer } = setUp({ partitions: 1, quiet: true, lanesMax: 2, backoff });
  const lost = failure(producer.send('t', { group: 'a', value: 'lost' }, { timeout: 1_000 }));
  transport.fate = () => {
    transport.fate = () => 'refused';
    return 'request lost';
  };
  await clock.until(lost);
  const passHours = async (hours: number) => {
    for (let step = 0; step < hours * 12; step++) await clock.pass(5 * MINUTE);
  };
  await passHours(3);
  transport.fate = () => 'ok';
  await passHours(23);
  await clock.until(producer.send('t', messagesOf(3, 3)));
  await clock.pass(100);
  expect(broker.initProducerCalls).toBe(2);
  await clock.until(producer.send('t', { group: 'a', value: 'later' }));
  expect(broker.requests.at(-1)?.walked.producerId).toBe(broker.requests[0]?.walked.producerId);
});

it('gives the age of a retry, and 0 for other runs', async () => {
  const { clock, broker, producer, send, reconnect } = setUpCut('request lost');
  const began = clock.now();
  const sent = send('1');
  await clock.pass(MINUTE);
  const other = producer.send('t', { group: 'b', value: '2' });
  reconnect();
  await clock.until(Promise.all([sent, other]));
  const requests = broker.requests.map(({ walked }) => walked);
  const ages = requests.flatMap(({ runAgesMs, runSequences }) => runAgesMs ?? runSequences.map(() => 0));
  expect(ages).toHaveLength(2);
  expect(Math.min(...ages)).toBe(0);
  expect(Math.max(...ages)).toBeGreaterThan(MINUTE - 1_000);
  expect(Math.max(...ages)).toBeLessThanOrEqual(Math.ceil(clock.now() - began));
  expect(requests.flatMap(({ runExpectedSequences }) => runExpectedSequences)).toEqual([]);
});

it('gives no age while no attempt may have stored the run', async () => {
  const { clock, broker, transport, producer } = setUp({ partitions: 1, quiet: true });
  await clock.until(producer.send('t', { group: 'a', value: '1' }));
  const fates: Fate[] = ['refused'];
  transport.fate = () => fates.shift() ?? 'ok';
  await clock.until(producer.send('t', { group: 'b', value: '2' }));
  expect(broker.requests.map(({ walked }) => walked.runAgesMs)).toEqual([undefined, undefined]);
});

it('only probes a run that nobody awaits', async () => {
  const { clock, producer, send, reconnect, stored } = setUpCut('request lost');
  await clock.until(failure(producer.send('t', { group: 'a', value: 'lost' }, { timeout: 1_000 })));
  const next = send('next');
  reconnect();
  await clock.until(next);
  expect(stored()).toEqual(['next']);
});
