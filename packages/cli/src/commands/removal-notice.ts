/** Says what a change would let retention remove at once, and asks before that happens. */
import { type RetentionChange, SeriatimError } from '@seriatim/client';
import type { DescribeTopicResponse, PreviewRetentionResponse } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { withAdmin } from '../options/clients.ts';
import type { CommonOptions } from '../options/usage.ts';
import { sumText } from '../output/figures.ts';
import { type ConfirmOptions, confirm, mayAsk, note, type Terminal } from '../output/terminal.ts';
import { isSilent } from './outage.ts';

/** The count must not hold up a command for long: the change may be what ends a full disk. */
const COUNT_MILLISECONDS_MAX = 5_000;

/** Limits that are absent stay as they are. */
type Change = Pick<RetentionChange, 'topic' | 'subscription' | 'deleted'> & {
  readonly retentionMs?: number | undefined;
  readonly retentionBytes?: number | undefined;
};

interface Removal {
  readonly text: string;
  /** True if messages that are not settled are at stake. */
  readonly asks: boolean;
}

/**
 * Writes what the change removes to stderr. If some of that is not settled, it asks on a terminal,
 * and throws unless the user agrees. A count that fails does not stop a script.
 */
export async function confirmRemoval(
  terminal: Terminal,
  change: Change,
  options: CommonOptions & ConfirmOptions,
): Promise<void> {
  const removal = await removalOf(change, options);
  if (removal === null) return;
  if (removal.asks && mayAsk(terminal, options)) await confirm(terminal, options, () => removal.text);
  else note(terminal, removal.text);
}

/** The messages that a topic has. If a partition has no leader, there may be more. */
export function storedText({ partitions }: DescribeTopicResponse): string {
  const stored = partitions.reduce((sum, one) => sum + one.highWatermark - one.lowWatermark, 0);
  return sumText(stored, 'message', !partitions.some(isSilent));
}

/** Null: the change removes nothing at once. */
async function removalOf(change: Change, options: CommonOptions): Promise<Removal | null> {
  const call = { timeout: Math.min(options.timeout, COUNT_MILLISECONDS_MAX) };
  let described: DescribeTopicResponse | undefined;
  try {
    described = await withAdmin(options, (admin) => admin.topics.get(change.topic, call));
    const { retentionMs: msBefore = 0, retentionBytes: bytesBefore = 0 } = described.topic ?? {};
    const { retentionMs = msBefore, retentionBytes = bytesBefore, subscription } = change;
    const tightens = isTighter(retentionMs, msBefore) || isTighter(retentionBytes, bytesBefore);
    const releases = subscription !== undefined && retentionMs + retentionBytes > 0;
    if (!tightens && !releases) return null;
    const previewOf = (about: Change): Promise<PreviewRetentionResponse> =>
      withAdmin(options, (admin) =>
        admin.topics.previewRetention({ ...about, retention: `${retentionMs}ms`, retentionBytes }, call),
      );
    const preview = await previewOf(change);
    const text = previewText(change.topic, preview);
    if (preview.unsettled.length > 0) return { text, asks: true };
    if (preview.messages === 0) return null;
    if (!tightens) {
      if (change.deleted !== true) return null;
      // The count leaves out the subscription that is deleted, so it may hide unsettled messages.
      const anyway = await previewOf({ topic: change.topic }).catch(() => ({ messages: 0 }));
      return preview.messages > anyway.messages ? { text, asks: true } : null;
    }
    // In a topic without subscriptions, nobody has settled anything.
    const subscriptions = await withAdmin(options, (admin) => admin.subscriptions.list(change.topic, call));
    return { text, asks: subscriptions.length === 0 };
  } catch (error) {
    if (!(error instanceof SeriatimError)) throw error;
    // The command itself reports a wrong name.
    if (/^(UNKNOWN|INVALID)_/.test(error.code)) return null;
    const deletes = change.deleted === true;
    if (deletes && described === undefined) return null;
    if (described?.partitions.every((one) => !isSilent(one) && one.highWatermark === one.lowWatermark))
      return null;
    const stored = described === undefined ? '' : ` It has ${storedText(described)}.`;
    const reason = error.code === 'UNSUPPORTED' ? 'before its upgrade is finished' : `now (${error.code})`;
    const text = `Warning: this change may remove messages of topic ${change.topic} at once, settled or not.${stored} The cluster can't count them ${reason}.`;
    // Few deletions of a subscription let retention remove anything.
    return { text, asks: !deletes };
  }
}

const isTighter = (limit: number, before: number): boolean => limit > 0 && (before === 0 || limit < before);

function previewText(topic: string, { messages, unsettled }: PreviewRetentionResponse): string {
  return [
    `Warning: this change removes ${count(messages, 'message')} of topic ${topic} at once.`,
    ...unsettled.map(
      (one) =>
        `Subscription ${one.subscription} has not settled ${one.messages.toLocaleString('en')} of them.`,
    ),
  ].join('\n');
}
