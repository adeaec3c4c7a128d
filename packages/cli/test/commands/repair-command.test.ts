import type { Finding } from '@seriatim/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { giveAnswers } from './given-answers.ts';
import { giveView } from './given-view.ts';
import { serveSubscriptions } from './subscription-server.ts';

const STALLS = [{ critical: false, problem: 'Node 1 stalled.', advice: '', runbook: 23, topic: '' }];
const DISK: Finding = { critical: false, problem: 'A disk is full.', advice: '', runbook: 2, topic: '' };

/** Runs `doctor` on a cluster with these findings, in which node 1 has stalled. */
const doctor = (findings: readonly Finding[], ...flags: string[]) => doctorWith(findings, STALLS, flags);

async function doctorWith(findings: readonly Finding[], notes: readonly Finding[], flags: readonly string[]) {
  const { server, endpoint } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  giveView('GetOverview', {
    overview: { findings, notes, nodes: [], topics: [], subscriptions: [] },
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

it.each([
  { what: 'a note', findings: [], notes: STALLS, code: 1 },
  { what: 'a finding', findings: [DISK], notes: [], code: 1 },
  { what: 'neither', findings: [], notes: [], code: 0 },
])('doctor --strict exits with $code for $what, and lists the same', async ({ findings, notes, code }) => {
  for (const format of [[], ['--json']]) {
    const { stdout } = await doctorWith(findings, notes, format);
    expect(await doctorWith(findings, notes, [...format, '--strict'])).toEqual({ code, stdout });
  }
});

const STUCK = { settled: true, nodes: [{ id: 3, state: 'leaving', alive: true, replicas: 8, movesLeft: 8 }] };
const ADMIN = { name: 'operator', grants: ['admin:*'] };

it('doctor notes a drain for which no move is possible, and exits with 0', async () => {
  giveAnswers({ DescribeCaller: ADMIN, ListNodes: STUCK });
  const stdout = expect.stringMatching(/^Note: Node 3 is leaving.*node drain 3 --cancel.*Runbook 17/s);
  expect(await doctor([])).toEqual({ code: 0, stdout });
});

it.each([
  { state: 'replicas move', ListNodes: { ...STUCK, settled: false } },
  { state: 'the list of nodes fails', ListNodes: new Error('no answer') },
])('doctor notes no drain if $state', async ({ ListNodes }) => {
  giveAnswers({ DescribeCaller: ADMIN, ListNodes });
  expect(await doctor([])).toEqual({ code: 0, stdout: expect.stringMatching(/^Note: Node 1 stalled/) });
});

it('doctor does not ask for the nodes without the right to list them', async () => {
  const asked = giveAnswers({ DescribeCaller: { name: 'shop', grants: ['admin:shop-*'] }, ListNodes: STUCK });
  await doctor([]);
  expect(asked).toContain('DescribeCaller');
  expect(asked).not.toContain('ListNodes');
});

it('group causes says how to retry the retrying groups', async () => {
  const { server, endpoint } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  const cause = { id: 'c', text: 'down', groups: 1, waiting: 1, firstMs: 1, lastMs: 1, examples: ['a'] };
  giveView('GetOverview', {
    overview: { causes: [], retryingCauses: [cause], topics: [], subscriptions: [] },
  });
  const out = new Sink();
  await run(['group', 'causes', 't', 's'], {
    stdout: out,
    stderr: out,
    env: { SERIATIM_ENDPOINTS: endpoint },
  });
  expect(out.text).toContain('--retrying');
});
