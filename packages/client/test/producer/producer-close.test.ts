import { expect, it } from 'vitest';
import { failure, messagesOf, setUp } from './producer-setup.ts';

it.each([
  ['refused', 'not-applied'],
  ['answer lost', 'unknown'],
] as const)('reports the messages that a close has lost: %s', async (fate, outcome) => {
  const { clock, transport, producer } = setUp({ timeout: 1_000 });
  transport.fate = () => fate;
  const sends = messagesOf(5, 5).map((message) => failure(producer.send('t', message)));
  const error = await clock.until(failure(producer.close()));
  const [first] = await Promise.all(sends);
  expect(error).toMatchObject({ code: first?.code, outcome, details: { lost: 5 }, cause: first });
});

it('reports the messages that the time limit of a close has ended', async () => {
  const { clock, transport, producer } = setUp();
  transport.fate = () => 'refused';
  const sending = failure(producer.send('t', messagesOf(3, 1)));
  const error = await clock.until(failure(producer.close({ timeout: 100 })));
  expect(error).toMatchObject({ code: 'CLOSED', details: { lost: 3 } });
  await sending;
});

it('does not count a send that has failed before the close', async () => {
  const { clock, producer } = setUp();
  await clock.until(failure(producer.send('typo', { group: 'a', value: '' })));
  const sending = producer.send('t', messagesOf(4, 2));
  await clock.until(producer.close());
  expect(await sending).toHaveLength(4);
});

it('resolves with throwIfLost: false, although messages fail', async () => {
  const { clock, transport, producer } = setUp({ timeout: 1_000 });
  transport.fate = () => 'refused';
  const sending = failure(producer.send('t', messagesOf(3, 1)));
  await expect(clock.until(producer.close({ throwIfLost: false }))).resolves.toBeUndefined();
  expect(await sending).toMatchObject({ outcome: 'not-applied' });
});
