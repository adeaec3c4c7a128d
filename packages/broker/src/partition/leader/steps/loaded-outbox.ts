import type { Entry } from '@seriatim/raft';
import type { TopicId } from '../../../contracts/cluster.ts';
import type { ForwardedPosition } from '../../../contracts/steps.ts';
import { invariant } from '../../../runtime/invariant.ts';
import type { ReadShare } from '../../../runtime/read-allowance.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import type { GroupKey } from '../../state/group-key.ts';
import { type CarryCommand, type PlacedSend, sendsIn } from '../../state/steps/carry-command.ts';
import type { OutboxEntry } from '../../state/steps/steps-state.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { StepEntries } from './step-entries.ts';
import { type QueuedSend, type SendTotals, type TargetQueue, TargetQueues } from './target-queues.ts';

/**
 * The most targets that a forwarded position excepts. The forwarded position ends before the send
 * to a further one.
 */
export const EXCEPTIONS_MAX = 8_192;
/** About what a loaded send and its queue take, without the send's bytes. */
const SEND_BYTES = 400;

export interface LoadedOutboxOptions
  extends Pick<LeaderContext, 'clock' | 'config' | 'readAllowance' | 'state' | 'term'> {
  readonly subscription: number;
  readonly entries: StepEntries;
  readonly onNewQueue: (queue: TargetQueue) => void;
  /** See TargetQueuesOptions. */
  readonly onStuckChanged: (key: GroupKey) => void;
  /** A target has confirmed timer changes, or an operator has discarded them. */
  readonly onTimersConfirmed: (key: GroupKey, source: string) => void;
}

/** An entry of the replicated outbox, with what only the leader knows of it. */
export interface LoadedEntry extends OutboxEntry {
  /** Its sends, open or not. */
  readonly list: readonly QueuedSend[];
  open: number;
}

/** The leader's copy of the first entries of a replicated outbox, and of their sends. */
export class LoadedOutbox {
  readonly queues: TargetQueues;
  /** In the order of their positions. */
  entries: LoadedEntry[] = [];
  /** The position up to which the outbox is loaded. */
  loadedTo = 0;
  readonly #options: LoadedOutboxOptions;
  readonly #byIndex = new Map<number, LoadedEntry>();
  /** The sums of {@link entries}, as the replicated outbox counts them. */
  readonly #loaded: SendTotals = { sends: 0, bytes: 0 };
  /** The bytes of entries with open sends. Those of stuck sends are the oldest, and go first. */
  readonly #cache: StepEntries;
  /** Counts the loaded sends. Only their targets can make them fewer. */
  readonly #share: ReadShare;
  #listed = 0;
  /** The results of {@link windowEnd}, until a send to that topic is loaded or closed. */
  readonly #windowEnds = new Map<TopicId, number>();

  constructor(options: LoadedOutboxOptions) {
    const { config, entries, onStuckChanged, readAllowance, term } = options;
    this.#options = options;
    this.#cache = new StepEntries({
      readAllowance,
      term,
      source: { command: (index) => entries.read(index) },
      bytesMax: config.outboxBytesMax,
      // Reads that run together must not evict each other's entries.
      entriesMin: SIZES.outboxReads + 1,
    });
    this.#share = readAllowance.open(() => {});
    term.onEnd(() => this.#share.close());
    this.queues = new TargetQueues({ onStuckChanged, onClosed: (send) => this.#closed(send) });
  }

  get replicated(): readonly OutboxEntry[] {
    return this.#options.state.steps.outboxes.get(this.#options.subscription)?.entries ?? [];
  }

  /** The replicated position up to which the open sends are stuck. */
  get stuckTo(): number {
    return this.#options.state.steps.outboxes.get(this.#options.subscription)?.stuckTo ?? 0;
  }

  /** The first entry that is not loaded. */
  get next(): OutboxEntry | undefined {
    return this.replicated[this.entries.length];
  }

  /** The sends that are not loaded, and the bytes of their entries. */
  get unloaded(): SendTotals {
    const { sends = 0, bytes = 0 } = this.#options.state.steps.outboxes.get(this.#options.subscription) ?? {};
    return { sends: sends - this.#loaded.sends, bytes: bytes - this.#loaded.bytes };
  }

  /** True if the sends that are on their way fill the outbox's share of the node's memory. */
  get fillsShare(): boolean {
    const { bytes, sends } = this.queues.flowing;
    return bytes + sends * SEND_BYTES >= this.#share.bytesMax();
  }

  /** Queues the sends of {@link next}, and returns them. `data` is that entry's command. */
  load(entry: OutboxEntry, data: Uint8Array): readonly QueuedSend[] {
    invariant(entry.first > this.loadedTo, 'the entries of an outbox are loaded in order, and once');
    const { clock, onNewQueue } = this.#options;
    const now = clock.now();
    const list = sendsIn(data, entry.first).map(
      ({ key, source, position, isTimers, topic, group, bytes }) => ({
        key,
        source,
        position,
        isTimers,
        length: bytes.length,
        queue: this.queues.of(topic, group, now, onNewQueue),
        queuedAt: now,
        index: entry.index,
        start: bytes.byteOffset - data.byteOffset,
        isOpen: true,
      }),
    );
    this.entries.push(this.#remember({ ...entry, list, open: list.length }, data));
    this.loadedTo = entry.last;
    for (const send of list) {
      this.queues.add(send);
      this.#windowEnds.delete(send.queue.topic);
    }
    return list;
  }

  /** Undefined: the bytes are not in memory, so call {@link read} first. */
  bytesOf({ index, start, length }: QueuedSend): Uint8Array | undefined {
    return this.#cache.cached(index)?.subarray(start, start + length);
  }

  /** Reads a send, and keeps its entry in memory for a while. Rejects like StepEntries.read. */
  async read({ index, start, length }: QueuedSend): Promise<Uint8Array> {
    return (await this.#cache.read(index)).subarray(start, start + length);
  }

  /** Call it when a forwarded command has been applied. */
  followForwarded(): void {
    const first = this.replicated[0]?.first ?? Number.POSITIVE_INFINITY;
    const kept = this.entries.findIndex(({ last }) => last >= first);
    for (const entry of this.entries.splice(0, kept < 0 ? this.entries.length : kept)) this.#forget(entry);
  }

  /** Call it when a carry command has been applied. An open send that it lacks is discarded. */
  followCarry({ data, index }: Entry, { first, last, sends }: CarryCommand): void {
    const replaced = this.entries.filter((entry) => entry.last >= first && entry.last <= last);
    const copies = new Map<number, PlacedSend>(sends.map((send) => [send.position, send]));
    const old = replaced.flatMap((entry) => entry.list);
    const list = old.filter(({ position }) => copies.has(position));
    invariant(list.length === sends.length, 'a leader carries only sends that it has loaded');
    for (const entry of replaced) this.#forget(entry);
    for (const send of list) {
      const { bytes, source } = copies.get(send.position) as PlacedSend;
      send.source = source;
      send.index = index;
      send.start = bytes.byteOffset - data.byteOffset;
    }
    const open = list.filter(({ isOpen }) => isOpen).length;
    const added = this.replicated.filter((entry) => entry.index === index);
    this.entries = [
      ...this.entries.filter((entry) => entry.last < first),
      ...added.map((entry) => this.#remember({ ...entry, list, open }, data)),
      ...this.entries.filter((entry) => entry.last > last),
    ];
    this.queues.close(old.filter(({ isOpen, position }) => isOpen && !copies.has(position)));
  }

  /**
   * See PartitionSteps.forwardedPosition. A confirmed send is an exception too while it is in the
   * replicated outbox, because a new leader would send it again.
   */
  forwardedPosition(topic: TopicId): ForwardedPosition {
    const { state, subscription } = this.#options;
    const exceptions = new Map<string, number>();
    const upTo = (position: number): ForwardedPosition => ({ position, exceptions: [...exceptions] });
    const isDelayed = ({ isOpen, queue }: QueuedSend): boolean => isOpen && queue.pace !== 'flowing';
    // The entries after the last delayed send leave the outbox soon. They need no exceptions.
    const end = this.entries.findLastIndex(({ list }) => list.some(isDelayed)) + 1;
    for (const { list } of this.entries.slice(0, end)) {
      for (const { position, queue } of list) {
        if (queue.topic !== topic || exceptions.has(queue.group)) continue;
        if (exceptions.size === EXCEPTIONS_MAX) return upTo(position - 1);
        exceptions.set(queue.group, position - 1);
      }
    }
    return upTo(state.steps.forwardedTo(subscription, end));
  }

  /**
   * The position from which emits to the topic must wait. The sends before it are the topic's
   * *window*: a forwarded position can pass them even if all of them get stuck. The marks of later
   * emits would lie beyond that forwarded position, and could keep every place of a full topic
   * taken for ever.
   */
  windowEnd(topic: TopicId): number {
    if (this.queues.countTo(topic) <= EXCEPTIONS_MAX) return Number.POSITIVE_INFINITY;
    const end = this.#windowEnds.get(topic) ?? this.#findWindowEnd(topic);
    this.#windowEnds.set(topic, end);
    return end;
  }

  #findWindowEnd(topic: TopicId): number {
    const targets = new Set<TargetQueue>();
    for (const { list } of this.entries) {
      for (const { isOpen, position, queue } of list) {
        if (isOpen && queue.topic === topic) targets.add(queue);
        if (targets.size > EXCEPTIONS_MAX) return position;
      }
    }
    return Number.POSITIVE_INFINITY;
  }

  #closed({ index, isTimers, key, queue, source }: QueuedSend): void {
    this.#windowEnds.delete(queue.topic);
    const entry = this.#byIndex.get(index);
    // The entry of a discarded send has been replaced.
    if (entry !== undefined && --entry.open === 0) this.#cache.remove(index);
    if (isTimers) this.#options.onTimersConfirmed(key, source);
  }

  #remember(entry: LoadedEntry, data: Uint8Array): LoadedEntry {
    this.#byIndex.set(entry.index, entry);
    this.#cache.add(entry.index, data);
    this.#loaded.sends += entry.sends;
    this.#loaded.bytes += entry.bytes;
    this.#countListed(entry.list.length);
    return entry;
  }

  #forget({ index, list, sends, bytes }: LoadedEntry): void {
    this.#byIndex.delete(index);
    this.#cache.remove(index);
    this.#loaded.sends -= sends;
    this.#loaded.bytes -= bytes;
    this.#countListed(-list.length);
  }

  #countListed(sends: number): void {
    this.#listed += sends;
    this.#share.hold(this.#listed * SEND_BYTES);
  }
}
