import { type ErrorCode, RefusalError } from '@seriatim/protocol';
import type { TopicId } from '../../../contracts/cluster.ts';
import type { EmitBatch, EmitRun, EmitSender, StuckSend, UnsentToGroup } from '../../../contracts/steps.ts';
import { invariant } from '../../../runtime/invariant.ts';
import type { GroupKey } from '../../state/group-key.ts';
import { decodeSteps, encodeForwarded, readSend } from '../../state/steps/step-command.ts';
import type { OutboxEntry } from '../../state/steps/steps-state.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal } from '../term/refusals.ts';
import type { StepEntries } from './step-entries.ts';

/** A batch takes no further send at this size. Each send counts with SEND_BYTES more. */
const BATCH_BYTES = 512 * 1024;
const SEND_BYTES = 128;
/** Target queues that get their answers within this time share their next batches. */
const GATHER_MILLISECONDS = 5;
/** How often the forwarder repeats what has failed, and commits how far it has come. */
const TICK_MILLISECONDS = 50;
/** Failed target queues that one tick tries again. */
const RETRIED_QUEUES_MAX = 1_024;
/** An outbox keeps confirmed entries behind an open one. It can have this many times the bytes. */
const LENGTH_TIMES = 32;
const LISTED_TARGETS_MAX = 100;
const UNLIMITED = Number.POSITIVE_INFINITY;
/** Longer than an election and one attempt to send. */
const STUCK_MILLISECONDS = 15_000;

export interface ForwarderOptions
  extends Pick<LeaderContext, 'clock' | 'config' | 'diskHasReserve' | 'emits' | 'term' | 'state' | 'topic'> {
  readonly entries: StepEntries;
  /** Called regularly, because the outbox might not be full any more. */
  readonly onTick: () => void;
}

/** An outbox entry in memory. `left` counts its sends that no target has confirmed. */
interface Loaded extends OutboxEntry {
  readonly source: string;
  left: number;
}

interface Unsent {
  readonly entry: Loaded;
  readonly key: GroupKey;
  readonly position: number;
  readonly isTimers: boolean;
  readonly bytes: Uint8Array;
}

/** The sends to one target group. A queue is ready, has failed, or has one run in flight. */
interface TargetQueue {
  readonly id: string;
  readonly topic: TopicId;
  readonly group: string;
  readonly sends: Unsent[];
  code: string;
  /** The most sends in its next run. */
  runMax: number;
}

/**
 * Sends one subscription's committed outbox to its targets, during one term. A new leader sends all
 * of the outbox again, and the marks of the targets refuse what these already have.
 */
export class Forwarder implements EmitSender {
  readonly #options: ForwarderOptions;
  readonly #subscription: number;
  readonly #queues = new Map<string, TargetQueue>();
  readonly #ready: TargetQueue[] = [];
  readonly #failed: TargetQueue[] = [];
  readonly #inFlight = new Map<EmitRun, TargetQueue>();
  /** How many sends of each source group are in the queues. */
  readonly #counts = new Map<GroupKey, number>();
  readonly #loaded: Loaded[] = [];
  /** The sends in the queues, and the bytes of their entries. */
  #openSends = 0;
  #openBytes = 0;
  /** The positions up to which the outbox is loaded, and confirmed by the targets. */
  #loadedTo = 0;
  #confirmedTo = 0;
  #progressAt: number;
  /** Why the last entry could not be read. */
  #readCode = '';
  readonly #running = new Set<'load' | 'gather' | 'tick' | 'commit'>();

  constructor(options: ForwarderOptions, subscription: number) {
    this.#options = options;
    this.#subscription = subscription;
    this.#progressAt = options.clock.now();
  }

  /** Call it when the outbox has new entries. */
  check(): void {
    if (this.#outbox.length > 0) this.#later('tick', TICK_MILLISECONDS, () => this.#tick());
    if (this.#isLoaded || this.#running.has('load')) return;
    this.#running.add('load');
    this.#options.term.soon(() => void this.#load());
  }

  end(): void {
    this.#options.term.end();
  }

  confirm(): Promise<void> {
    return this.#options.term.confirm();
  }

  answer(run: EmitRun, result: number | ErrorCode): void {
    const queue = this.#inFlight.get(run);
    invariant(queue !== undefined, 'a run of emits is answered once');
    this.#inFlight.delete(run);
    const { source } = (queue.sends[0] as Unsent).entry;
    const sent = run.sends.length;
    // Halve a run with too many timers. If one send fails too, try all: a cancel may make room.
    queue.runMax = result === 'TOO_MANY_TIMERS' && sent > 1 ? Math.ceil(sent / 2) : UNLIMITED;
    if (typeof result === 'string') {
      queue.code = result;
      this.#failed.push(queue);
      return;
    }
    queue.code = '';
    let done = 0;
    for (const { entry, key, position } of queue.sends) {
      if (position > result || entry.source !== source) break;
      const count = (this.#counts.get(key) ?? 0) - 1;
      if (count > 0) this.#counts.set(key, count);
      else this.#counts.delete(key);
      if (--entry.left === 0) this.#openBytes -= entry.bytes;
      done++;
    }
    this.#openSends -= done;
    invariant(this.#openSends >= 0 && this.#openBytes >= 0, 'a send is confirmed once');
    if (done === queue.sends.length) {
      this.#queues.delete(queue.id);
      return;
    }
    queue.sends.splice(0, done);
    this.#ready.push(queue);
    this.#later('gather', GATHER_MILLISECONDS, () => this.#send());
  }

  get isFull(): boolean {
    const { config, state } = this.#options;
    const allBytes = state.steps.outboxes.get(this.#subscription)?.bytes ?? 0;
    return (
      Math.max(this.#openSends, this.#outbox.length) >= config.outboxSendsMax ||
      Math.max(this.#openBytes, allBytes / LENGTH_TIMES) >= config.outboxBytesMax
    );
  }

  /** True unless the targets are known to have all sends of the group with this key. */
  hasUnsent(key: GroupKey): boolean {
    return this.#counts.has(key) || !this.#isLoaded;
  }

  /** The targets that lack sends of these source groups. */
  unsentOf(keys: readonly GroupKey[]): UnsentToGroup[] {
    const found: UnsentToGroup[] = [];
    for (const { topic, group, sends, code } of this.#queues.values()) {
      const messages = sends.filter(({ key }) => keys.includes(key)).length;
      if (messages > 0 && found.push({ topic, group, messages, code }) === LISTED_TARGETS_MAX) break;
    }
    return found;
  }

  /** The target of the oldest send. If that send is not in memory, the group is empty. */
  oldestTarget(): UnsentToGroup {
    const oldest = this.#loaded.find(({ left }) => left > 0);
    for (const { topic, group, sends, code } of this.#queues.values())
      if (sends[0]?.entry === oldest) return { topic, group, messages: sends.length, code };
    const messages = this.#outbox[0]?.sends ?? 0;
    return { topic: this.#options.topic, group: '', messages, code: this.#readCode };
  }

  stuckSend(): StuckSend | undefined {
    const milliseconds = Math.round(this.#options.clock.now() - this.#progressAt);
    return milliseconds < STUCK_MILLISECONDS ? undefined : { ...this.oldestTarget(), milliseconds };
  }

  get #outbox(): readonly OutboxEntry[] {
    return this.#options.state.steps.outboxes.get(this.#subscription)?.entries ?? [];
  }

  get #isLoaded(): boolean {
    return (this.#outbox.at(-1)?.last ?? 0) <= this.#loadedTo;
  }

  async #load(): Promise<void> {
    const { config, entries, term } = this.#options;
    const from = this.#outbox.findLastIndex(({ last }) => last <= this.#loadedTo) + 1;
    for (const entry of this.#outbox.slice(from)) {
      if (term.ended || this.#openBytes >= config.outboxBytesMax) break;
      const data = entries.cached(entry.index) ?? (await entries.read(entry.index).catch(asRefusal));
      this.#readCode = data instanceof RefusalError ? data.code : '';
      if (data instanceof RefusalError) break;
      this.#take(entry, data);
    }
    this.#running.delete('load');
    if (!term.ended) this.#send();
  }

  #take({ index, last, sends, bytes: size }: OutboxEntry, data: Uint8Array): void {
    const { source, rest } = decodeSteps(data);
    const entry = { index, last, sends, bytes: size, source, left: sends };
    invariant(last > this.#loadedTo, 'the entries of an outbox are loaded in order, and once');
    this.#loaded.push(entry);
    this.#openSends += sends;
    this.#openBytes += size;
    this.#loadedTo = last;
    for (let position = last - sends + 1; position <= last; position++) {
      const { key, topic, group, isTimers, bytes } = readSend(rest);
      const id = `${topic} ${group}`;
      let queue = this.#queues.get(id);
      if (queue === undefined) {
        queue = { id, topic, group, sends: [], code: '', runMax: UNLIMITED };
        this.#queues.set(id, queue);
        this.#ready.push(queue);
      }
      queue.sends.push({ entry, key, position, isTimers, bytes });
      this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    }
  }

  /** Sends one run of each ready queue. */
  #send(): void {
    const batches: (EmitBatch & { runs: EmitRun[]; bytes: number })[] = [];
    for (const queue of this.#ready.splice(0)) {
      const { topic, group } = queue;
      const { entry, isTimers } = queue.sends[0] as Unsent;
      const { source } = entry;
      let batch = batches.findLast((one) => one.topic === topic && one.source === source);
      if (batch === undefined || batch.bytes >= BATCH_BYTES) {
        batch = { source, topic, runs: [], bytes: 0 };
        batches.push(batch);
      }
      const sends: Unsent[] = [];
      for (const send of queue.sends) {
        if (batch.bytes >= BATCH_BYTES || send.entry.source !== source || send.isTimers !== isTimers) break;
        batch.bytes += send.bytes.length + SEND_BYTES;
        if (sends.push(send) === queue.runMax) break;
      }
      const run = { group, isTimers, sends };
      batch.runs.push(run);
      this.#inFlight.set(run, queue);
    }
    for (const batch of batches) this.#options.emits.write(batch, this);
  }

  #tick(): void {
    const { clock, term, state } = this.#options;
    const open = this.#loaded.findIndex(({ left }) => left > 0);
    const confirmed = this.#loaded.splice(0, open < 0 ? this.#loaded.length : open).at(-1);
    if (confirmed !== undefined) {
      this.#confirmedTo = confirmed.last;
      this.#progressAt = clock.now();
    }
    if (this.#confirmedTo > state.steps.forwardedTo(this.#subscription) && !this.#running.has('commit')) {
      const command = encodeForwarded(this.#subscription, this.#confirmedTo);
      const result = term.propose(command, () => void this.#running.delete('commit'));
      if (result.type === 'accepted') this.#running.add('commit');
    }
    this.#ready.push(...this.#failed.splice(0, RETRIED_QUEUES_MAX));
    this.#send();
    this.check();
    this.#options.onTick();
  }

  /** Starts a timer, unless it already runs. */
  #later(timer: 'gather' | 'tick', milliseconds: number, run: () => void): void {
    if (this.#running.has(timer)) return;
    this.#running.add(timer);
    this.#options.term.after(milliseconds, () => {
      this.#running.delete(timer);
      run();
    });
  }
}
