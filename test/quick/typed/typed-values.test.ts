import { Postpone } from '@seriatim/client';
import { TestBroker } from '@seriatim/testing';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { asynchronous } from '../../support/typed-state.ts';

const n = z.number();

it('a typed step can postpone its whole task, and share the value of a timer', async () => {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const topic = broker.cluster.topic('t', { schema: asynchronous(n) });
  await topic.create({ partitions: 1 });
  for (const name of ['own', 'other']) await topic.createSubscription(name, { steps: true });
  await topic.producer().send([1, 2].map((value) => ({ group: 'g', value })));
  const sizes: number[] = [];
  const seen: unknown[] = [];
  void topic.consumer({ subscription: 'other', steps: true }).run(({ value }) => seen.push(value));
  void topic.consumer({ subscription: 'own', steps: true }).run(
    (task, step) => {
      if (sizes.push(task.length) === 1) throw new Postpone('30s', 'not yet');
      if (!task[0].timer) step.setTimer('a', { after: '1s', value: 3, shared: true });
    },
    { messagesPerTask: 10 },
  );
  await broker.advance('20s');
  expect(sizes).toEqual([2]);
  await broker.advance('20s');
  expect({ sizes, seen }).toEqual({ sizes: [2, 2, 1], seen: [1, 2, 3] });
});
