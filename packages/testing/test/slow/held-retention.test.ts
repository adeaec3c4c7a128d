/** What the overview says of subscriptions that hold back retention, or keep failing. */
import { randomBytes } from 'node:crypto';
import { RejectMessage } from '@seriatim/client';
import { expect, it } from 'vitest';
import * as library from '../deletion/library.ts';
import { setUp } from '../deletion/scene.ts';

async function withBriefRetention() {
  const scene = await setUp(library, {}, { retention: '1m' });
  const findings = async (runbook: number) =>
    (await scene.admin.cluster.overview()).findings.filter(
      (one) => one.topic === 't' && one.runbook === runbook,
    );
  return { ...scene, findings };
}

it('names an abandoned subscription, until its worker has caught up', async () => {
  const { broker, collect, findings, send } = await withBriefRetention();
  await send('a1 b1');
  await broker.advance('5m');
  expect(await findings(34)).toMatchObject([
    {
      critical: false,
      subscription: 's',
      problem: expect.stringMatching(/keeps 2 messages beyond the retention.* group "a"/),
      advice: expect.stringMatching(/^Start its worker.*--expire-after.*subscription delete t s$/),
    },
  ]);
  collect();
  await broker.advance('1m');
  expect(await findings(34)).toEqual([]);
});

it('names a parked group, and not the healthy one before it', async () => {
  const { broker, consumer, findings, send } = await withBriefRetention();
  void consumer().run(({ group }) => {
    if (group === 'b') throw new RejectMessage('no such customer');
  });
  await send('a1 b1 a2');
  await broker.advance('5m');
  expect(await findings(34)).toMatchObject([
    { advice: expect.stringMatching(/group resolve t s b --retry$/) },
  ]);
});

it('does not blame a parked group whose message has expired', async () => {
  const { admin, broker, consumer, findings, send } = await withBriefRetention();
  await admin.subscriptions.alter('t', 's', { expireAfter: '10m' });
  await admin.subscriptions.create({ topic: 't', name: 'keeps' });
  const worker = consumer();
  void worker.run(() => Promise.reject(new RejectMessage('no such customer')));
  await send('a1');
  await broker.advance('20m');
  await worker.close();
  await send('b1');
  await broker.advance('5m');
  expect((await findings(34)).filter(({ subscription }) => subscription === 's')).toMatchObject([
    { problem: expect.stringContaining('group "b"'), advice: expect.stringMatching(/^Start its worker/) },
  ]);
});

it('is critical while producers are refused, and the remedy ends that', async () => {
  const { admin, broker, findings, producer } = await withBriefRetention();
  await admin.topics.alter('t', { retention: '1d', retentionBytes: 1_000_000 });
  const sendLarge = () => producer.send('t', { group: 'a', value: randomBytes(600_000) });
  await sendLarge();
  await broker.advance('1m');
  expect(await findings(34)).toMatchObject([{ critical: false, problem: expect.stringContaining('60 %') }]);
  await sendLarge();
  await broker.advance('1m');
  expect(await findings(34)).toMatchObject([
    { critical: true, problem: expect.stringContaining('BACKLOG_FULL') },
  ]);
  await admin.topics.alter('t', { retentionBytes: 10_000_000 });
  await broker.advance('1m');
  expect(await findings(34)).toEqual([]);
});

it('shows a group that keeps failing within minutes, long before it is parked', async () => {
  const { admin, broker, consumer, findings, send } = await withBriefRetention();
  void consumer().run(() => Promise.reject(new Error('HTTP 503')));
  await send('a1');
  const retrying = [{ problem: expect.stringMatching(/1 retrying group.*HTTP 503/) }];
  await broker.advance('1m');
  expect((await admin.cluster.overview()).notes).toMatchObject(retrying);
  await broker.advance('5m');
  expect([await findings(27), await findings(7)]).toMatchObject([retrying, []]);
});
