import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { serveSubscriptions } from './subscription-server.ts';

async function readEmptyGroup(...more: string[]) {
  const { server, endpoint, asked } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  const stderr = new Sink();
  const argv = ['read', 't', '--group', '', '--until-end', '--timeout', '1s', ...more];
  const code = await run(argv, { stdout: new Sink(), stderr, env: { SERIATIM_ENDPOINTS: endpoint } });
  return { code, err: stderr.text, asked };
}

it('warns that an empty group means all groups', async () => {
  expect((await readEmptyGroup()).err).toContain(
    '--group is empty, so this reads the messages of all groups',
  );
});

it.each(['--last', '--after'])('refuses an empty group with %s', async (option) => {
  const { code, err, asked } = await readEmptyGroup(option, '5');
  expect([code, asked]).toEqual([2, []]);
  expect(err).toContain('--group is empty; give the name of a group');
});
