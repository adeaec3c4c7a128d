/** Counts what retention would remove after a change, and changes nothing. */
import { RefusalError } from '@seriatim/protocol';
import type { RetentionChange, RetentionPreview } from '../../../contracts/partition.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import { positionPreview } from '../operator/position-preview.ts';
import { FirstUnsettled } from './first-unsettled.ts';
import { expiryIn, type Holds, type HoldsOptions, waitedFor } from './holds.ts';
import { decideRetention, heldBytes, sizeLimitOf } from './retention.ts';

export interface RetentionPreviewOptions extends HoldsOptions {
  readonly holds: Pick<Holds, 'ages'>;
  readonly subscriptions: Pick<PartitionSubscriptions, 'dispatcher' | 'isDefined' | 'requireDispatcher'>;
}

/** See Partition.previewRetention. */
export async function previewRetention(
  options: RetentionPreviewOptions,
  change: RetentionChange,
): Promise<RetentionPreview> {
  const { log, state, subscriptions, term } = options;
  await term.confirm();
  const staying = waitedFor(options).filter(({ id }) => !change.deleted || id !== change.subscription);
  // Without a definition, the count could be too low. But after a refusal, `subscription delete`
  // would not ask for confirmation. So it assumes the worst: such a subscription holds nothing back.
  if (!change.deleted) for (const { id } of staying) subscriptions.requireDispatcher(id);
  const defined = staying.filter(({ id }) => subscriptions.isDefined(id));
  const { end, fullBacklogs } = await effectOf(options, change, defined);
  const unsettled: RetentionPreview['unsettled'][number][] = [];
  for (const progress of staying) {
    const dispatcher = subscriptions.dispatcher(progress.id);
    const messages =
      dispatcher === undefined
        ? Math.max(0, end - (new FirstUnsettled(log, progress).from(0)?.offset ?? end))
        : (await positionPreview(dispatcher, end)).skippedMessages;
    unsettled.push({ subscription: progress.id, messages });
  }
  const messages = Math.max(0, end - state.lowWatermark);
  // Another leader may have settled or stored messages meanwhile.
  await term.confirm();
  return { messages, unsettled, ...(fullBacklogs.length > 0 && { fullBacklogs }) };
}

/** `end` is the low watermark after the change. */
async function effectOf(
  options: RetentionPreviewOptions,
  { expireAfterMs, retentionBytes, retentionMs, subscription }: RetentionChange,
  subscriptions: readonly SubscriptionProgress[],
): Promise<{ readonly end: number; readonly fullBacklogs: readonly SubscriptionProgress['id'][] }> {
  const { hasExpiryLevel, holds, log, settings, source, state } = options;
  const expiryOf = ({ id }: SubscriptionProgress): number =>
    id === subscription ? expireAfterMs || retentionMs : expiryIn(options, id, retentionMs);
  const keepsLimits = retentionMs === settings().retentionMs && retentionBytes === settings().retentionBytes;
  // Without a change, the preview counts what retention removes anyway. `subscription delete`
  // asks only if the deletion removes more, so this count must not be too high.
  const bound = keepsLimits && subscription === 0 ? 'lower' : 'upper';
  const ages = await holds.ages.forPreview([retentionMs, ...subscriptions.map(expiryOf)], bound);
  const limits = { retentionMs, retentionBytes: sizeLimitOf(retentionBytes, state) };
  const cutAt = (neededFrom: number): number =>
    decideRetention(ages.segments(retentionMs), limits, ages.time(retentionMs), neededFrom).lowWatermark;
  const fillsLimit = (progress: SubscriptionProgress, offset: number): boolean =>
    retentionBytes > 0 &&
    hasExpiryLevel() &&
    heldBytes(source.segments(), progress, offset) >= limits.retentionBytes;
  const fullBacklogs: SubscriptionProgress['id'][] = [];
  let needed = Number.POSITIVE_INFINITY;
  let unsure = Number.POSITIVE_INFINITY;
  for (const progress of subscriptions) {
    const first = new FirstUnsettled(log, progress);
    const start = ages.endOfOlder(expiryOf(progress));
    const offset = (): number => first.from(start)?.offset ?? Number.POSITIVE_INFINITY;
    if (offset() >= cutAt(needed) && !fillsLimit(progress, offset())) continue;
    if (await first.search(start)) needed = Math.min(needed, offset());
    else unsure = Math.min(unsure, offset());
    if (fillsLimit(progress, offset())) fullBacklogs.push(progress.id);
  }
  if (unsure >= cutAt(needed)) return { end: cutAt(needed), fullBacklogs };
  throw new RefusalError('NOT_READY', "a partition can't find its first unsettled message now; try again");
}
