import { type ErrorCode, RefusalError } from '@seriatim/protocol';
import type { TopicId } from '../../../contracts/cluster.ts';
import type { EmitBatch, EmitRun, EmitSender } from '../../../contracts/steps.ts';
import { invariant } from '../../../runtime/invariant.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import { TaskQueue } from '../../../runtime/tasks/task-queue.ts';
import { Trigger } from '../../../runtime/tasks/trigger.ts';
import type { GroupKey } from '../../state/group-key.ts';
import { encodeForwarded, encodeStuck } from '../../state/steps/step-command.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal, forCaller, succeeds } from '../term/refusals.ts';
import { LoadedOutbox, type LoadedOutboxOptions } from './loaded-outbox.ts';
import { passingEmits, sendPast } from './passing-emits.ts';
import { SendCarrier } from './send-carrier.ts';
import type { QueuedSend, SendTotals, TargetQueue } from './target-queues.ts';

/** A batch takes no further send at this size. */
const BATCH_BYTES = 512 * 1024;
/** About what a send takes in a batch besides its bytes. */
const SEND_HEADER_BYTES = 128;
/** Target queues that get their answers within this time share their next batches. */
const GATHER_MILLISECONDS = 5;
/** How often the forwarder repeats what has failed, and commits how far it has come. */
const TICK_MILLISECONDS = 50;
/** A failed queue pauses for this part of the time since its last progress, up to the maximum. */
const RETRY_PART = 1 / 8;
const RETRY_MILLISECONDS_MAX = 1_000;
/** Failed target queues that one tick tries again. */
const RETRIED_QUEUES_MAX = 1_024;
/** Retries read about this much a second, if the open sends don't fit into memory. */
const REREAD_BYTES_PER_SECOND = 8 * 1024 * 1024;
/** A target that is silent for this long is slow. Confirmed sends stay behind it about as long. */
const SLOW_MILLISECONDS = 1_000;
/** Longer than an election and one attempt to send. */
export const STUCK_MILLISECONDS = 15_000;
/** With slow and stuck sends, an outbox can have so many times `outboxSendsMax` and its bytes. */
const SENDS_TIMES = 4;
const BYTES_TIMES = 32;
const UNLIMITED = Number.POSITIVE_INFINITY;

export interface ForwarderOptions
  extends Pick<LeaderContext, 'claimCopy' | 'emits' | 'term'>,
    Omit<LoadedOutboxOptions, 'onNewQueue'> {
  /** Called regularly, because the outbox might not be full any more. */
  readonly onTick: () => void;
}

/**
 * Sends one subscription's committed outbox to its targets, during one term. A new leader sends all
 * of the outbox again, and the marks of the targets refuse what these already have.
 *
 * A target queue is in one place at a time: `#ready`, `#held`, `#unread`, a read, `#inFlight`,
 * `#pass` or `#failed`.
 */
export class Forwarder implements EmitSender {
  readonly outbox: LoadedOutbox;
  readonly carrier: SendCarrier;
  /** Why the next entry could not be loaded, and since when; null: nothing has failed. */
  readFailure: { readonly code: ErrorCode; readonly since: number } | null = null;
  readonly #options: ForwarderOptions;
  readonly #ready: TargetQueue[] = [];
  /** The queues that lie beyond a topic's window, and where that ended then. */
  readonly #held = new Map<TopicId, { readonly end: number; readonly queues: TargetQueue[] }>();
  /** The queues that wait for a read, in the order of their arrival. */
  readonly #unread: TaskQueue<TargetQueue>;
  readonly #inFlight = new Map<EmitRun, TargetQueue>();
  /** In the order of their failures. */
  readonly #failed = new Set<TargetQueue>();
  readonly #nextLoad: Trigger;
  readonly #nextSend: Trigger;
  readonly #nextTick: Trigger;
  /** Each tick starts those that are not running. */
  readonly #rounds: Readonly<Record<'commitConfirmed' | 'dropConfirmed' | 'commitStuck', Round>>;
  /** The highest position at which this leader has found a stuck send. */
  #stuckTo = 0;
  /** The sends of this group don't count for the limit that stops all groups. */
  #largestStuck: GroupKey | null = null;
  /** All entries after this position come from this source, so none of them needs a look. */
  #newest = { source: '', after: 0 };
  /** When `#dropConfirmed` last ran. An entry that was loaded then, and still is, is delayed. */
  #lastLook: { readonly at: number; readonly loadedTo: number };

  constructor(options: ForwarderOptions) {
    this.#options = options;
    this.outbox = new LoadedOutbox({ ...options, onNewQueue: (queue) => this.#ready.push(queue) });
    this.carrier = new SendCarrier({ ...options, outbox: this.outbox });
    this.#lastLook = { at: options.clock.now(), loadedTo: 0 };
    const { term } = options;
    const load = new Round(term, () => this.#load());
    this.#nextLoad = new Trigger(term, () => load.request());
    this.#nextSend = new Trigger(term, () => this.#send());
    this.#nextTick = new Trigger(term, () => this.#tick());
    this.#unread = new TaskQueue(term, SIZES.outboxReads, (queue) => this.#read(queue));
    this.#rounds = {
      commitConfirmed: new Round(term, () => this.#commitConfirmed()),
      dropConfirmed: new Round(term, () => this.#dropConfirmed()),
      commitStuck: new Round(term, () => this.#commitStuck()),
    };
  }

  /** Call it when the outbox has got an entry of this source. */
  added(source: string): void {
    if (source !== this.#newest.source)
      this.#newest = { source, after: this.outbox.replicated.at(-2)?.last ?? 0 };
    this.check();
  }

  /** Starts the work that the outbox needs. */
  check(): void {
    if (this.outbox.replicated.length > 0) this.#nextTick.after(TICK_MILLISECONDS);
    if (this.outbox.next !== undefined) this.#nextLoad.soon();
  }

  end(): void {
    this.#options.term.end();
  }

  confirm(): Promise<void> {
    return forCaller(this.#options.term.confirm());
  }

  answer(run: EmitRun, result: number | ErrorCode): void {
    const { clock, term } = this.#options;
    const { queues } = this.outbox;
    const queue = this.#answered(run, result);
    if (term.ended) return;
    if (typeof result === 'string') {
      this.#fail(queue, result);
      return;
    }
    const left = queue.sends.findIndex(({ position, source }) => position > result || source !== run.source);
    queue.code = '';
    queue.progressAt = clock.now();
    queues.confirm(queue, left < 0 ? queue.sends.length : left);
    queues.setPace(queue, 'flowing');
    if (queue.sends.length === 0) queues.remove(queue);
    else this.#sendSoon(queue);
    // No further answer can come that the ready queues could share their batches with.
    if (this.#inFlight.size === 0 && this.#ready.length > 0) term.soon(() => this.#send());
  }

  refuseTimers(run: EmitRun, code: ErrorCode): void {
    const { term } = this.#options;
    const queue = this.#answered(run, code);
    if (term.ended) return;
    const [head] = queue.sends;
    // An operator may have discarded the refused send meanwhile.
    const isHead = head !== undefined && head.position === run.sends[0]?.position;
    const emits = isHead ? passingEmits(this.outbox, head) : null;
    this.#fail(queue, code, isHead && emits !== null ? head.key : null);
    if (emits !== null && emits.length > 0) term.spawn(() => this.#pass(queue, emits));
  }

  /** The sends that no target is known to have. */
  get unsent(): number {
    return this.outbox.queues.open.sends + this.outbox.unloaded.sends;
  }

  /** About the bytes of {@link unsent}. */
  get unsentBytes(): number {
    return this.outbox.queues.open.bytes + this.outbox.unloaded.bytes;
  }

  /** True while the subscription must deliver nothing. */
  get isFull(): boolean {
    const { config } = this.#options;
    const { next, queues, replicated, stuckTo, unloaded } = this.outbox;
    // A new leader first finds out which groups have stuck sends.
    if (next !== undefined && next.first <= stuckTo && this.readFailure === null) return true;
    const sends = queues.open.sends - (this.#largestStuck === null ? 0 : queues.openOf(this.#largestStuck));
    return (
      this.#reachesLimit({
        sends: queues.flowing.sends + unloaded.sends,
        bytes: queues.flowing.bytes + unloaded.bytes,
      }) ||
      Math.max(sends, replicated.length) >= SENDS_TIMES * config.outboxSendsMax ||
      queues.open.bytes >= BYTES_TIMES * config.outboxBytesMax
    );
  }

  /** True unless the targets are known to have all sends of the group with this key. */
  hasUnsent(key: GroupKey): boolean {
    return this.outbox.queues.hasOpen(key) || this.outbox.next !== undefined;
  }

  /** See Outboxes.hasUnsentTimers. */
  hasUnsentTimers(key: GroupKey, exceptSource: string): boolean {
    const { next, queues } = this.outbox;
    if (queues.hasOpenTimers(key, exceptSource)) return true;
    return next !== undefined && (exceptSource !== this.#newest.source || next.last <= this.#newest.after);
  }

  /** False while entries of unknown sources are not loaded. */
  get knowsSources(): boolean {
    const { next } = this.outbox;
    const { source, after } = this.#newest;
    return next === undefined || (source !== '' && next.last > after);
  }

  /** See Outboxes.sourcesToItself. `topic` and `name` are those of the group with this key. */
  sourcesToItself(key: GroupKey, topic: TopicId, name: string): string[] | null {
    const { entries, next } = this.outbox;
    if (!this.knowsSources) return null;
    const isToItself = (send: QueuedSend): boolean =>
      send.isOpen && send.key === key && send.queue.topic === topic && send.queue.group === name;
    const loaded = entries.flatMap(({ list }) => list.filter(isToItself).map(({ source }) => source));
    return next === undefined ? loaded : [...loaded, this.#newest.source];
  }

  #answered(run: EmitRun, result: number | ErrorCode): TargetQueue {
    const queue = this.#inFlight.get(run);
    invariant(queue !== undefined, 'a run of emits is answered once');
    this.#inFlight.delete(run);
    const sent = run.sends.length;
    // Halve a run with too many timers. If one send fails too, try all: a cancel may free a place.
    queue.runMax = result === 'TOO_MANY_TIMERS' && sent > 1 ? Math.ceil(sent / 2) : UNLIMITED;
    return queue;
  }

  /** Sends one run of emits past refused timer changes, and then tries those again. */
  async #pass(queue: TargetQueue, waiting: readonly QueuedSend[]): Promise<void> {
    const { emits, term } = this.#options;
    const { carrier, outbox } = this;
    this.#failed.delete(queue);
    const sends: QueuedSend[] = [];
    let bytes = 0;
    for (const send of waiting) {
      sends.push(send);
      bytes += send.length + SEND_HEADER_BYTES;
      if (bytes >= BATCH_BYTES) break;
    }
    const code = await sendPast({ carrier, emits, outbox, term }, queue, sends);
    if (code === null) this.#sendSoon(queue);
    else this.#fail(queue, code);
  }

  #reachesLimit({ sends, bytes }: SendTotals): boolean {
    const { outboxBytesMax, outboxSendsMax } = this.#options.config;
    return sends >= outboxSendsMax || bytes >= outboxBytesMax;
  }

  /** Slow and stuck sends don't stop it, so that the sends of other groups behind them go on. */
  async #load(): Promise<void> {
    const { clock, entries, term } = this.#options;
    const { outbox } = this;
    for (let entry = outbox.next; entry !== undefined; entry = outbox.next) {
      if (this.#reachesLimit(outbox.queues.flowing) || outbox.fillsShare) break;
      const data =
        entries.cached(entry.index) ?? (await term.wait(entries.read(entry.index)).catch(asRefusal));
      if (data instanceof RefusalError) {
        this.readFailure = { code: data.code, since: this.readFailure?.since ?? clock.now() };
        break;
      }
      this.readFailure = null;
      const sends = outbox.load(entry, data);
      this.#inheritStuck(sends);
      // An emit does not wait for the pause after another group's refusal.
      for (const { key, queue } of sends)
        if (queue.refused !== null && queue.refused !== key && this.#failed.delete(queue))
          this.#ready.push(queue);
    }
    this.#send();
  }

  /** A send that an earlier leader has found stuck is stuck from the start. */
  #inheritStuck(sends: readonly QueuedSend[]): void {
    const { queues, stuckTo } = this.outbox;
    for (const { position, queue } of sends) {
      if (position > stuckTo) return;
      if (queue.pace === 'stuck') continue;
      queue.progressAt = this.#options.clock.now() - STUCK_MILLISECONDS;
      queues.setPace(queue, 'stuck');
    }
  }

  /** Sends one run of each ready queue. */
  #send(): void {
    const batches: (EmitBatch & { runs: EmitRun[]; bytes: number })[] = [];
    for (const queue of this.#ready.splice(0)) {
      const { topic, group } = queue;
      const [head] = queue.sends;
      if (head === undefined) {
        this.outbox.queues.remove(queue);
        continue;
      }
      // Timer changes need no place in a topic, and their removals make room for stuck timers.
      const end = head.isTimers ? UNLIMITED : this.outbox.windowEnd(topic);
      if (head.position >= end) {
        queue.code ||= 'OVERLOADED';
        this.outbox.queues.setRefused(queue, null);
        if (!this.#held.has(topic)) this.#held.set(topic, { end, queues: [] });
        this.#held.get(topic)?.queues.push(queue);
        continue;
      }
      if (this.outbox.bytesOf(head) === undefined) {
        this.#unread.add(queue);
        continue;
      }
      const { source, isTimers } = head;
      let batch = batches.findLast((one) => one.topic === topic && one.source === source);
      if (batch === undefined || batch.bytes >= BATCH_BYTES) {
        batch = { source, topic, runs: [], bytes: 0 };
        batches.push(batch);
      }
      const sends: EmitRun['sends'][number][] = [];
      for (const send of queue.sends) {
        if (batch.bytes >= BATCH_BYTES || send.source !== source || send.isTimers !== isTimers) break;
        const bytes = this.outbox.bytesOf(send);
        if (bytes === undefined || send.position >= end) break;
        batch.bytes += bytes.length + SEND_HEADER_BYTES;
        if (sends.push({ position: send.position, bytes }) === queue.runMax) break;
      }
      const run = { source, group, isTimers, sends };
      batch.runs.push(run);
      this.#inFlight.set(run, queue);
    }
    for (const batch of batches) this.#options.emits.write(batch, this);
    this.#unread.start();
  }

  async #read(queue: TargetQueue): Promise<void> {
    const [head] = queue.sends;
    // The read of another queue may have brought its entry.
    if (head === undefined || this.outbox.bytesOf(head) !== undefined) return this.#sendSoon(queue);
    const result = await this.#options.term.wait(this.outbox.read(head)).catch(asRefusal);
    if (result instanceof RefusalError) this.#fail(queue, result.code);
    else this.#ready.push(queue);
    // At once, because further reads can push the entry out of memory again.
    this.#send();
  }

  #sendSoon(queue: TargetQueue): void {
    this.#ready.push(queue);
    this.#nextSend.after(GATHER_MILLISECONDS);
  }

  #fail(queue: TargetQueue, code: ErrorCode, refused: GroupKey | null = null): void {
    const { clock, config } = this.#options;
    const { bytes } = this.outbox.queues.open;
    const now = clock.now();
    const rereadMilliseconds = bytes > config.outboxBytesMax ? (1_000 * bytes) / REREAD_BYTES_PER_SECOND : 0;
    const pauseMax = Math.max(RETRY_MILLISECONDS_MAX, rereadMilliseconds);
    const pause = Math.min((now - queue.progressAt) * RETRY_PART, pauseMax);
    this.#failed.add(queue);
    queue.code = code;
    queue.retryAt = pause < TICK_MILLISECONDS ? now : now + pause;
    this.outbox.queues.setRefused(queue, refused);
    if (queue.pace === 'flowing') this.outbox.queues.setPace(queue, 'slow');
    // After a discard, a stuck queue has another first send.
    this.#raiseStuckTo(queue);
  }

  #tick(): void {
    void this.#rounds.commitConfirmed.runIfIdle();
    void this.#rounds.dropConfirmed.runIfIdle();
    this.#reviewPaces();
    void this.#rounds.commitStuck.runIfIdle();
    this.#retry();
    this.#releaseHeld();
    this.#send();
    this.check();
    this.#options.onTick();
  }

  /** Drops the confirmed entries at the start of the outbox. */
  async #commitConfirmed(): Promise<void> {
    const { subscription, term } = this.#options;
    const { entries } = this.outbox;
    const firstOpen = entries.findIndex(({ open }) => open > 0);
    const confirmed = entries[(firstOpen < 0 ? entries.length : firstOpen) - 1];
    if (confirmed !== undefined) await succeeds(term.commit(encodeForwarded(subscription, confirmed.last)));
  }

  /** Drops the confirmed sends of entries that a delayed send keeps in the outbox. */
  async #dropConfirmed(): Promise<void> {
    const { clock } = this.#options;
    const { at, loadedTo } = this.#lastLook;
    if (clock.now() - at < SLOW_MILLISECONDS) return;
    this.#lastLook = { at: clock.now(), loadedTo: this.outbox.loadedTo };
    if ((this.outbox.entries[0]?.last ?? UNLIMITED) > loadedTo) return;
    await this.carrier.dropConfirmed(loadedTo);
  }

  #reviewPaces(): void {
    const { queues } = this.outbox;
    const now = this.#options.clock.now();
    // The groups that fill the outbox must stop before they reach the limit that stops all groups.
    const isCrowded = this.#reachesLimit(queues.open);
    for (const queue of queues.notStuck()) {
      const waited = now - queue.progressAt;
      if (queue.pace === 'flowing' && waited >= SLOW_MILLISECONDS) queues.setPace(queue, 'slow');
      const isStuck = isCrowded || waited >= STUCK_MILLISECONDS;
      if (queue.pace !== 'slow' || !isStuck) continue;
      queues.setPace(queue, 'stuck');
      this.#raiseStuckTo(queue);
    }
    // The messages that one group's consumer already has can fill the outbox alone.
    const isAtLimit = queues.open.sends >= SENDS_TIMES * this.#options.config.outboxSendsMax;
    this.#largestStuck = isAtLimit ? queues.largestStuck() : null;
  }

  /** Only an old send counts, because all open sends before it must be old too. */
  #raiseStuckTo({ pace, sends: [head] }: TargetQueue): void {
    if (pace !== 'stuck' || head === undefined) return;
    if (this.#options.clock.now() - head.queuedAt < STUCK_MILLISECONDS) return;
    this.#stuckTo = Math.max(this.#stuckTo, head.position);
  }

  /** Tells later leaders how far the sends are stuck. */
  async #commitStuck(): Promise<void> {
    const { subscription, term } = this.#options;
    if (this.#stuckTo <= this.outbox.stuckTo) return;
    await succeeds(term.commit(encodeStuck(subscription, this.#stuckTo)));
  }

  /** Makes the failed queues ready whose pause is over. */
  #retry(): void {
    const now = this.#options.clock.now();
    let left = RETRIED_QUEUES_MAX;
    for (const queue of this.#failed) {
      if (queue.retryAt > now) continue;
      this.#failed.delete(queue);
      this.#ready.push(queue);
      if (--left === 0) return;
    }
  }

  /** If a window has moved, its held queues are ready. `#send` holds those beyond it again. */
  #releaseHeld(): void {
    for (const [topic, { end, queues }] of this.#held) {
      if (this.outbox.windowEnd(topic) === end) continue;
      this.#held.delete(topic);
      for (const queue of queues) this.#ready.push(queue);
    }
  }
}
