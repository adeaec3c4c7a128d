import { onTestFinished, vi } from 'vitest';
import { COMMAND_LASTING_SLEEP } from '../../../broker/src/partition/state/sleep-command.ts';
import { DamagedSegments } from '../../../storage/src/segments/damaged-segments.ts';
import type { TestBroker } from '../../src/index.ts';

/** Creates a topic whose group `a` sleeps with a timer, in a log entry that nobody can read. */
export async function damageSleepingGroup(broker: TestBroker, topic: string): Promise<void> {
  damageSleepCommand();
  await broker.cluster.admin.topics.create({
    name: topic,
    compress: 1,
    partitions: 1,
    retention: '30m',
    groupTtl: '1s',
    cleanupInterval: '5s',
  });
  await broker.cluster.producer().send(topic, {
    group: 'a',
    value: 'x',
    timers: { remind: { after: '40m', value: 'x' } },
  });
  // Retention removes the newest segment only if it is not tiny.
  for (let sent = 0; sent < 3; sent++)
    await broker.cluster.producer().send(topic, { group: 'a', value: Buffer.alloc(500_000) });
  await broker.advance('20m');
  await broker.restart();
  await broker.advance('30m');
}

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
