import { expect, it } from 'vitest';
import { overviewOf } from '../../../src/api/admin/overview.ts';
import { restoredMeta } from '../../../src/backup/restored-meta.ts';
import { MetaState } from '../../../src/meta/state.ts';
import { backupMetrics } from '../../../src/node/metrics/backup-metrics.ts';
import { FakeMetaShard, ids, registerNodes } from '../fakes.ts';

const MINUTE = 60_000;

/** All times are minutes. */
function cluster() {
  const meta = new FakeMetaShard(3);
  registerNodes(meta, 3);
  const state = meta.state(1);
  const note = (location: string, at: number, everyMs: number | null, succeeded: boolean) =>
    meta.apply({ type: 'noteBackup', location, everyMs, succeeded, time: at * MINUTE });
  const metrics = (at: number) => {
    const [last, overdue] = backupMetrics(state, { wallTime: () => at * MINUTE }).map(({ samples }) =>
      Object.fromEntries([...samples()].map(([{ location }, seconds]) => [location, seconds / 60])),
    );
    return { last, overdue };
  };
  return {
    state,
    metrics,
    schedule: (location: string, at: number, every: number) => note(location, at, every * MINUTE, false),
    succeed: (location: string, at: number) => note(location, at, null, true),
    findings: (at: number) =>
      overviewOf(state, [], 1, at * MINUTE).findings.filter(({ runbook }) => runbook === 32),
  };
}

it('a backup is overdue after 1.5 intervals and 10 minutes, until the next success', () => {
  const { metrics, findings, schedule, succeed } = cluster();
  schedule('/a', 0, 60);
  succeed('/a', 20);
  expect([metrics(120), findings(120)]).toEqual([{ last: { '/a': 20 }, overdue: { '/a': 0 } }, []]);
  expect(metrics(121).overdue).toEqual({ '/a': 1 });
  expect(findings(140)).toMatchObject([
    { problem: 'No backup to /a has succeeded for 2 hours. The interval is 1 hour.' },
  ]);
  succeed('/a', 140);
  expect(findings(140)).toEqual([]);
});

it('neither new attempts nor backups to other locations hide a schedule that never succeeds', () => {
  const { metrics, schedule, succeed } = cluster();
  for (const at of [0, 50, 100]) schedule('/a', at, 60);
  succeed('/b', 100);
  expect(metrics(101)).toEqual({ last: { '/b': 100 }, overdue: { '/a': 1 } });
});

it('backups by hand are never overdue, and only the last one is remembered', () => {
  const { metrics, findings, succeed } = cluster();
  succeed('/wrong-clock', 1e6);
  for (let day = 1; day <= 20; day++) succeed(`/${day}`, day);
  expect([metrics(1e7), findings(1e7)]).toEqual([{ last: { '/20': 20 }, overdue: {} }, []]);
});

it('an expectation can end, and a new one counts from its start', () => {
  const { metrics, schedule, succeed } = cluster();
  schedule('/a', 0, 60);
  succeed('/a', 1);
  schedule('/a', 500, 0);
  schedule('/unknown', 500, 0);
  expect(metrics(500)).toEqual({ last: { '/a': 1 }, overdue: {} });
  schedule('/a', 600, 60);
  expect(metrics(701).overdue).toEqual({ '/a': 1 });
});

it('an image keeps the expectation, and a restore ends it with a note', () => {
  const { schedule, state } = cluster();
  schedule('/a', 0, 60);
  const copy = new MetaState();
  copy.restore([...state.image()]);
  expect(copy.backups).toEqual([
    { location: '/a', everyMs: 60 * MINUTE, succeededAt: null, awaitedSince: 0 },
  ]);
  const { tables, notes } = restoredMeta(state.image(), {
    backup: 'a',
    nodes: ids(3),
    labels: new Map(),
    topics: [],
  });
  expect([tables.backups, notes]).toEqual([[], [expect.stringContaining('expected backups to /a')]]);
});

it('a success that a wrong clock has put far into the future hides no missing backup', () => {
  const { metrics, findings, schedule, succeed } = cluster();
  schedule('/a', 0, 60);
  succeed('/a', 1e6);
  expect(metrics(200).overdue?.['/a']).toBeGreaterThan(0);
  expect(findings(200)).toMatchObject([{ problem: expect.stringContaining('A clock was wrong') }]);
  succeed('/a', 201);
  expect([metrics(200).overdue, findings(200)]).toEqual([{ '/a': 0 }, []]);
});

it('a report wakes nobody who watches the topics and nodes', () => {
  const { state, succeed } = cluster();
  let changes = 0;
  state.onChange(() => changes++);
  succeed('/a', 1);
  expect([state.backups.length, changes]).toEqual([1, 0]);
});
