import type { NodeDetails } from '@seriatim/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { RequestSender } from '../../../client/src/connection/request-sender.ts';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { giveAnswers } from './given-answers.ts';
import { serveSubscriptions } from './subscription-server.ts';

const NODE: NodeDetails = {
  id: 1,
  address: '',
  peerAddress: 'new:7201',
  alive: true,
  state: 'active',
  role: 'voter',
  version: '',
  featureLevel: 0,
  machine: '',
  zone: '',
  replicas: 8,
  ledPartitions: 0,
  movesLeft: 0,
  copiedPercent: 0,
  timeLeftMs: 0,
};
const LEAVING = { ...NODE, id: 2, state: 'leaving', movesLeft: 8 };

/** Runs a command in a cluster in which no replica can move. A lagging node may answer first. */
async function settled(nodes: readonly NodeDetails[], line: string, lagging?: readonly NodeDetails[]) {
  const earlier = lagging === undefined ? [] : [{ nodes: lagging, featureLevel: 0, settled: false }];
  giveAnswers({
    get ListNodes() {
      return earlier.pop() ?? { nodes, featureLevel: 0, settled: true };
    },
    AddNode: {},
    DrainNode: {},
  });
  const remove = vi.spyOn(RequestSender.prototype, 'remove').mockResolvedValue(undefined);
  onTestFinished(() => remove.mockRestore());
  const { server, endpoint } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  const output = new Sink();
  const env = { SERIATIM_ENDPOINTS: endpoint };
  const code = await run(line.split(' '), { stdout: output, stderr: output, env });
  return { code, text: output.text };
}

/** What `node list` says. `--wait` shows the same about the moves. */
const summaryOf = async (other: Partial<NodeDetails>): Promise<string> =>
  (await settled([NODE, LEAVING, { ...NODE, id: 4, ...other }], 'node list')).text;

it.each([
  { state: 'joining', alive: false },
  { state: 'joining', alive: true },
  { state: 'active', alive: false },
])('says that the moves wait for a new node that is $state (alive: $alive)', async (node) => {
  const text = await summaryOf({ ...node, replicas: 0 });
  expect(text).toContain('Node 2: 8 moves left, waiting for node 4.');
  expect(text).not.toContain('no move is possible');
  expect(text).not.toContain('--cancel');
});

it('says that no move is possible if no new node is expected', async () => {
  expect(await summaryOf({ alive: false })).toContain('Node 2: 8 moves left, but no move is possible now.');
});

it('names the command that keeps a node whose replicas have nowhere to go', async () => {
  expect(await summaryOf({})).toContain('To keep node 2: npx seriatim node drain 2 --cancel');
});

it.each([
  { id: 4, hint: '. Node 4 is a member, so the replacement may be done already' },
  { id: 5, hint: '' },
])('says whether the replacement of an unknown node by node $id may be done', async ({ id, hint }) => {
  expect(await settled([NODE, { ...NODE, id: 4 }], `node replace 2 ${id} --peer new:7204`)).toEqual({
    code: 2,
    text: `error: the cluster has no node 2${hint}\n`,
  });
});

it.each([
  { line: 'add 2 --peer new:7202', state: undefined, now: 'not a member' },
  { line: 'add 2 --peer new:7202', state: 'drained', now: 'drained' },
  { line: 'add 2 --peer new:7202', state: 'leaving', now: 'leaving' },
  { line: 'remove 2', state: 'draining', now: 'draining' },
  { line: 'drain 2', state: 'active', now: 'active' },
  { line: 'drain 2 --cancel', state: 'drained', now: 'drained' },
  { line: 'remove 2', state: 'active', now: 'active' },
  { line: 'remove 2', state: 'drained', now: 'drained' },
  { line: 'replace 2 1 --peer new:7201', state: 'active', now: 'active' },
])('$line --wait fails if another command has left node 2 $now', async ({ line, state, now }) => {
  const nodes = state === undefined ? [NODE] : [NODE, { ...NODE, id: 2, state }];
  const { code, text } = await settled(nodes, `node ${line} --wait`);
  expect(text).toContain(
    `error: another command has cancelled the change: node 2 is ${now}. See: npx seriatim node list\n`,
  );
  expect(code).toBe(1);
});

it.each([
  { line: 'add 2 --peer new:7202', state: 'active' },
  { line: 'drain 2', state: 'drained' },
  { line: 'drain 2', state: undefined },
  { line: 'drain 2 --cancel', state: 'active' },
  { line: 'remove 2', state: undefined },
])('$line --wait completes if the state of node 2 is $state', async ({ line, state }) => {
  const nodes = state === undefined ? [NODE] : [NODE, { ...NODE, id: 2, state }];
  expect(await settled(nodes, `node ${line} --wait`)).toEqual({
    code: 0,
    text: expect.stringContaining('Done.'),
  });
});

it('does not take the list of a lagging node for a cancellation', async () => {
  const { code } = await settled([NODE, { ...NODE, id: 2 }], 'node add 2 --peer new:7202 --wait', [NODE]);
  expect(code).toBe(0);
});
