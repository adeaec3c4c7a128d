/** The way out of a sleep command that no replica can read, on a whole node. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { AuditLog } from '../../broker/src/access/audit-log.ts';
import { COMMAND_LASTING_SLEEP } from '../../broker/src/partition/state/sleep-command.ts';
import { DamagedSegments } from '../../storage/src/segments/damaged-segments.ts';
import { TestBroker } from '../src/index.ts';

/** The first sleep command with lasting records that is read turns out to be damaged. */
function damageSleepCommand(): void {
  const { read } = DamagedSegments.prototype;
  const spy = vi.spyOn(DamagedSegments.prototype, 'read');
  onTestFinished(() => spy.mockRestore());
  let damaged = 0;
  spy.mockImplementation(async function (this: DamagedSegments, shard, question) {
    const found = await read.call(this, shard, question);
    const entry = found?.type === 'records' ? found.records[0]?.entry : undefined;
    if (entry?.data[1] !== COMMAND_LASTING_SLEEP) return found;
    damaged ||= entry.index;
    return entry.index === damaged
      ? { type: 'unreadable', reason: 'no replica has it', isLost: true }
      : found;
  });
}

it('names the entry in doctor, audits the discard, and lets the group begin again', async () => {
  damageSleepCommand();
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
  await admin.topics.create({
    name: 't',
    partitions: 1,
    retentionMs: 1_800_000,
    groupTtlMs: 1_000,
    cleanupIntervalMs: 5_000,
  });
  await broker.cluster.producer().send('t', {
    group: 'a',
    value: 'x',
    timers: { remind: { after: '40m', value: 'x' } },
  });
  // Retention removes the newest segment only if it is not tiny.
  for (let sent = 0; sent < 3; sent++)
    await broker.cluster.producer().send('t', { group: 'a', value: Buffer.alloc(500_000) });
  await broker.advance('20m');
  await broker.restart();
  await broker.advance('30m');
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
