import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { QueueCatalog } from '../../../../packages/sqs/src/queue-catalog.ts';
import { seriatim } from '../../../support/command.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { parkWithState } from './parked-state.ts';

let nodes: ProcessCluster;
beforeAll(async () => {
  nodes = await ProcessCluster.start();
});
afterAll(() => nodes?.destroy());

async function run(line: string, ...more: string[]): Promise<string> {
  const { stdout, stderr } = await seriatim(nodes.endpoints, ...line.split(' '), ...more);
  return stdout + stderr;
}

test('the targets can change, and a topic stays while another one emits to it', async () => {
  const { topics, subscriptions } = nodes.cluster.admin;
  for (const name of ['in', 'out']) await topics.create({ name, partitions: 1 });
  await run('subscription create in s --steps --emits-to in,out');
  const place = { topic: 'in', name: 's' };
  for (const emitsTo of [[], ['out', 'in'], ['out']]) {
    const found = await subscriptions.create({ ...place, steps: true, emitsTo });
    expect(found).toMatchObject({ steps: true, retainUnread: true, emitsTo: ['in', 'out'], kept: [] });
  }
  await expect(subscriptions.create(place)).rejects.toThrow('exists with steps');
  await expect(subscriptions.create({ topic: 'in', name: 'plain', emitsTo: ['out'] })).rejects.toThrow(
    'with steps',
  );
  await expect(subscriptions.alter('in', 's', { retainUnread: false })).rejects.toThrow('always retains');
  await expect(subscriptions.alter('in', 's', { emitsTo: ['absent'] })).rejects.toThrow('does not exist');
  await expect(topics.delete('out')).rejects.toThrow('subscription "s" of topic "in" emits to it');
  expect(await run('subscription alter in s --emits-to=')).toContain('emits to no topic');
  await topics.delete('out');
  await subscriptions.alter('in', 's', { emitsTo: ['in'] });
  await topics.delete('in');
});

test('alter says on stderr which targets it has removed', async () => {
  for (const name of ['shop', 'mail', 'refunds']) {
    await nodes.cluster.admin.topics.create({ name, partitions: 1 });
  }
  await run('subscription create shop s --steps --emits-to mail');
  const alter = (...options: string[]) =>
    seriatim(nodes.endpoints, 'subscription', 'alter', 'shop', 's', ...options);
  const replaced = await alter('--emits-to', 'refunds', '--json');
  expect(JSON.parse(replaced.stdout)).toMatchObject({ emitsTo: ['refunds'] });
  expect(replaced.stderr).toBe('--emits-to replaces the whole list. Handlers can no longer emit to: mail\n');
  expect(await alter('--emits-to', 'mail,refunds')).toMatchObject({ code: 0, stderr: '' });
  expect(await alter('--lease', '10s')).toMatchObject({ code: 0, stderr: '' });
  expect((await alter('--emits-to', 'absent')).stderr).not.toContain('no longer');
  expect((await alter('--emits-to=')).stderr).toContain('no longer emit to: mail, refunds\n');
});

test('an operator sees and corrects the state, and the audit log leaves it out', async () => {
  await parkWithState(nodes.cluster, 'accounts');
  const { subscriptions, audit } = nodes.cluster.admin;
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-state-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'state');
  writeFileSync(file, '');
  expect(await run('group set-state accounts ledger a --raw --file', file)).toContain('Give --clear');
  expect(await run('group explain accounts ledger a')).toMatch(/Stored state.*first/i);
  const metrics = () =>
    Promise.all(
      nodes.ports.map(async ({ http }) => (await fetch(`http://127.0.0.1:${http}/metrics`)).text()),
    );
  await expect
    .poll(async () => (await metrics()).join(), { timeout: 30_000 })
    .toContain('seriatim_step_states{topic="accounts",subscription="ledger"} 1');
  writeFileSync(file, 'größer');
  expect(await run('group set-state accounts ledger a --head 1 --file', file)).toContain('HEAD_CHANGED');
  expect(await run('group set-state accounts ledger a --why typo --file', file)).toContain('stays parked');
  expect(await run('group state accounts ledger a')).toBe('größer');
  expect(JSON.parse(await run('group explain accounts ledger a --json'))).toMatchObject({
    state: 'parked',
    steps: { state: 'größer' },
  });
  expect((await subscriptions.listActions('accounts', 'ledger'))[0]).toMatchObject({
    action: 'set-state',
    why: 'typo',
  });
  await expect
    .poll(async () => JSON.stringify(await audit.list()), { timeout: 30_000 })
    .toContain('why=typo');
  expect(JSON.stringify(await audit.list())).not.toContain('state=');
  await run('group set-state accounts ledger a --clear --yes');
  expect(await subscriptions.state('accounts', 'ledger', 'a')).toBeUndefined();
});

test.each([
  ['rewind', 'group rewind rewind ledger a 1'],
  ['reset', 'subscription reset reset ledger --from earliest'],
])('a %s must say whether the state is kept', async (topic, command) => {
  await parkWithState(nodes.cluster, topic);
  const { subscriptions, groups } = nodes.cluster.admin;
  await groups.resolve(topic, 'ledger', 'a', { type: 'skip' });
  await subscriptions.setState(topic, 'ledger', 'a', 'second');
  await subscriptions.reset(topic, 'ledger', 'earliest', { dryRun: true });
  expect(await run(command)).toContain('keep or clear');
  expect(await run(`${command} --state keep`)).toContain('delivered again');
  expect(await subscriptions.state(topic, 'ledger', 'a')).toEqual(Buffer.from('second'));
  expect(await run(`${command} --state clear --yes`)).toContain('delivered again');
  expect(await subscriptions.state(topic, 'ledger', 'a')).toBeUndefined();
});

test('the command consume and the SQS endpoint refuse a subscription with steps', async () => {
  await nodes.cluster.admin.topics.create({ name: 'q.fifo', partitions: 1 });
  await nodes.cluster.admin.subscriptions.create({ topic: 'q.fifo', name: 'sqs', steps: true });
  expect(await run('consume q.fifo sqs')).toContain('only its handlers');
  await expect(new QueueCatalog(nodes.cluster).get('q.fifo')).rejects.toMatchObject({
    type: 'UnsupportedOperation',
  });
});

test('doctor and explain name an emit that holds up a moved group', { timeout: 180_000 }, async () => {
  const { cluster } = nodes;
  const { topics, subscriptions, groups } = cluster.admin;
  const patiently = { timeout: 60_000, interval: 500 };
  await topics.create({ name: 'source', partitions: 2 });
  await topics.create({ name: 'full', partitions: 1, groupsMax: 1 });
  await subscriptions.create({ topic: 'source', name: 's', steps: true, emitsTo: ['full'] });
  const producer = cluster.producer();
  await producer.send('full', { group: 'only', value: '' });
  // Without the pause, this group would sleep and free its place.
  await subscriptions.create({ topic: 'full', name: 'awake' });
  await subscriptions.pause('full', 'awake', { group: 'only' });
  await producer.send('source', { group: 'a', value: '1' });
  const consumer = cluster.consumer({ topic: 'source', subscription: 's', steps: true });
  const running = consumer.run(({ value }, step) => step.emit('full', { group: 'other', value }));
  onTestFinished(() => Promise.all([consumer.close(), running]));
  const explain = () => groups.get('source', 's', 'a');
  await expect.poll(explain, patiently).toMatchObject({ steps: { unsent: [{ code: 'TOO_MANY_GROUPS' }] } });
  await nodes.admin.routes.move('source', ['a'], 1 - (await explain()).partition);
  await producer.send('source', { group: 'a', value: '2' });
  await expect
    .poll(explain, patiently)
    .toMatchObject({ state: 'moving', next: expect.stringContaining('unsent') });
  await expect
    .poll(() => run('doctor'), { ...patiently, interval: 5_000 })
    .toMatch(/s of source has tried for .+ to group "other" of full \(TOO_MANY_GROUPS\)/);
  await nodes.admin.topics.alter('full', { groupsMax: 2 });
  await expect.poll(() => nodes.storedMessages('full'), patiently).toBe(3);
});
