import { setImmediate } from 'node:timers/promises';
import { type AuditEvent, RefusalError } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { AuditLog } from '../../src/access/audit-log.ts';
import { recordAudit } from '../../src/meta/commands/access.ts';
import { MetaTables } from '../../src/meta/meta-tables.ts';

const event = { who: '', address: '10.0.0.1', action: 'Fetch', detail: '', code: 'UNAUTHENTICATED' };

test('a flood of refusals gives few lines, and they add up', () => {
  const clock = new ManualClock();
  const lines: AuditEvent[] = [];
  const audit = new AuditLog(1, clock, (line) => lines.push(line));
  for (let at = 0; at < 50_000; at++) audit.refused({ ...event, address: String(at % 5_000) });
  clock.advance(60_000);
  expect(lines.length).toBe(1_002);
  expect(lines.reduce((sum, { count }) => sum + count, 0)).toBe(50_000);
});

test('an action is stored once although answers are lost, and refusals do not push it out', async () => {
  const [clock, tables] = [new ManualClock(), new MetaTables()];
  const audit = new AuditLog(1, clock, () => {});
  let attempts = 0;
  audit.storeWith(async (batch, events) => {
    recordAudit(tables, { node: 1, bootNumber: 1, batch, events });
    if (++attempts % 2 === 1) throw new RefusalError('NOT_COMMITTED', '', { outcome: 'unknown' });
  });
  audit.acted({ ...event, action: 'DeleteTopic' });
  for (let minute = 0; minute < 10; minute++) {
    for (let at = 0; at < 500; at++) audit.refused({ ...event, address: String(at) });
    clock.advance(60_000);
    await setImmediate();
  }
  expect(tables.access.events.length).toBe(2_001);
  expect(tables.access.events.filter(({ refused }) => !refused)).toMatchObject([{ action: 'DeleteTopic' }]);
});

test('one identity cannot push out the actions of another', () => {
  const { access } = new MetaTables();
  const action = (who: string): AuditEvent => ({
    ...event,
    who,
    timeMs: 0,
    node: 1,
    refused: false,
    count: 1,
  });
  access.record([action('ann')]);
  access.record(Array.from({ length: 3_000 }, () => action('bob')));
  expect([access.events.length, access.events[0]?.who]).toEqual([2_000, 'ann']);
});
