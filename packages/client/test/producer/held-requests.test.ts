import { MessageWalker } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { messagesOf, setUp } from './producer-setup.ts';

const MESSAGE = { group: 'g0', value: 'urgent' };

/** A producer with bulk in flight. The node holds it back for as long as it may. */
async function withHeldBulk() {
  const { broker, clock, producer, transport } = setUp({ partitions: 1 });
  const held = new Map<string, (value?: unknown) => void>();
  transport.hold = (bytes) => {
    const { topic, producerId, producerEpoch, waitMs, stopWaiting } = new MessageWalker().orderedProduce(
      bytes,
    );
    const sender = `${topic} ${producerId} ${producerEpoch}`;
    if (stopWaiting) held.get(sender)?.();
    if (!waitMs) return clock.sleep(100);
    return Promise.race([clock.sleep(waitMs), new Promise((resolve) => held.set(sender, resolve))]);
  };
  const bulk = producer.sendSettled('t', messagesOf(200, 200));
  await clock.until(clock.sleep(50));
  expect(transport.inFlight).toBe(1);
  const stops = () => broker.requests.filter(({ walked }) => walked.stopWaiting).length;
  return { bulk, clock, producer, stops, transport };
}

it('a call with a short timeout does not time out behind held bulk', async () => {
  const { clock, producer, stops } = await withHeldBulk();
  const calls = [1, 2].map(() => producer.send('t', MESSAGE, { timeout: 500 }));
  expect(await clock.until(Promise.all(calls))).toMatchObject([{ sequence: 2 }, { sequence: 3 }]);
  expect(stops()).toBe(1);
});

it('a call with a signal is stored before the signal aborts it', async () => {
  const { clock, producer } = await withHeldBulk();
  const controller = new AbortController();
  clock.schedule(500, () => controller.abort());
  const call = producer.send('t', MESSAGE, { signal: controller.signal });
  expect(await clock.until(call)).toMatchObject({ sequence: 2 });
});

it('closing with a timeout loses no held bulk', async () => {
  const { bulk, clock, producer } = await withHeldBulk();
  await clock.until(producer.close({ timeout: 500 }));
  expect((await bulk).failures.length).toBe(0);
});

it('repeats a stop_waiting that is lost', async () => {
  const { clock, producer, transport } = await withHeldBulk();
  let requests = 0;
  transport.fate = () => (requests++ === 0 ? 'request lost' : 'ok');
  expect(await clock.until(producer.send('t', MESSAGE, { timeout: 500 }))).toMatchObject({ sequence: 2 });
});

it('sends no stop_waiting for a call with time to spare', async () => {
  const { clock, producer, stops } = await withHeldBulk();
  await clock.until(producer.send('t', MESSAGE, { timeout: 20_000 }));
  expect(stops()).toBe(0);
});
