/**
 * Clients in other languages, made from the .proto files alone: what proto/README.md
 * promises them.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { TestSecurity } from '../../../support/test-security.ts';
import { buildGo, buildPython } from './toolchain.ts';

const TOPIC = 'languages';
const TRACEPARENT = `00-${'a1'.repeat(16)}-${'b2'.repeat(8)}-01`;
const BUILD_MILLISECONDS_MAX = 300_000;

interface Report {
  readonly ordered: boolean;
  /** Status, partition, offset and sequence of each message. */
  readonly stored: readonly (readonly number[])[];
  readonly repeated: readonly (readonly number[])[];
  readonly read: readonly (readonly [string, number, string])[];
  /** Group, sequence, value, attempt and traceparent of each acknowledged message, in order. */
  readonly consumed: readonly (readonly [string, number, string, number, string])[];
  readonly unsettled: number;
  readonly unknownTopic: Readonly<Record<string, string>>;
  readonly withoutGroup: Readonly<Record<string, string>>;
}

let cluster: ProcessCluster;
let secured: ProcessCluster;
let security: TestSecurity;

beforeAll(async () => {
  cluster = await ProcessCluster.start();
  await cluster.admin.topics.create({ name: TOPIC, partitions: 4, replicas: 3 });
  security = await TestSecurity.create();
  secured = await ProcessCluster.start({ security });
  await secured.admin.topics.create({ name: TOPIC, partitions: 4, replicas: 3 });
});
afterAll(async () => {
  await Promise.all([cluster?.destroy(), secured?.destroy()]);
  security?.destroy();
});

const languages = [
  { name: 'Python', prefix: 'python', build: buildPython, upper: true },
  { name: 'Go', prefix: 'go', build: buildGo, upper: false },
];

for (const { name, prefix, build, upper } of languages) {
  describe(`a client in ${name}`, () => {
    const directory = mkdtempSync(join(tmpdir(), `seriatim-${prefix}-`));
    let command: readonly string[];
    beforeAll(() => {
      command = build(directory);
    }, BUILD_MILLISECONDS_MAX);
    afterAll(() => rmSync(directory, { recursive: true, force: true }));

    it('is refused by a secured cluster without a token', () => {
      expect(() => run(command, secured, security.environment(''))).toThrow(
        /unauthenticated.*needs a token/is,
      );
    });

    describe('without TLS', () => checkReport(prefix, upper, () => run(command, cluster, process.env)));
    describe('with TLS and a token', () =>
      checkReport(prefix, upper, () => run(command, secured, security.environment(security.admin.token))));
  });
}

function run(
  [program = '', ...args]: readonly string[],
  { endpoints }: ProcessCluster,
  env: NodeJS.ProcessEnv,
): Report {
  const options = { env: { ...env, TRACEPARENT }, encoding: 'utf8', stdio: 'pipe', timeout: 60_000 } as const;
  return JSON.parse(execFileSync(program, [...args, endpoints[1] ?? '', TOPIC], options)) as Report;
}

function checkReport(prefix: string, upper: boolean, runClient: () => Report): void {
  let report: Report;
  beforeAll(() => {
    report = runClient();
  });

  it('finds ordered produce among the capabilities and stores runs of groups', () => {
    expect(report.ordered).toBe(true);
    expect(report.stored.map(([status, , , sequence]) => [status, sequence])).toEqual(
      [1, 2, 3, 1, 2, 3].map((sequence) => [0, sequence]),
    );
  });

  it('repeats a run and gets the original receipts, marked as duplicates', () => {
    expect(report.repeated).toEqual(report.stored.map(([, ...place]) => [1, ...place]));
  });

  it('reads each group back once, in order', () => {
    for (const group of [`${prefix}-a`, `${prefix}-ü`]) {
      expect(report.read.filter(([name]) => name === group)).toEqual(
        [0, 1, 2].map((n) => [group, n + 1, `${group}-${n}`]),
      );
    }
    expect(report.read).toHaveLength(6);
  });

  it('consumes each group in order, a message that failed once more, and leaves nothing unsettled', () => {
    for (const group of [`${prefix}-a`, `${prefix}-ü`]) {
      const own = report.consumed.filter(([name]) => name === group);
      expect(own.map(([, sequence, value]) => [sequence, value])).toEqual(
        [0, 1, 2].map((n) => [n + 1, `${group}-${n}`]),
      );
    }
    expect(report.consumed.map(([, , , attempt]) => attempt).sort()).toEqual([1, 1, 1, 1, 1, 2]);
    expect(report.unsettled).toBe(0);
  });

  it('passes traceparent from the producer to the consumer', () => {
    expect(report.consumed.map(([, , , , traceparent]) => traceparent)).toEqual(Array(6).fill(TRACEPARENT));
  });

  it('is told by status and trailers what was wrong, and that nothing was applied', () => {
    expect(report.unknownTopic).toMatchObject({
      status: upper ? 'NOT_FOUND' : 'NotFound',
      'seriatim-code': 'UNKNOWN_TOPIC',
      'seriatim-outcome': 'not-applied',
    });
    expect(report.withoutGroup).toMatchObject({
      status: upper ? 'INVALID_ARGUMENT' : 'InvalidArgument',
      'seriatim-code': 'INVALID_GROUP',
      'seriatim-outcome': 'not-applied',
    });
  });
}
