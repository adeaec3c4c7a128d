import { Buffer } from 'node:buffer';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { serveSubscriptions } from './subscription-server.ts';

async function list(page: object, stdout = new Sink()) {
  const { server, endpoint, answers, asked } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  answers.set('ListStates', page);
  const stderr = new Sink();
  const argv = ['group', 'states', 't', 's', '--prefix', 'a'];
  const code = await run(argv, { stdout, stderr, env: { SERIATIM_ENDPOINTS: endpoint } });
  return { code, out: stdout.text, err: stderr.text, asked };
}

const stateOf = (group: string, state: string | Buffer) => ({ group, state: Buffer.from(state) });

it('prints one line of JSON for each state, and changes no byte', async () => {
  const states = [
    stateOf('a1', '{"n":\n12345678901234567890}'),
    stateOf('a\n2', '\ufeffno JSON'),
    stateOf('a3', Buffer.of(0xff, 0)),
  ];
  const { code, out, err, asked } = await list({ states });
  expect(
    out
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line)),
  ).toEqual([
    { group: 'a1', state: '{"n":\n12345678901234567890}' },
    { group: 'a\n2', state: '\ufeffno JSON' },
    { group: 'a3', stateBase64: '/wA=' },
  ]);
  expect([code, err]).toEqual([0, '']);
  expect(asked).toMatchObject([{ request: { topic: 't', name: 's', prefix: 'a' } }]);
});

it('shows a terminal no control character, and still prints JSON', async () => {
  const state = '\u001b[2J\u009b\u007f\u202e';
  const { out } = await list({ states: [stateOf('a', state)] }, Object.assign(new Sink(), { isTTY: true }));
  expect(out).toMatch(/^[ -~]+\n$/);
  expect(JSON.parse(out)).toEqual({ group: 'a', state });
});

it('names a damaged state, prints the others, and fails', async () => {
  const { code, out, err } = await list({
    states: [{ group: 'a1', code: 'RECORDS_DAMAGED' }, stateOf('a2', '7')],
  });
  expect([code, out]).toEqual([1, '{"group":"a2","state":"7"}\n']);
  expect(err).toContain("The state of group a1 can't be read (RECORDS_DAMAGED).");
});

it('ends quietly when nobody reads any more', async () => {
  const endless = { states: [stateOf('a', '1')], nextCursor: 'more' };
  const { code, err, asked } = await list(endless, new Sink().destroy());
  expect([code, err, asked.length]).toEqual([0, '', 1]);
});
