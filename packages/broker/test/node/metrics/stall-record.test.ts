import { expect, test } from 'vitest';
import { stallFindings } from '../../../src/api/admin/stall-findings.ts';
import type { StallKind } from '../../../src/contracts/stalls.ts';
import { StallRecord } from '../../../src/node/metrics/stall-record.ts';

function setUp() {
  let time = 0;
  const lines: unknown[] = [];
  const record = new StallRecord({ now: () => time }, { warn: (fields: unknown) => void lines.push(fields) });
  const wait = (milliseconds: number): void => {
    time += milliseconds;
  };
  const stall = (kind: StallKind, milliseconds: number): void => {
    wait(milliseconds);
    record.add(kind, milliseconds);
  };
  const doctor = (): string[] => stallFindings(2, record.recent()).map(({ problem }) => problem);
  return { record, lines, wait, stall, doctor };
}

test('counts from the moment when the node serves, and gives no finding in the warm-up', () => {
  const { record, stall, doctor } = setUp();
  stall('images', 5_000);
  record.start();
  stall('applying', 5_000);
  stall('applying', 60);
  expect(record.totals.get('images')).toEqual({ count: 0, milliseconds: 0 });
  expect(record.totals.get('applying')).toEqual({ count: 2, milliseconds: 5_060 });
  expect(doctor()).toEqual([]);
});

test('gives a finding when the long stalls of one kind add up, and ends it after 5 minutes', () => {
  const { record, wait, stall, doctor } = setUp();
  record.start();
  wait(30_000);
  for (let count = 0; count < 30; count++) stall('requests', 99);
  stall('no-cpu', 1_000);
  for (const time of [700, 600, 600]) stall('timers', time);
  expect(doctor()).toEqual([]);
  stall('timers', 100);
  expect(doctor()).toEqual([
    'Node 2 stalled 4 times in the last 5 minutes while it fired timers (timers). That took 2 s in all, and up to 700 ms at a time.',
  ]);
  wait(300_000);
  expect([doctor(), record.recent()]).toEqual([[], []]);
});

test('logs one long stall of each kind in a minute', () => {
  const { record, lines, wait, stall } = setUp();
  record.start();
  for (const time of [249, 250, 900]) stall('sleep', time);
  stall('backup', 300);
  wait(60_000);
  stall('sleep', 400);
  expect(lines).toEqual([
    { kind: 'sleep', milliseconds: 250 },
    { kind: 'backup', milliseconds: 300 },
    { kind: 'sleep', milliseconds: 400, leftOut: 1 },
  ]);
});

test('logs a much longer stall although a short one has just been logged', () => {
  const { record, lines, stall } = setUp();
  record.start();
  for (const time of [327, 3_000, 4_000, 12_000]) stall('no-cpu', time);
  expect(lines).toEqual([327, 3_000, 12_000].map((milliseconds) => ({ kind: 'no-cpu', milliseconds })));
});
