import { encodeReplyCopies, type ReplyCopy, replyIn } from '../../state/replies/reply-command.ts';
import { COMMAND_BYTES, VALUE_BYTES } from '../../state/steps/step-command.ts';
import type { StepEntries } from '../steps/step-entries.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { unlessRefused } from '../term/refusals.ts';

export interface ReplyCarrierOptions extends Pick<LeaderContext, 'claimCopy' | 'state' | 'term'> {
  readonly entries: StepEntries;
}

/**
 * Copies the replies before the entry `end` to the end of the log. They keep their age. It skips an
 * entry that can't be read, and rejects like Term.commit.
 */
export async function carryReplies(options: ReplyCarrierOptions, end: number): Promise<void> {
  const { claimCopy, entries, state, term } = options;
  const { rows } = state.replies;
  const last = rows.end;
  const copies: ReplyCopy[] = [];
  let bytes = 0;
  const flush = (): Promise<void> => {
    bytes = 0;
    return term.commit(encodeReplyCopies(copies.splice(0)));
  };
  let read: { readonly index: number; readonly entry: Uint8Array | null } = { index: 0, entry: null };
  // Rows can expire at each `await`.
  for (let row = rows.first; row < last; row = Math.max(row + 1, rows.first)) {
    const index = rows.index(row);
    if (index === 0 || index >= end) continue;
    const { subscription, start, length } = rows.get(row);
    if (!claimCopy(length + VALUE_BYTES)) break;
    if (read.index !== index) read = { index, entry: await unlessRefused(() => entries.read(index), null) };
    if (read.entry === null) continue;
    // A view would keep the whole entry in memory.
    const reply = replyIn(new Uint8Array(read.entry.subarray(start, start + length)), 0);
    copies.push({ subscription, replaces: index, reply });
    bytes += length;
    if (bytes >= COMMAND_BYTES) await flush();
  }
  if (copies.length > 0) await flush();
}
