import { expect, it, onTestFinished, vi } from 'vitest';
import { FakeBroker } from '../../../client/test/support/fake-broker.ts';
import { serveFake } from '../../../client/test/support/fake-server.ts';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';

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
