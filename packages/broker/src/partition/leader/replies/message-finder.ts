/** Checks a receipt against the partition's records. It wakes no group. */
import type { MessagePlace } from '../../../contracts/replies.ts';
import { type LogReader, ONE_ENTRY } from '../../read/log-reader.ts';
import { groupAt } from '../../state/former-groups.ts';
import { EVERY_GROUP, type GroupKey, keyOfGroup, NO_KEY } from '../../state/group-key.ts';
import type { Stay } from '../../state/group-records.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { StoredReply } from '../../state/replies/reply-command.ts';
import type { TermSleepers } from '../term/term-sleepers.ts';

export interface MessageFinderOptions {
  readonly state: PartitionState;
  readonly log: LogReader;
  readonly sleeping: Pick<TermSleepers, 'staysFor'>;
}

/** The stay that has a message. */
export interface FoundStay {
  /** NO_KEY: retention has removed the message, and the stay has ended. */
  readonly key: GroupKey;
  readonly earlier: readonly Stay[];
}

/** True if the reply is to this message. The caller has compared the offsets. */
export const isReplyTo = (reply: StoredReply, { group, routeEpoch, sequence }: MessagePlace): boolean =>
  reply.routeEpoch === routeEpoch && reply.sequence === sequence && Buffer.from(group).equals(reply.name);

/** Finds a message without a read, if it is the last one of a group in memory. */
export function findLast(state: PartitionState, message: MessagePlace): FoundStay | undefined {
  const { records } = state;
  const group = groupAt(state, Buffer.from(message.group), message.routeEpoch);
  if (group < 0 || records.lastOffset(group) !== message.offset) return undefined;
  if (records.lastSequence(group) !== message.sequence) return undefined;
  return { key: keyOfGroup(group), earlier: records.stays(group) };
}

/** False: only {@link findMessage} can tell whether the message's stay has ended. */
export const surelyHasStay = (state: PartitionState, { group, offset, routeEpoch }: MessagePlace): boolean =>
  offset >= state.lowWatermark || groupAt(state, Buffer.from(group), routeEpoch) >= 0;

/** Null: the partition has no such message. Rejects like LogReader.read. */
export async function findMessage(
  { log, sleeping, state }: MessageFinderOptions,
  { group, offset, routeEpoch, sequence }: MessagePlace,
): Promise<FoundStay | null> {
  if (offset >= state.nextOffset) return null;
  const stored = await log.findRun(
    EVERY_GROUP,
    offset,
    offset + 1,
    (run) => ({ key: run.key, isSame: run.routeEpoch === routeEpoch && run.sequence === sequence }),
    (from) => log.read(from, ONE_ENTRY),
  );
  return sleeping.staysFor(group, routeEpoch, (stays) => {
    const stay = stays.find((one) => one.routeEpoch === routeEpoch);
    const found = stay && { key: keyOfGroup(stay.group), earlier: stay.earlier };
    if (offset >= state.lowWatermark) return stored?.isSame && stored.key === found?.key ? found : null;
    if (stay !== undefined && (stay.lastOffset < offset || stay.lastSequence < sequence)) return null;
    return found ?? { key: NO_KEY, earlier: [] };
  });
}
