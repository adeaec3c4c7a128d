/** The way out of a sleep command that no replica can read, on a whole node. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { AuditLog } from '../../../broker/src/access/audit-log.ts';
import { TestBroker } from '../../src/index.ts';
import { damageSleepingGroup } from './damage-sleep.ts';

it('names the entry in doctor, audits the discard, and lets the group begin again', async () => {
  // The test broker stores no audit events.
  const audited = vi.spyOn(AuditLog.prototype, 'acted');
  onTestFinished(() => audited.mockRestore());
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { admin } = broker.cluster;
  const doctor = async () => {
    await broker.advance('2s');
    return (await admin.cluster.overview()).findings.filter(({ runbook }) => runbook === 22);
  };
  await damageSleepingGroup(broker, 't');
  const [found] = await doctor();
  const entry = Number(/discard-damaged t 0 (\d+)$/.exec(found?.advice ?? '')?.[1]);
  expect(found).toMatchObject({
    critical: true,
    problem: expect.stringContaining(
      `entry ${entry} of partition 0 of topic t, with 1 sleeping group and 1 timer`,
    ),
  });

  await expect(admin.topics.discardDamaged('t', 1, entry)).rejects.toMatchObject({
    code: 'UNKNOWN_PARTITION',
  });
  expect(await admin.topics.discardDamaged('t', 0, entry)).toEqual({ groups: 1, timers: 1 });
  await broker.restart();
  await broker.advance('5m');
  expect(await doctor()).toEqual([]);
  expect(await broker.cluster.producer().send('t', { group: 'a', value: 'y' })).toMatchObject({
    sequence: 1,
  });
  expect(audited.mock.calls.flat()).toContainEqual(
    expect.objectContaining({
      action: 'DiscardDamagedGroups',
      code: 'OK',
      detail: expect.stringContaining(`${entry}`),
    }),
  );
});
