import { afterEach, expect, it, vi } from 'vitest';
import type { ConsumedMessage } from '../../src/contracts/consumed-message.ts';
import { setUp } from './consumer-setup.ts';

afterEach(() => void vi.restoreAllMocks());

const never = (): Promise<void> => new Promise(() => {});

it('writes one line about a handler that runs for a minute, and lets it go on', async () => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  const lines = vi.spyOn(console, 'error').mockImplementation(() => {});
  publish(2, 2);
  const member = consumer({ name: 'w' });
  const end = member.run(({ group }) => clock.sleep(group === 'g0' ? 200_000 : 59_000));
  await clock.pass(201_000);
  expect(lines.mock.calls).toEqual([
    [
      expect.stringMatching(
        /^seriatim w: the handler of message 1 of group "g0" in topic t has run for 60\d{3} ms/,
      ),
    ],
  ]);
  expect(subscriptions.settled(0, 'g0')).toBe(1);
  await clock.until(Promise.all([member.close(), end]));
});

it('fails a handler at the time limit, aborts its signal, and frees its place', async () => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  subscriptions.maxDeliveries = 2;
  publish(4, 2);
  const member = consumer();
  const aborted: string[] = [];
  const parked: string[] = [];
  member.events.on('parked', ({ group, reason }) => parked.push(`${group} ${reason}`));
  const end = member.run(
    ({ group, attempt, signal }) => {
      if (group !== 'g0') return;
      signal.addEventListener('abort', () => aborted.push(`${attempt} ${signal.reason.code}`));
      return never();
    },
    { concurrency: 1, handlerTimeout: 5_000 },
  );
  await clock.pass(4_900);
  expect(aborted).toEqual([]);
  await clock.pass(6_000);
  expect(aborted).toEqual(['1 DEADLINE', '2 DEADLINE']);
  expect(parked).toEqual([expect.stringMatching(/^g0 .*the handler did not end within 5000 ms/)]);
  expect([subscriptions.settled(0, 'g0'), subscriptions.settled(0, 'g1')]).toEqual([0, 2]);
  await clock.until(Promise.all([member.close(), end]));
});

it.each(['returns', 'throws'])('ignores a handler that %s after its time limit', async (how) => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  subscriptions.backoffMilliseconds = 10_000;
  publish(1, 1);
  const member = consumer();
  const late = async (): Promise<void> => {
    await clock.sleep(2_000);
    if (how === 'throws') throw new Error('late');
  };
  const end = member.run(late, { handlerTimeout: 1_000 });
  await clock.pass(5_000);
  expect(subscriptions.group(0, 'g0')).toMatchObject({ settled: 0, failures: 1 });
  await clock.until(Promise.all([member.close(), end]));
});

it('gives a fresh signal to the message after one that hung when it was acknowledged', async () => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  publish(2, 1);
  const member = consumer();
  const signals: AbortSignal[] = [];
  const end = member.run(
    (message) => {
      message.ack();
      return signals.push(message.signal) === 1 ? never() : undefined;
    },
    { handlerTimeout: 1_000 },
  );
  await clock.pass(2_000);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
  expect(subscriptions.group(0, 'g0')).toMatchObject({ settled: 2, failures: 0 });
  await clock.until(Promise.all([member.close(), end]));
});

it('does not fail a handler whose answer came while the process stood still', async () => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  publish(1, 1);
  const member = consumer();
  const end = member.run(() => clock.sleep(500), { handlerTimeout: 1_000 });
  await clock.pass(50);
  clock.standStill(5_000);
  await clock.pass(500);
  expect(subscriptions.group(0, 'g0')).toMatchObject({ settled: 1, failures: 0 });
  await clock.until(Promise.all([member.close(), end]));
});

it('shows the reason to a handler that reads its signal only after the time limit', async () => {
  const { clock, consumer, publish } = setUp(1);
  publish(1, 1);
  const member = consumer();
  const codes: unknown[] = [];
  const slow = async (message: ConsumedMessage): Promise<void> => {
    await clock.sleep(2_000);
    codes.push(message.signal.reason?.code);
  };
  void member.run(slow, { handlerTimeout: 1_000 });
  await clock.pass(2_500);
  expect(codes).toEqual(['DEADLINE']);
  member.abort();
});
