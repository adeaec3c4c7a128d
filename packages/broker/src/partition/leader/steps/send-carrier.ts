import { ByteReader } from '@seriatim/bytes';
import { RefusalError } from '@seriatim/protocol';
import { RUN_TIMERS } from '../../../peer/timer-codec.ts';
import type { GroupKey } from '../../state/group-key.ts';
import { encodeCarry, type PlacedSend } from '../../state/steps/carry-command.ts';
import { isPassing, passingSource } from '../../state/steps/forward-marks.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal, forCaller } from '../term/refusals.ts';
import type { LoadedEntry, LoadedOutbox } from './loaded-outbox.ts';
import type { QueuedSend } from './target-queues.ts';

/** A command takes the sends of no further entry at this size. Each counts with SEND_BYTES more. */
const CARRY_BYTES = 256 * 1024;
const SEND_BYTES = 64;
const NO_SENDS: ReadonlySet<QueuedSend> = new Set();

export interface SendCarrierOptions extends Pick<LeaderContext, 'claimCopy' | 'term'> {
  readonly subscription: number;
  readonly outbox: LoadedOutbox;
}

/**
 * Replaces entries of an outbox with a copy of their open sends, at the end of the log. A copy
 * keeps the source and the position of its send, because an earlier attempt may have arrived. Only
 * {@link letPass} changes a source.
 */
export class SendCarrier {
  readonly #options: SendCarrierOptions;
  /** Ends when the last task has ended. Tasks take turns, because each changes the entries. */
  #idle: Promise<unknown> = Promise.resolve();
  /** The sends of all waiting calls of {@link letPass}. They share their copies. */
  #toPass = new Set<QueuedSend>();

  constructor(options: SendCarrierOptions) {
    this.#options = options;
  }

  /** Drops the confirmed sends up to a position that delayed sends keep in the outbox. */
  dropConfirmed(upTo: number): Promise<void> {
    const isFlowing = ({ isOpen, queue }: QueuedSend): boolean => isOpen && queue.pace === 'flowing';
    return this.#carry(
      ({ last, list, open, sends }) => last <= upTo && open < sends && !list.some(isFlowing),
    );
  }

  /** Frees the log before an index, so that retention can remove it. */
  carryBefore(end: number): Promise<void> {
    return this.#carry(({ index }) => index < end);
  }

  /**
   * Gives emits their passing source. No leader may ever have sent them with their first source,
   * and the caller must not send them meanwhile. An emit whose copy fails keeps its source.
   */
  async letPass(emits: readonly QueuedSend[]): Promise<void> {
    for (const send of emits) if (!isPassing(send.source)) this.#toPass.add(send);
    await this.#inTurn(async () => {
      const passing = this.#toPass;
      this.#toPass = new Set();
      if (passing.size > 0)
        await this.#replaceAll(({ list }) => list.some((send) => passing.has(send)), passing);
    });
  }

  /** See Outboxes.discard. */
  discard(key: GroupKey): Promise<number> {
    return this.#inTurn(async () => {
      const { outbox } = this.#options;
      const stuck = [...(outbox.queues.stuck.get(key)?.keys() ?? [])];
      const sends = new Set(stuck.flatMap((queue) => queue.sends.filter((send) => send.key === key)));
      // Without its removal, a timer that was handled would come again.
      for (const send of sends) if (await this.#onlyRemovesTimers(send)) sends.delete(send);
      const ranges = rangesOf(outbox.entries, ({ list }) => list.some((send) => sends.has(send)));
      let discarded = 0;
      for (const range of ranges) {
        discarded += await forCaller(this.#replace(range, sends)).catch((error: unknown) => {
          const { code, message } = asRefusal(error);
          throw discarded === 0 ? error : new RefusalError(code, message, { outcome: 'unknown' });
        });
      }
      return discarded;
    });
  }

  /** False for a damaged send, so that an operator can discard it. */
  async #onlyRemovesTimers(send: QueuedSend): Promise<boolean> {
    if (!send.isTimers) return false;
    const bytes = await this.#options.outbox.read(send).catch(asRefusal);
    if (!(bytes instanceof RefusalError))
      return RUN_TIMERS.read(new ByteReader(bytes))?.changes.every(({ cancel }) => cancel) === true;
    if (bytes.code === 'RECORDS_DAMAGED') return false;
    throw bytes;
  }

  #carry(isWanted: (entry: LoadedEntry) => boolean): Promise<void> {
    return this.#inTurn(() => this.#replaceAll(isWanted, NO_SENDS));
  }

  /** A range that fails does not stop the others. A later call tries it again. */
  #replaceAll(isWanted: (entry: LoadedEntry) => boolean, passing: ReadonlySet<QueuedSend>): Promise<void> {
    const { outbox, term } = this.#options;
    const carry = async (): Promise<void> => {
      for (const range of rangesOf(outbox.entries, isWanted))
        await term.wait(this.#replace(range, NO_SENDS, passing)).catch(asRefusal);
    };
    // Retention calls this too. The end of this portion must not reach its task.
    return term.run(carry);
  }

  /** Returns how many open sends it has left out. The outcome can come after the term. */
  async #replace(
    range: readonly LoadedEntry[],
    leftOut: ReadonlySet<QueuedSend>,
    passing: ReadonlySet<QueuedSend> = NO_SENDS,
  ): Promise<number> {
    const { claimCopy, outbox, subscription, term } = this.#options;
    const open = range.flatMap(({ list }) => list.filter(({ isOpen }) => isOpen));
    const copies: [QueuedSend, Uint8Array][] = [];
    for (const send of open)
      if (!leftOut.has(send)) copies.push([send, outbox.bytesOf(send) ?? (await outbox.read(send))]);
    // A send that was confirmed during the reads may have left the outbox.
    const sends = copies.flatMap(([send, bytes]): PlacedSend[] => {
      const { isOpen, key, position, isTimers, queue } = send;
      const source = passing.has(send) ? passingSource(send.source) : send.source;
      return isOpen
        ? [{ key, source, position, isTimers, topic: queue.topic, group: queue.group, bytes }]
        : [];
    });
    const copiedBytes = sends.reduce((sum, { bytes }) => sum + bytes.length + SEND_BYTES, 0);
    if (sends.length > 0 && !claimCopy(copiedBytes))
      throw new RefusalError('DISK_FULL', 'the disk has no space for a copy of the other unsent messages');
    const discarded = open.filter((send) => send.isOpen && leftOut.has(send)).length;
    const [first, last] = [range[0]?.first ?? 0, range.at(-1)?.last ?? 0];
    await term.commitForCaller(encodeCarry({ subscription, first, last, sends }));
    return discarded;
  }

  #inTurn<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = this.#idle.then(task);
    this.#idle = result.catch(() => {});
    return result;
  }
}

/**
 * Divides the wanted entries into ranges, one for each command. A range also has the entries
 * between its wanted ones.
 */
function rangesOf(
  entries: readonly LoadedEntry[],
  isWanted: (entry: LoadedEntry) => boolean,
): LoadedEntry[][] {
  const ranges: { readonly start: number; end: number }[] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const [at, entry] of entries.entries()) {
    const size = entry.list.reduce(
      (sum, { isOpen, length }) => (isOpen ? sum + length + SEND_BYTES : sum),
      0,
    );
    bytes += size;
    if (!isWanted(entry)) continue;
    const range = ranges.at(-1);
    if (range !== undefined && bytes <= CARRY_BYTES) {
      range.end = at + 1;
    } else {
      ranges.push({ start: at, end: at + 1 });
      bytes = size;
    }
  }
  return ranges.map(({ start, end }) => entries.slice(start, end));
}
