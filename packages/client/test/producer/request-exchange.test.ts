import { expect, it } from 'vitest';
import { failure, messagesOf, setUp } from './producer-setup.ts';

const LARGE = { group: 'large', value: 'x'.repeat(200_000) };

/** A producer behind a proxy that drops large requests. */
async function setUpProxy() {
  const parts = setUp({ partitions: 1, timeout: 5_000 });
  await parts.clock.until(parts.producer.send('t', [{ ...LARGE, value: 'first' }, ...messagesOf(500, 500)]));
  parts.transport.fate = (_address, bytes) => (bytes.length > 100_000 ? 'request lost' : 'ok');
  return parts;
}

it('stores the neighbours of a run that a proxy drops', async () => {
  const { clock, producer } = await setUpProxy();
  const messages = messagesOf(500, 500).toSpliced(250, 0, LARGE);
  const { failures } = await clock.until(producer.sendSettled('t', messages));
  expect(failures).toMatchObject([{ index: 250, error: { outcome: 'unknown' } }]);
});

it('ends such a run when nobody waits for it, so that its group can be resumed', async () => {
  const { clock, producer, broker } = await setUpProxy();
  const sent = failure(producer.send('t', LARGE));
  await clock.pass(4_900);
  expect(producer.resumeGroup('t', 'large')).toBe(false);
  expect(await clock.until(sent)).toMatchObject({ outcome: 'unknown' });
  await clock.pass(5_000);
  expect(producer.resumeGroup('t', 'large')).toBe(true);
  await clock.until(producer.send('t', { ...LARGE, value: 'next' }));
  expect(broker.group('t', 'large')).toEqual(['first', 'next']);
});

it('keeps the run while the node answers nothing', async () => {
  const { clock, producer, broker, transport } = await setUpProxy();
  transport.onCall = () => {
    throw new Error('no answer');
  };
  await clock.until(failure(producer.send('t', LARGE)));
  await clock.pass(60_000);
  transport.fate = () => 'ok';
  await clock.until(producer.send('t', { ...LARGE, value: 'next' }));
  expect(broker.group('t', 'large')).toHaveLength(3);
});

it('needs few requests for thousands of runs after an outage', async () => {
  const { clock, producer, broker, transport } = setUp({ partitions: 1 });
  await clock.until(producer.send('t', messagesOf(3_000, 3_000)));
  let lost = 0;
  transport.fate = () => (lost++ < 12 ? 'request lost' : 'ok');
  const before = broker.requests.length;
  await clock.until(producer.send('t', messagesOf(3_000, 3_000)));
  expect(broker.requests.length - before).toBeLessThan(30);
});
