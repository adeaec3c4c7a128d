/** The clients of all languages share values and one account, on a real node. */
import { join } from 'node:path';
import { Cluster } from '@seriatim/client';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { Answer, Question } from '../../conformance/driver-protocol.ts';
import { buildDriver as go } from '../../conformance/drivers/go.ts';
import { buildDriver as java } from '../../conformance/drivers/java.ts';
import { buildDriver as typescript } from '../../conformance/drivers/typescript.ts';
import { Driver } from '../../conformance/runner/driver.ts';
import { stepWithoutOption, takeTurns, turnsOf } from '../../conformance/values/account.ts';
import { exchangeValues } from '../../conformance/values/exchange.ts';
import type { Party } from '../../conformance/values/party.ts';
import { VALUES } from '../../conformance/values/values.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { developmentPython, PYTHON_CLIENT } from '../../support/python-package.ts';
import { INSTALL_MILLISECONDS_MAX } from '../../support/user-project.ts';

const python = async (): Promise<string[]> => [developmentPython(), '-B', join(PYTHON_CLIENT, 'driver.py')];
const DRIVERS = { typescript, go, python, java, pydantic: python };
const ANSWER_WAIT = { timeout: 60_000, interval: 2 };

/** Only TypeScript warns, and only of a JSON number that a `number` can't hold. */
const WARNED = [
  ...['int64-id', 'int64-negative'].flatMap((name) => [
    `typescript writes ${name}`,
    ...['spelling 1', 'go', 'python', 'pydantic', 'java'].map(
      (writer) => `typescript reads ${name} of ${writer}`,
    ),
  ]),
  ...['spelling 2', 'go', 'java'].map((writer) => `typescript reads decimal-long of ${writer}`),
];

let nodes: ProcessCluster;
let cluster: Cluster;
const drivers: Driver[] = [];
const parties: Party[] = [];

async function ask(driver: Driver, question: Question): Promise<Answer> {
  const call = driver.ask(question);
  const end = await vi.waitUntil(() => call.answer ?? driver.failure, ANSWER_WAIT).catch(String);
  if (typeof end === 'string') throw new Error(`${JSON.stringify(question)}: ${end}\n${driver.log}`);
  return end;
}

beforeAll(async () => {
  nodes = await ProcessCluster.start({ nodes: 1 });
  const { endpoints } = nodes;
  cluster = new Cluster({ endpoints });
  for (const [name, build] of Object.entries(DRIVERS)) {
    const driver = new Driver(await build(), { PYTHONPATH: join(PYTHON_CLIENT, 'src') });
    drivers.push(driver);
    expect(await ask(driver, { op: 'connect', endpoints })).toMatchObject({ ok: true });
    parties.push({
      name,
      ask: (question) => ask(driver, { ...question, ...(name === 'pydantic' && { variant: name }) }),
    });
  }
}, INSTALL_MILLISECONDS_MAX);

afterAll(() => {
  for (const driver of drivers) driver.kill();
  cluster?.close();
  return nodes?.destroy();
});

it('each client reads each value that each client writes: equal, or with a known warning', async () => {
  const { writes, reads, equalReads, warned, faults } = await exchangeValues(cluster, 'values', parties);

  console.log(
    `${Object.keys(VALUES).length} values, ${writes} writes, ${reads} reads: ${equalReads} equal, ${warned.length} warnings, ${faults.length} faults`,
  );
  expect(faults).toEqual([]);
  expect(warned.sort()).toEqual(WARNED.sort());
});

it('older and newer workers of all languages take turns on one account, and keep each field', async () => {
  const turns = turnsOf(parties);

  const warnings = await takeTurns(cluster, 'accounts', turns);

  const warned = turns
    .filter((_, at) => warnings[at]?.length)
    .map(({ party, shape }) => `${shape} ${party.name}`);
  console.log(
    `${turns.length} turns of ${2 * parties.length} workers: no field lost or changed, ${warned.length} warned`,
  );
  // This handler sees the 64-bit id rounded, although the state keeps it.
  expect([...new Set(warned)], warnings.flat().join('\n')).toEqual(['newer typescript']);
});

it('without keepUnknownFields, a worker that loses a field names the option, and no data', async () => {
  for (const party of parties.filter(({ name }) => name !== 'typescript')) {
    const { hasLostField, warnings } = await stepWithoutOption(cluster, party.name, party);

    expect(hasLostField, party.name).toBe(true);
    expect(warnings.join('\n'), party.name).toMatch(/keep_?unknown_?fields/i);
    expect(warnings.join('\n'), party.name).not.toMatch(/ann@example|card-0|cards\W+main/);
  }
});
