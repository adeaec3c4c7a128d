import { expect, it, onTestFinished, vi } from 'vitest';
import { FakeBroker } from '../../../client/test/support/fake-broker.ts';
import { serveFake } from '../../../client/test/support/fake-server.ts';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { giveView } from './given-view.ts';

it('waits for a new cluster that has a leader but lists no node yet', async () => {
  const broker = new FakeBroker(['unbound']);
  const { server, port } = await serveFake(broker, 0);
  onTestFinished(() => server.forceShutdown());
  broker.addresses[0] = `127.0.0.1:${port}`;
  const early = { ...broker.describe(), nodes: [] };
  vi.spyOn(broker, 'describe').mockReturnValueOnce(early);
  const stderr = new Sink();
  const env = { SERIATIM_ENDPOINTS: broker.addresses[0] };
  expect(await run(['status', '--wait'], { stdout: new Sink(), stderr, env })).toBe(0);
  expect(stderr.text).toContain('Healthy: 1 node up');
});

it('leaves out a topic that is deleted while it asks', async () => {
  const broker = new FakeBroker(['unbound']);
  const { server, port } = await serveFake(broker, 0);
  onTestFinished(() => server.forceShutdown());
  broker.addresses[0] = `127.0.0.1:${port}`;
  broker.createTopic('gone', 1, 1);
  vi.spyOn(broker, 'describe').mockReturnValue(broker.describe());
  broker.topics.delete('gone');
  const env = { SERIATIM_ENDPOINTS: broker.addresses[0] };
  expect(await run(['status'], { stdout: new Sink(), stderr: new Sink(), env })).toBe(0);
});

it.each([
  ['the version and the short commit', '1.2.3', '0123abcd'.repeat(5), '1.2.3 (0123abcd)'],
  ['a version without a commit', '1.2.3', '', '1.2.3'],
  ['that a version is unknown', '', '', 'unknown'],
])('shows %s', async (_, version, commit, cell) => {
  const broker = new FakeBroker(['unbound']);
  const { server, port } = await serveFake(broker, 0);
  onTestFinished(() => server.forceShutdown());
  broker.addresses[0] = `127.0.0.1:${port}`;
  const described = broker.describe();
  const nodes = described.nodes.map((node) => ({ ...node, version, commit }));
  vi.spyOn(broker, 'describe').mockReturnValue({ ...described, nodes });
  giveView('GetOverview', { overview: { findings: [] } });
  const env = { SERIATIM_ENDPOINTS: broker.addresses[0] };
  const [table, json] = [new Sink(), new Sink()];
  await run(['status'], { stdout: table, stderr: new Sink(), env });
  await run(['status', '--json'], { stdout: json, stderr: new Sink(), env });
  expect(table.text).toContain(`\t${cell}\n`);
  expect(JSON.parse(json.text).nodes).toMatchObject([{ version, commit }]);
});

it.each([
  ['waits at the gate', { notServing: 'it waits for node 2' }, 'does not serve yet: it waits for node 2'],
  ['is too old to know of the gate', { meta: { leader: 0, term: 0 } }, 'Upgrade to 0.2.0 first'],
])('says so if the node %s', async (_, change, text) => {
  const broker = new FakeBroker(['unbound']);
  const { server, port } = await serveFake(broker, 0);
  onTestFinished(() => server.forceShutdown());
  broker.addresses[0] = `127.0.0.1:${port}`;
  vi.spyOn(broker, 'describe').mockReturnValue({ ...broker.describe(), ...change });
  const stderr = new Sink();
  const env = { SERIATIM_ENDPOINTS: broker.addresses[0] };
  expect(await run(['status'], { stdout: new Sink(), stderr, env })).toBe(1);
  expect(stderr.text).toContain(text);
});

it.each([
  [['--json'], [], 0],
  [['--json'], [{ problem: 'A group is parked.' }], 1],
  [['--json', '--wait'], [{ problem: 'A group is parked.' }], 0],
])('status %j with the findings %j exits with %i', async (flags, findings, code) => {
  const broker = new FakeBroker(['unbound']);
  const { server, port } = await serveFake(broker, 0);
  onTestFinished(() => server.forceShutdown());
  broker.addresses[0] = `127.0.0.1:${port}`;
  giveView('GetOverview', { overview: { findings, nodes: [] } });
  const [stdout, stderr] = [new Sink(), new Sink()];
  const env = { SERIATIM_ENDPOINTS: broker.addresses[0] };
  expect(await run(['status', ...flags], { stdout, stderr, env })).toBe(code);
  expect(JSON.parse(stdout.text).nodes).toHaveLength(1);
  expect(stderr.text).toBe(code === 1 ? 'A group is parked.\n' : '');
});
