import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { messagesOf, newCluster } from '../../support/restored-cluster.ts';

const SOON = { timeout: 30_000 };

async function json(nodes: { readonly endpoints: readonly string[] }, line: string, ...more: string[]) {
  const { code, stdout, stderr } = await seriatim(nodes.endpoints, ...line.split(' '), ...more, '--json');
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout);
}

async function oneNode(): Promise<ProcessCluster> {
  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  return nodes;
}

it('restores timers with a warning, and holds them on request', async () => {
  const origin = await oneNode();
  const backup = mkdtempSync(join(tmpdir(), 'seriatim-timers-'));
  onTestFinished(() => rmSync(backup, { recursive: true }));
  await json(origin, 'topic create t --partitions 2');
  await json(origin, 'topic create without --partitions 1');
  const { name } = await json(origin, 'produce t --group g --value v --after 90d');
  const before = await json(origin, 'timer list t');
  expect(before).toMatchObject({ timers: [{ group: 'g', name }], total: 1, held: false });
  await json(origin, 'backup create', backup);

  const { stdout } = await (await newCluster([1])).restore(1, backup, '--json');
  expect(JSON.parse(stdout).notes).toEqual([expect.stringMatching(/"t" has pending timers.*second time/)]);
  const held = await newCluster([1]);
  await held.start([backup, '--hold-timers']);
  await expect.poll(() => held.cluster.admin.timers.list('t'), SOON).toEqual({ ...before, held: true });
  expect(await json(held, 'timer cancel t g', name)).toMatchObject({ cancelled: true });
  expect(await held.cluster.admin.timers.cancel('t', 'g', name)).toBe(false);
});

it('reports a held timer as overdue, and fires it at its release', async () => {
  const node = await oneNode();
  const http = `http://127.0.0.1:${node.ports[0]?.http}`;
  const metric = async (name: string): Promise<number> => {
    const text = await (await fetch(`${http}/metrics`)).text();
    return Number(new RegExp(`^seriatim_${name}\\{.*topic="t".* (.+)$`, 'm').exec(text)?.[1]);
  };
  const figures = () => Promise.all(['pending_timers', 'fired_timers_total'].map(metric));
  await json(node, 'topic create t --partitions 1 --hold-timers 1');
  const dueMs = Date.now() - 3_600_000;
  await json(node, 'produce t --group g --key k --value v --timer n --at', new Date(dueMs).toISOString());
  expect((await seriatim(node.endpoints, 'topic', 'describe', 't')).stdout).toContain('holds its timers');
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"topic":"t"}' };
  expect(await (await fetch(`${http}/api/ListTimers`, request)).json()).toMatchObject({
    timers: [{ dueMs }],
  });
  expect(await figures()).toEqual([1, 0]);
  expect(await metric('pending_timer_bytes')).toBeGreaterThan(0);
  expect(Math.round((await metric('timer_overdue_seconds')) / 3_600)).toBe(1);

  await json(node, 'topic alter t --hold-timers 0');
  await expect.poll(() => messagesOf(node.cluster, 't'), SOON).toHaveLength(1);
  const headers = [{ name: 'seriatim-timer', value: 'n' }, { value: String(dueMs) }];
  expect(await json(node, 'read t --until-end')).toMatchObject({ key: 'k', value: 'v', headers });
  await expect.poll(figures, SOON).toEqual([0, 1]);
  expect(await metric('timer_overdue_seconds')).toBe(0);
});
