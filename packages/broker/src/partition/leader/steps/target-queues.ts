import type { TopicId } from '../../../contracts/cluster.ts';
import { invariant } from '../../../runtime/invariant.ts';
import type { GroupKey } from '../../state/group-key.ts';

/** A send of an outbox. Its bytes stay in the log. */
export interface QueuedSend {
  /** The group whose step made it. */
  readonly key: GroupKey;
  /** Only SendCarrier.letPass changes it, and only for an emit. */
  source: string;
  readonly position: number;
  readonly isTimers: boolean;
  readonly length: number;
  readonly queue: TargetQueue;
  /** When this leader has queued it. */
  readonly queuedAt: number;
  /** The log entry that has its bytes, and where they begin. A copy changes both. */
  index: number;
  start: number;
  /** False once its target has confirmed it, or an operator has discarded it. */
  isOpen: boolean;
}

/**
 * - `flowing`: The target answers. The sends count for the limit at which all deliveries wait.
 * - `slow`: The target has refused, or is silent. The sends don't count for that limit.
 * - `stuck`: Like `slow`, and the groups that made the sends get no messages.
 *
 * A queue goes down this list, and is `flowing` again when its target confirms a send.
 */
export type QueuePace = 'flowing' | 'slow' | 'stuck';

/** The open sends to one target group, in the order of their positions. */
export interface TargetQueue {
  readonly id: string;
  readonly topic: TopicId;
  readonly group: string;
  sends: QueuedSend[];
  /** Only {@link TargetQueues.setPace} changes it. */
  pace: QueuePace;
  /**
   * The group whose refused timer changes come first; null: none. The pace then holds only for its
   * sends, and the others flow past. Only {@link TargetQueues.setRefused} changes it.
   */
  refused: GroupKey | null;
  /** When the queue began, or its target last confirmed a send. */
  progressAt: number;
  /** The error of the last attempt. */
  code: string;
  /** When the queue is tried again after its last failure. */
  retryAt: number;
  /** The most sends in its next run. */
  runMax: number;
}

export interface SendTotals {
  sends: number;
  bytes: number;
}

export interface TargetQueuesOptions {
  /** A group got its first stuck send, or lost its last one. */
  readonly onStuckChanged: (key: GroupKey) => void;
  /** A send is not open any more. The sends of one group to one target come in order. */
  readonly onClosed: (send: QueuedSend) => void;
}

/** Keeps the open sends of one outbox by their target, and counts them by their source group. */
export class TargetQueues {
  readonly open: SendTotals = { sends: 0, bytes: 0 };
  readonly flowing: SendTotals = { sends: 0, bytes: 0 };
  readonly #options: TargetQueuesOptions;
  readonly #queues = new Map<string, TargetQueue>();
  readonly #notStuck = new Set<TargetQueue>();
  readonly #queuesByTopic = new Map<TopicId, number>();
  readonly #counts = new Map<GroupKey, number>();
  /** How many open timer changes each group has from each source. */
  readonly #timers = new NestedCounts<string>();
  /** How many sends each group has in each stuck queue. */
  readonly #stuck = new NestedCounts<TargetQueue>();

  constructor(options: TargetQueuesOptions) {
    this.#options = options;
  }

  /** The oldest queue comes first. */
  all(): Iterable<TargetQueue> {
    return this.#queues.values();
  }

  /** The flowing and the slow queues. */
  notStuck(): Iterable<TargetQueue> {
    return this.#notStuck;
  }

  /** The number of queues to the groups of a topic. */
  countTo(topic: TopicId): number {
    return this.#queuesByTopic.get(topic) ?? 0;
  }

  /** Finds a target's queue. `onNew` gets a queue that had to be made. */
  of(topic: TopicId, group: string, now: number, onNew: (queue: TargetQueue) => void): TargetQueue {
    const id = `${topic} ${group}`;
    const known = this.#queues.get(id);
    if (known !== undefined) return known;
    const queue: TargetQueue = {
      id,
      topic,
      group,
      sends: [],
      pace: 'flowing',
      refused: null,
      progressAt: now,
      code: '',
      retryAt: now,
      runMax: Number.POSITIVE_INFINITY,
    };
    this.#queues.set(id, queue);
    this.#notStuck.add(queue);
    addTo(this.#queuesByTopic, topic, 1);
    onNew(queue);
    return queue;
  }

  add(send: QueuedSend): void {
    send.queue.sends.push(send);
    this.#count(send, 1);
  }

  /** Closes the first sends of a queue. */
  confirm(queue: TargetQueue, count: number): void {
    for (const send of queue.sends.splice(0, count)) this.#close(send);
  }

  /** Closes open sends, wherever they are in their queues. */
  close(sends: readonly QueuedSend[]): void {
    const gone = new Set(sends);
    for (const queue of new Set(sends.map((send) => send.queue)))
      queue.sends = queue.sends.filter((send) => !gone.has(send));
    for (const send of sends) this.#close(send);
  }

  /** Forgets an empty queue. It must not be ready, or have a run in flight. */
  remove(queue: TargetQueue): void {
    invariant(queue.sends.length === 0, 'only an empty queue is removed');
    this.#queues.delete(queue.id);
    this.#notStuck.delete(queue);
    addTo(this.#queuesByTopic, queue.topic, -1);
  }

  setPace(queue: TargetQueue, pace: QueuePace): void {
    this.#change(queue, pace, pace === 'flowing' ? null : queue.refused);
  }

  setRefused(queue: TargetQueue, refused: GroupKey | null): void {
    this.#change(queue, queue.pace, refused);
  }

  #change(queue: TargetQueue, pace: QueuePace, refused: GroupKey | null): void {
    if (pace === queue.pace && refused === queue.refused) return;
    const before = { pace: queue.pace, refused: queue.refused };
    queue.pace = pace;
    queue.refused = refused;
    if (pace === 'stuck') this.#notStuck.delete(queue);
    else this.#notStuck.add(queue);
    for (const send of queue.sends) {
      const [from, to] = [paceOf(send.key, before), paceOf(send.key, queue)];
      if (from === to) continue;
      this.#countPace(send, from, -1);
      this.#countPace(send, to, 1);
    }
  }

  hasOpen(key: GroupKey): boolean {
    return this.#counts.has(key);
  }

  openOf(key: GroupKey): number {
    return this.#counts.get(key) ?? 0;
  }

  /** Of the groups with stuck sends, the one with the most open sends. It looks at all of them. */
  largestStuck(): GroupKey | null {
    let largest: GroupKey | null = null;
    let most = 0;
    for (const [key, count] of this.#counts) {
      if (count <= most || !this.stuck.has(key)) continue;
      largest = key;
      most = count;
    }
    return largest;
  }

  hasOpenTimers(key: GroupKey, exceptSource: string): boolean {
    const sources = this.#timers.byKey.get(key);
    return sources !== undefined && (sources.size > 1 || !sources.has(exceptSource));
  }

  /** For each group with stuck sends: its stuck queues, and how many sends it has in each. */
  get stuck(): ReadonlyMap<GroupKey, ReadonlyMap<TargetQueue, number>> {
    return this.#stuck.byKey;
  }

  #close(send: QueuedSend): void {
    invariant(send.isOpen, 'a send is closed once');
    send.isOpen = false;
    this.#count(send, -1);
    this.#options.onClosed(send);
  }

  #count(send: QueuedSend, change: 1 | -1): void {
    const { key, source, isTimers, length, queue } = send;
    this.open.sends += change;
    this.open.bytes += change * length;
    addTo(this.#counts, key, change);
    if (isTimers) this.#timers.add(key, source, change);
    this.#countPace(send, paceOf(key, queue), change);
  }

  #countPace({ key, length, queue }: QueuedSend, pace: QueuePace, change: 1 | -1): void {
    if (pace === 'flowing') {
      this.flowing.sends += change;
      this.flowing.bytes += change * length;
    }
    if (pace === 'stuck') this.#countStuck(key, queue, change);
  }

  #countStuck(key: GroupKey, queue: TargetQueue, change: number): void {
    const wasStuck = this.stuck.has(key);
    this.#stuck.add(key, queue, change);
    if (wasStuck !== this.stuck.has(key)) this.#options.onStuckChanged(key);
  }
}

function paceOf(key: GroupKey, { pace, refused }: Pick<TargetQueue, 'pace' | 'refused'>): QueuePace {
  return refused === null || refused === key ? pace : 'flowing';
}

/** Counts items for each group. It keeps no zero, and no group without items. */
class NestedCounts<Item> {
  readonly byKey: Map<GroupKey, Map<Item, number>> = new Map();

  add(key: GroupKey, item: Item, change: number): void {
    const counts = this.byKey.get(key) ?? new Map<Item, number>();
    addTo(counts, item, change);
    if (counts.size > 0) this.byKey.set(key, counts);
    else this.byKey.delete(key);
  }
}

function addTo<Item>(counts: Map<Item, number>, item: Item, change: number): void {
  const count = (counts.get(item) ?? 0) + change;
  if (count > 0) counts.set(item, count);
  else counts.delete(item);
}
