import type { Finding } from '@seriatim/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { giveView } from './given-view.ts';
import { serveSubscriptions } from './subscription-server.ts';

const STALLS = [{ critical: false, problem: 'Node 1 stalled.', advice: '', runbook: 23, topic: '' }];
const DISK: Finding = { critical: false, problem: 'A disk is full.', advice: '', runbook: 2, topic: '' };

/** Runs `doctor` on a cluster with these findings, in which node 1 has stalled. */
async function doctor(findings: readonly Finding[], ...flags: string[]) {
  const { server, endpoint } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  giveView('GetOverview', {
    overview: { findings, notes: STALLS, nodes: [], topics: [], subscriptions: [] },
  });
  const [stdout, stderr] = [new Sink(), new Sink()];
  const code = await run(['doctor', ...flags], { stdout, stderr, env: { SERIATIM_ENDPOINTS: endpoint } });
  return { code, stdout: stdout.text };
}

it('doctor shows stalls, and exits with 0', async () => {
  expect(await doctor([])).toEqual({ code: 0, stdout: expect.stringMatching(/^Note: Node 1 stalled/) });
});

it('doctor also lists stalls in JSON, and exits with 0', async () => {
  const { code, stdout } = await doctor([], '--json');
  expect([code, JSON.parse(stdout)]).toEqual([0, { findings: [], notes: STALLS }]);
});

it('doctor exits with 1 for a warning beside the stalls', async () => {
  const stdout = expect.stringContaining('Warning: A disk is full.');
  expect(await doctor([DISK])).toEqual({ code: 1, stdout });
});
