/** All clients play the conformance scenarios at the same time, on one cluster. */
import { beforeAll, describe, expect, it } from 'vitest';
import { buildDriver as go } from '../../conformance/drivers/go.ts';
import { buildDriver as java } from '../../conformance/drivers/java.ts';
import { buildDriver as python } from '../../conformance/drivers/python.ts';
import { buildDriver as ruby } from '../../conformance/drivers/ruby.ts';
import { sourceDriver, buildDriver as typescript } from '../../conformance/drivers/typescript.ts';
import { play, type Result } from '../../conformance/runner/play.ts';
import { isNamed } from '../../conformance/runner/scenario.ts';
import { Testbed } from '../../conformance/runner/testbed.ts';
import type { Candidate } from '../../conformance/runner/trial.ts';
import { SCENARIOS } from '../../conformance/scenarios/index.ts';
import { STEP_SCENARIOS } from '../../conformance/scenarios/steps.ts';
import { TIMER_SCENARIOS } from '../../conformance/scenarios/timers.ts';
import { FLAWS, type Flaw } from '../../conformance/wrong-clients/flaws.ts';

const DRIVERS = { typescript, go, java, python };
const ROUTES = { direct: false, 'through haproxy with TLS': true };
/** The other families test nothing more through haproxy: those that need TLS bring their own. */
const PROXY_FAMILIES = ['producer', 'worker'];
const PATIENCE_SECONDS = 120;
/** Two wrong clients fail by a wait that ends, and the faults begin only after that. */
const WRONG_PATIENCE_SECONDS = 45;
const RUN_MILLISECONDS = 1_200_000;

const results: Result[] = [];
const resultsOf = (name: string): Result[] => results.filter(({ candidate }) => candidate === name);

function expectPassed(name: string, scenarios: readonly string[]): void {
  const own = resultsOf(name);
  expect(own.filter(({ failure }) => failure !== undefined)).toEqual([]);
  expect(own.map(({ scenario }) => scenario).sort()).toEqual([...scenarios].sort());
}

const wrongClient = (flaw: string, only: readonly string[], patienceSeconds: number): Candidate => ({
  name: flaw,
  command: [...sourceDriver('wrong-client-main.ts'), flaw],
  proxy: false,
  only,
  patienceSeconds,
});
const FLAW_SCENARIOS = Object.values(FLAWS).map(({ scenario }) => scenario);
/** The Ruby example leaves out timers, postponing and steps. */
const LEFT_OUT = [...TIMER_SCENARIOS, ...STEP_SCENARIOS];
const WORKER_SCENARIOS = SCENARIOS.filter((one) => !LEFT_OUT.some(({ name }) => name === one.name))
  .map(({ name }) => name)
  .filter((name) => name.startsWith('worker/'));

beforeAll(async () => {
  const candidates = [
    ...Object.entries(FLAWS).map(([flaw, { scenario }]) =>
      wrongClient(flaw, [scenario], WRONG_PATIENCE_SECONDS),
    ),
    wrongClient('none' satisfies Flaw, FLAW_SCENARIOS, PATIENCE_SECONDS),
    {
      name: 'ruby',
      command: await ruby(),
      proxy: false,
      only: WORKER_SCENARIOS,
      patienceSeconds: PATIENCE_SECONDS,
    },
  ];
  for (const [language, buildDriver] of Object.entries(DRIVERS)) {
    const command = await buildDriver();
    for (const [route, proxy] of Object.entries(ROUTES)) {
      const only = proxy ? PROXY_FAMILIES : undefined;
      candidates.push({
        name: `${language} ${route}`,
        command,
        proxy,
        only,
        patienceSeconds: PATIENCE_SECONDS,
      });
    }
  }
  const testbed = await Testbed.start({ proxy: true });
  try {
    await play(testbed, SCENARIOS, candidates, (result) => results.push(result));
    expect(testbed.nodes.unexpectedEnds).toEqual([]);
  } finally {
    await testbed.destroy();
  }
}, RUN_MILLISECONDS);

describe.each(Object.keys(DRIVERS))('the %s client', (language) => {
  it.each(Object.entries(ROUTES))('passes its scenarios %s', (route, proxy) => {
    const played = SCENARIOS.filter((one) => !proxy || PROXY_FAMILIES.some((family) => isNamed(one, family)));
    expectPassed(
      `${language} ${route}`,
      played.map(({ name }) => name),
    );
  });
});

describe('the Ruby worker', () => {
  it('passes the worker scenarios directly', () => {
    expect(WORKER_SCENARIOS).not.toEqual([]);
    expectPassed('ruby', WORKER_SCENARIOS);
  });
});

describe('a wrong client', () => {
  it.each(Object.entries(FLAWS))('fails if it %s', (flaw, { scenario, reason }) => {
    expect(resultsOf(flaw)).toMatchObject([{ scenario, failure: expect.stringMatching(reason) }]);
  });

  it('passes the same scenarios without its mistake', () => {
    expectPassed('none', FLAW_SCENARIOS);
  });
});
