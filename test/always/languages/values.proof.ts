/** The clients of all languages share values and one account, on a real node. */
import { join } from 'node:path';
import { Cluster } from '@seriatim/client';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { Answer, Question } from '../../conformance/driver-protocol.ts';
import { buildDriver as go } from '../../conformance/drivers/go.ts';
import { buildDriver as java } from '../../conformance/drivers/java.ts';
import { buildDriver as typescript } from '../../conformance/drivers/typescript.ts';
import { Driver } from '../../conformance/runner/driver.ts';
import { reorderWithoutIds, takeTurns, turnsOf } from '../../conformance/values/account.ts';
import { exchangeValues } from '../../conformance/values/exchange.ts';
import { type Party, partyOf } from '../../conformance/values/party.ts';
import { RISKS, type RiskName } from '../../conformance/values/risks.ts';
import { VALUES } from '../../conformance/values/values.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { developmentPython, PYTHON_CLIENT } from '../../support/python-package.ts';
import { INSTALL_MILLISECONDS_MAX } from '../../support/user-project.ts';

const python = async (): Promise<string[]> => [developmentPython(), '-B', join(PYTHON_CLIENT, 'driver.py')];
const DRIVERS = { typescript, go, python, java, pydantic: python };
const ANSWER_WAIT = { timeout: 60_000, interval: 2 };

type Client = keyof typeof DRIVERS;

/** Who refuses a risk. Each of the `readers` refuses the message of each writer and spelling in `of`. */
interface Refusal {
  readonly risk: RiskName;
  readonly writers?: readonly Client[];
  readonly readers?: readonly Client[];
  readonly of?: readonly (Client | `spelling ${number}`)[];
}

const ALL = Object.keys(DRIVERS) as Client[];
const PYTHONS = ['python', 'pydantic'] as const;
const SPELLINGS = ['spelling 1', 'spelling 2'] as const;

/** All other writes succeed, and all other reads are equal. That includes each risk's `remedy`. */
const REFUSALS: readonly Refusal[] = [
  { risk: 'int64-as-float', readers: ['typescript', 'go', 'pydantic', 'java'], of: [...ALL, ...SPELLINGS] },
  // A dataclass keeps an integer as an `int`, so only the text fails.
  { risk: 'int64-as-float', readers: ['python'], of: ['spelling 2'] },
  { risk: 'int64-as-untyped', readers: ['go'], of: [...ALL, 'spelling 1'] },
  { risk: 'decimal-as-float', readers: ALL, of: [...ALL, ...SPELLINGS] },
  { risk: 'micros-as-instant', readers: ['typescript'], of: [...ALL, 'spelling 1'] },
  { risk: 'nanos-as-instant', readers: ['typescript', ...PYTHONS], of: [...ALL, 'spelling 1'] },
  { risk: 'null-as-instant', readers: ['typescript', ...PYTHONS], of: [...ALL, ...SPELLINGS] },
  { risk: 'float-like-an-id', writers: ['typescript'] },
  { risk: 'float-nan', writers: ALL },
  { risk: 'text-broken', writers: ['go', ...PYTHONS] },
  { risk: 'text-broken', readers: ['go', 'pydantic'], of: ['typescript', 'java', 'spelling 1'] },
  { risk: 'secret', writers: ['typescript', 'go', 'pydantic'] },
  { risk: 'secret', readers: ['go'], of: ['python', 'java', 'spelling 1'] },
];
const FAILURES = REFUSALS.flatMap(({ risk, writers = [], readers = [], of = [] }) => [
  ...writers.map((writer) => `${writer} writes ${risk}`),
  ...readers.flatMap((reader) => of.map((writer) => `${reader} reads ${risk} of ${writer}`)),
]);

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
    const variant = name === 'pydantic' && ({ variant: name } as const);
    parties.push(partyOf(name, driver, (question) => ask(driver, { ...question, ...variant })));
  }
}, INSTALL_MILLISECONDS_MAX);

afterAll(() => {
  for (const driver of drivers) driver.kill();
  cluster?.close();
  return nodes?.destroy();
});

it('each client reads each value that each client writes: equal, or a known failure with the field', async () => {
  const { writes, reads, equalReads, failures, faults } = await exchangeValues(cluster, 'values', parties);

  console.log(
    `${Object.keys(VALUES).length} values and ${Object.keys(RISKS).length} risks, ${writes} writes, ${reads} reads: ${equalReads} equal, ${failures.size} failures, ${faults.length} faults`,
  );
  expect(faults).toEqual([]);
  expect([...failures].filter(([action]) => !FAILURES.includes(action))).toEqual([]);
  expect(FAILURES.filter((action) => !failures.has(action))).toEqual([]);
});

it('older and newer workers of all languages take turns on one account, and keep each field', async () => {
  await expect(takeTurns(cluster, 'accounts', turnsOf(parties))).resolves.toBeUndefined();
});

it('a step that reorders and changes records without ids fails with the path, and stores nothing', async () => {
  const failures = await Promise.all(parties.map((party) => reorderWithoutIds(cluster, party.name, party)));

  for (const failure of failures) {
    expect(failure).toContain('give such records a field "id"');
    expect(failure).not.toMatch(/Zoë|ann@example/);
  }
});
