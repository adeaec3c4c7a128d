import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { giveView } from './given-view.ts';
import { serveSubscriptions } from './subscription-server.ts';

it('operation list names what runs, how much of it, and what it is about', async () => {
  const operation = { id: 1, startedMs: Date.now(), endedMs: 0, done: 2, total: 5, waitsFor: [] };
  const operations = [
    { ...operation, kind: 'moveGroups', about: 'orders, to partition 3' },
    { ...operation, kind: 'createSubscription', about: 'billing of orders', done: 0, total: 0 },
  ];
  giveView('ListOperations', { operations });
  const { server, endpoint } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  const stdout = new Sink();
  expect(
    await run(['operation', 'list'], { stdout, stderr: new Sink(), env: { SERIATIM_ENDPOINTS: endpoint } }),
  ).toBe(0);
  expect(stdout.text).toMatch(/^move 5 groups\torders, to partition 3\t.*\t2 of 5\t$/m);
  expect(stdout.text).toMatch(/^create subscription\tbilling of orders\t.*\truns\t$/m);
});
