/** What a full topic says about its groups, on a whole node. */
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

/** Every fourth group is used recently. The others have a timer that is due soon. */
async function fullTopic(groupsMax: number) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { admin } = broker.cluster;
  await admin.topics.create({ name: 't', partitions: 2, groupsMax });
  const producer = broker.cluster.producer();
  const timers = { soon: { after: '30s', value: 'x' } } as const;
  await producer.send(
    't',
    Array.from({ length: groupsMax }, (_, at) => ({
      group: `g${at}`,
      value: 'x',
      ...(at % 4 > 0 && { timers }),
    })),
  );
  const refusal = await producer.send('t', { group: 'new', value: 'x' }).catch((error: unknown) => error);
  expect(refusal).toMatchObject({ code: 'TOO_MANY_GROUPS' });
  return { admin, message: (refusal as Error).message };
}

it('the refusal and the overview count the awake groups by reason', async () => {
  const { admin, message } = await fullTopic(20);
  const reasons = 'Why they stay awake: 15 groups with a timer; 5 groups used recently.';
  expect(message).toContain(`${reasons} Cancel timers`);
  expect((await admin.cluster.overview()).findings).toContainEqual(
    expect.objectContaining({
      runbook: 8,
      critical: true,
      problem: expect.stringContaining(reasons),
      advice: expect.stringMatching(/^Cancel timers.*--groups-max/),
    }),
  );
});

it('a large topic estimates the counts', async () => {
  const { message } = await fullTopic(6_000);
  const estimate = Number(/about ([\d,]+) groups with a timer/.exec(message)?.[1]?.replace(',', ''));
  expect(Math.abs(estimate - 4_500)).toBeLessThan(200);
});

it('idle groups make way for a request that fills a quiet topic', async () => {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  await broker.cluster.admin.topics.create({ name: 't', partitions: 2, groupsMax: 40 });
  const producer = broker.cluster.producer();
  for (let round = 0; round < 12; round++) {
    const sends = Array.from({ length: 10 }, (_, at) =>
      producer.send('t', { group: `g${round}-${at}`, value: 'x' }),
    );
    expect((await Promise.allSettled(sends)).filter(({ status }) => status === 'rejected')).toEqual([]);
    await broker.advance('3s');
  }
});
