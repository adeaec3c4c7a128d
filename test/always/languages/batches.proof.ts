/** The batch handler of each client, on three real nodes: a backlog, and a bad message. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { buildDriver as go } from '../../conformance/drivers/go.ts';
import { buildDriver as java } from '../../conformance/drivers/java.ts';
import { buildDriver as python } from '../../conformance/drivers/python.ts';
import { buildDriver as typescript } from '../../conformance/drivers/typescript.ts';
import { BACKLOG, skewedBacklog } from '../../conformance/runner/batch-worker.ts';
import { play, type Result } from '../../conformance/runner/play.ts';
import { Testbed } from '../../conformance/runner/testbed.ts';
import { BACKLOG_SCENARIO, BATCH_SCENARIOS } from '../../conformance/scenarios/batches.ts';
import { INSTALL_MILLISECONDS_MAX } from '../../support/user-project.ts';

const SCENARIOS = [BACKLOG_SCENARIO, ...BATCH_SCENARIOS];

let testbed: Testbed;
beforeAll(async () => {
  testbed = await Testbed.start({ proxy: false });
});
afterAll(() => testbed?.destroy());

it('has a backlog with the stated number of groups', () => {
  expect(new Set(skewedBacklog().map(({ group }) => group)).size).toBe(BACKLOG.groups);
});

it.each(Object.entries({ typescript, go, python, java }))(
  'the %s client takes a backlog in few calls, and a bad message fails alone',
  { timeout: INSTALL_MILLISECONDS_MAX },
  async (name, buildDriver) => {
    const results: Result[] = [];
    const candidate = { name, command: await buildDriver(), proxy: false, patienceSeconds: 120 };

    await play(testbed, SCENARIOS, [candidate], (result) => results.push(result));

    expect(results.filter(({ failure }) => failure !== undefined)).toEqual([]);
    expect(results).toHaveLength(SCENARIOS.length);
  },
);
