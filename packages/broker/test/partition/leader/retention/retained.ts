/** A partition whose segments follow its log, with a subscription for which retention waits. */
import type { TopicSettings } from '@seriatim/protocol';
import type { KeptMessages } from '../../../../src/contracts/repair.ts';
import type {
  GroupAction,
  SubscriptionId,
  SubscriptionView,
} from '../../../../src/contracts/subscription.ts';
import type { SegmentView } from '../../../../src/partition/read/record-source.ts';
import type { Setup } from '../../setup.ts';
import type { FakeConsumer } from '../dispatch/fake-consumer.ts';
import { consumer, pass, produce, progress, subscribed, turn } from '../dispatch/subscribed.ts';

export const ID = 1 as SubscriptionId;
export const RETENTION = 100_000;
export const CHECK_MILLISECONDS = 10_000;

type Services = Parameters<typeof subscribed>[3];

/** Makes segments of the committed entries. One closes after a record, at `segmentBytes`. */
export function withSegments({ partition, shard, source }: Setup, segmentBytes = 1): void {
  const segments: SegmentView[] = [];
  source.segments = () => {
    for (const entry of shard.log.slice(segments.at(-1)?.lastIndex ?? 0, shard.committed)) {
      const before = segments.at(-1);
      const open = before?.closed === false ? segments.pop() : undefined;
      const records = partition.state.describe(entry);
      const nextOffset = records ? records.offset + records.count : (before?.nextOffset ?? 0);
      const lastTimestamp = Math.max(records?.timestamp ?? -1, open?.lastTimestamp ?? -1);
      const bytes = (open?.bytes ?? 0) + entry.data.length;
      const closed = records !== null && bytes >= segmentBytes;
      const endOfOlder = (time: number): number => (lastTimestamp < time ? nextOffset : -1);
      segments.push({ lastIndex: entry.index, nextOffset, lastTimestamp, bytes, closed, endOfOlder });
    }
    return segments.filter(({ lastIndex }) => lastIndex >= partition.state.firstIndex);
  };
}

/** Every read goes to the segments. */
export async function waiting(
  settings: Partial<SubscriptionView> = {},
  services: Services = {},
): Promise<Setup> {
  const all = { retainUnread: true, leaseMilliseconds: 1e10, ...settings };
  const setup = await subscribed(all, {}, { tailBytesMax: 1 }, services);
  withSegments(setup);
  return setup;
}

export function limit(setup: Setup, settings: Partial<TopicSettings>): void {
  setup.settings = { ...setup.settings, ...settings };
}

/** Makes all stored messages older than {@link RETENTION}. No check has seen that limit yet. */
export async function outlast(setup: Setup): Promise<void> {
  await checked(setup, RETENTION + 1);
  limit(setup, { retentionMs: RETENTION });
}

/** The low watermark after the next check. */
export async function checked(setup: Setup, milliseconds: number = CHECK_MILLISECONDS): Promise<number> {
  await pass(setup, milliseconds);
  await turn(setup);
  await progress(setup);
  return setup.partition.lowWatermark;
}

export async function act(setup: Setup, group: string, type: string, fields: object = {}): Promise<void> {
  const action = { type, headSequence: 0, who: '', why: '', ...fields } as GroupAction;
  const done = setup.partition.administration.act(ID, group, action, setup.clock.time + 1_000);
  await Promise.all([done, turn(setup)]);
}

export function reject(one: FakeConsumer, start: string): void {
  const message = one.open.find(({ content }) => content.startsWith(start));
  if (message === undefined) throw new Error(`${start} was not delivered`);
  one.reject(message);
}

/** Acknowledges until nothing more comes. */
export async function drain(setup: Setup, one: FakeConsumer): Promise<void> {
  await progress(setup);
  while (one.open.length > 0) {
    one.ackAll();
    await turn(setup);
    await progress(setup);
  }
}

export async function leave(setup: Setup, one: FakeConsumer): Promise<void> {
  void one.attachment?.detach('clean');
  await progress(setup);
}

/** Group b is parked at offset 2, and has offset 4 too. The rest is settled. It has no consumer. */
export async function parked(
  settings: Partial<SubscriptionView> = {},
  services: Services = {},
): Promise<Setup> {
  const setup = await waiting(settings, services);
  setup.letterResult = { type: 'retry' };
  const one = await consumer(setup, 'one');
  await produce(setup, 'b1 a1');
  await drain(setup, one);
  await produce(setup, 'b2 c1 b3');
  reject(one, 'b:2');
  await drain(setup, one);
  await leave(setup, one);
  return setup;
}

export const kept = ({ partition }: Setup): KeptMessages | undefined =>
  [...partition.dispatch.standings()][0]?.kept;

export async function totals(setup: Setup): Promise<{ lost: number; unsettled: number }> {
  const asked = setup.partition.administration.lag(ID, 0, setup.clock.time + 1_000);
  const [{ lost, unsettled }] = await Promise.all([asked, turn(setup)]);
  return { lost, unsettled };
}
