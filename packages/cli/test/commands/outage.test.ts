import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { serveSubscriptions } from './subscription-server.ts';

it('a command that reads also works with a node of the first release', async () => {
  const { server, broker, endpoint } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  broker.refusesNodesOnly = true;
  broker.createTopic('orders', 1, 1);
  const [stdout, stderr] = [new Sink(), new Sink()];
  const code = await run(['topic', 'list'], { stdout, stderr, env: { SERIATIM_ENDPOINTS: endpoint } });
  expect({ code, stderr: stderr.text }).toEqual({ code: 0, stderr: '' });
  expect(stdout.text).toContain('orders');
});
