import type { NodeDetails } from '@seriatim/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { RequestSender } from '../../../client/src/connection/request-sender.ts';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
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

/** What `node list` says of a cluster in which no replica can move. `--wait` shows the same. */
async function summaryOf(other: Partial<NodeDetails>): Promise<string> {
  const nodes = [NODE, LEAVING, { ...NODE, id: 4, ...other }];
  const { call } = RequestSender.prototype;
  const spy = vi.spyOn(RequestSender.prototype, 'call');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(async function (this: RequestSender, name, ...rest) {
    return name === 'ListNodes' ? { nodes, featureLevel: 0, settled: true } : call.call(this, name, ...rest);
  });
  const { server, endpoint } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  const output = new Sink();
  await run(['node', 'list'], { stdout: output, stderr: output, env: { SERIATIM_ENDPOINTS: endpoint } });
  return output.text;
}

it.each([
  { state: 'joining', alive: false },
  { state: 'joining', alive: true },
  { state: 'active', alive: false },
])('says that the moves wait for a new node that is $state (alive: $alive)', async (node) => {
  const text = await summaryOf({ ...node, replicas: 0 });
  expect(text).toContain('Node 2: 8 moves left, waiting for node 4.');
  expect(text).not.toContain('no move is possible');
});

it('says that no move is possible if no new node is expected', async () => {
  expect(await summaryOf({ alive: false })).toContain('Node 2: 8 moves left, but no move is possible now.');
});
