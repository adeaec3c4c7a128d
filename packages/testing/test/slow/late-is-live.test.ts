import type { ConsumedMessage, Step } from '@seriatim/client';
import { describe, expect, test } from 'vitest';
import { checkDeadlines } from '../../../testkit/src/steps/deadline-scenario.ts';
import { TestBroker } from '../../src/index.ts';

test.each([1, 2, 3, 4])('seed %d: live, a backlog and a rewind give the same steps', async (seed) => {
  await using broker = await TestBroker.start();
  const world = { cluster: broker.cluster, pass: (milliseconds: number) => broker.advance(milliseconds) };
  expect(await checkDeadlines(world, seed)).toBeGreaterThan(0);
});

type Rule = (event: string, step: Step) => void;

const MINUTE = 60_000;

const checkout: Rule = (event, step) => {
  if (event === 'placed') step.setTimer('unpaid', { after: '15m', value: 'expired' });
  if (event === 'paid') step.cancelTimer('unpaid');
};

describe.each([
  { worker: 'a punctual worker', isLate: false, messagesPerTask: 1 },
  { worker: 'a late worker', isLate: true, messagesPerTask: 1 },
  { worker: 'a late worker that takes batches', isLate: true, messagesPerTask: 10 },
])('with no option set, $worker', ({ isLate, messagesPerTask }) => {
  /** Sends each event at its minute. Gives the state, which lists the handled events with theirs. */
  async function history(events: Record<string, number>, rule: Rule): Promise<string> {
    await using broker = await TestBroker.start();
    const { cluster } = broker;
    await cluster.admin.topics.create({ name: 't', partitions: 1 });
    await cluster.admin.subscriptions.create({ topic: 't', name: 's', steps: true });
    const start = broker.now;
    const handle = (messages: ConsumedMessage[], step: Step): void => {
      for (const { value, timestamp } of messages) {
        step.set(`${step.state ?? ''} ${value}@${Math.round((timestamp - start) / MINUTE)}`.trim());
        rule(`${value}`, step);
      }
    };
    const consumer = cluster.consumer({ topic: 't', subscription: 's', steps: true });
    const work = (): void => void consumer.run(handle, { messagesPerTask });
    if (!isLate) work();
    for (const [value, minute] of Object.entries(events)) {
      if (minute > 0) await broker.advance(start + minute * MINUTE - broker.now);
      await cluster.producer().send('t', { group: 'g', value });
    }
    await broker.advance('1h');
    if (isLate) work();
    await broker.advance('1m');
    return `${await cluster.admin.subscriptions.state('t', 's', 'g')}`;
  }

  test('accepts a payment before the deadline', async () => {
    expect(await history({ placed: 0, paid: 14 }, checkout)).toBe('placed@0 paid@14');
  });

  test('gets the timer before a payment after the deadline', async () => {
    expect(await history({ placed: 0, paid: 16 }, checkout)).toBe('placed@0 expired@15 paid@16');
  });

  test('gets no timer early because of an earlier message', async () => {
    expect(await history({ viewed: 0, placed: 10 }, checkout)).toBe('viewed@0 placed@10 expired@25');
  });

  test('gets a series of timers without drift', async () => {
    const ticking: Rule = (event, step) => {
      if (event === 'stop') step.cancelTimer('tick');
      else step.setTimer('tick', { after: '10m', value: 'tick' });
    };
    expect(await history({ start: 0, stop: 35 }, ticking)).toBe('start@0 tick@10 tick@20 tick@30 stop@35');
  });

  test('gets a timer without a delay before the next message', async () => {
    const atOnce: Rule = (event, step) => {
      if (event === 'first') step.setTimer('next', { after: 0, value: 'timer' });
    };
    expect(await history({ first: 0, second: 0 }, atOnce)).toBe('first@0 timer@0 second@0');
  });

  test('takes the longest delay', async () => {
    const longest: Rule = (_, step) => step.setTimer('far', { after: '3660d', value: 'far' });
    expect(await history({ first: 0, second: 5 }, longest)).toBe('first@0 second@5');
  });
});
