import type { Clock, NodeId, PeerTransport } from '@seriatim/multiraft';
import { aheadOrBehind, type ClockHealth, isFuture, type NodeTime } from '../../contracts/node-time.ts';
import { agree, agreeing, PeerClocks } from '../../peer/peer-clocks.ts';
import type { Logger } from '../../runtime/log.ts';
import type { KnownMembers } from '../known-members.ts';
import { PeerGaps } from './peer-gaps.ts';
import { type Gap, TimeGaps } from './time-gaps.ts';

const TICK_MILLISECONDS = 1_000;
/** A smaller difference between two clocks is not corrected. */
const EXACT_MILLISECONDS = 250;
/** Ticks before the time is set back. A frame that was held up makes its sender seem behind. */
const STEP_BACK_TICKS = 15;
const SAVE_MILLISECONDS = 60_000;
/** A jump shows in the node's health for this long. */
const JUMP_SHOWN_MILLISECONDS: number = 60 * 60_000;
/** A node that was stopped for longer reports this as a jump, because its clock may be wrong. */
const STOP_MILLISECONDS_MAX: number = 7 * 24 * 60 * 60_000;

/** What a node stores of its time. */
export interface SavedTime {
  readonly time: number;
  readonly gaps: readonly Gap[];
}

/** Where the node's time outlasts a restart. */
export interface TimeStore {
  readonly saved: SavedTime | null;
  /**
   * The stamp of the newest record on disk, which stands in if nothing was saved. 0: it is not
   * known, so no record has an age yet. Null: the node has no partitions.
   */
  readonly newestStamp: number | null;
  readonly save: (time: SavedTime) => Promise<void>;
}

/** What {@link NodeClock} needs of its node. */
export interface NodeClockOptions {
  readonly node: NodeId;
  readonly links: PeerTransport;
  /** The machine's clock. */
  readonly clock: Clock;
  readonly log: Pick<Logger, 'info' | 'warn'>;
  readonly members: Pick<KnownMembers, 'peers' | 'votingPeers'>;
  /** The setting `trustClock`: jumps and stops count as time that has passed. */
  readonly isTrusted: boolean;
}

/**
 * The one source of time for all that stamps, removes or expires. It runs on the monotonic clock,
 * and is set to what a majority of the nodes agrees on. A stamp errs towards later, and an age
 * towards younger. Decision 032 gives the reasons.
 */
export class NodeClock implements NodeTime {
  readonly work: Clock['work'];
  readonly #options: NodeClockOptions;
  readonly #machine: Clock;
  readonly #clocks: PeerClocks;
  readonly #peerGaps: PeerGaps;
  /** The node's time when the monotonic clock was at 0. */
  #origin: number;
  /** The lower median of the majority's origins; null: no majority agrees. */
  #agreed: number | null = null;
  /** Null until a majority has agreed once. */
  #gaps: TimeGaps | null = null;
  /** The time before its start that this node has not seen. */
  #absence: Gap = [0, 0];
  /** The clocks that the last majority contradicted, with their origins. */
  #outvoted: ReadonlyMap<NodeId, number> = new Map();
  /** The largest difference between two of the clocks. */
  #spread = 0;
  #hasHeardPeer = false;
  #ticksAhead = 0;
  #jump = { milliseconds: 0, at: 0 };
  /** Null while the clock does not run. */
  #store: TimeStore | null = null;
  #savedAt = 0;
  #saving: Promise<void> = Promise.resolve();
  #unsavedStepsBack = 0;
  #logged = '';
  #cancel = (): void => {};

  constructor(options: NodeClockOptions) {
    this.#options = options;
    this.#machine = options.clock;
    this.work = options.clock.work;
    this.#origin = options.clock.wallTime() - options.clock.now();
    // This comes first, so that a peer has the gaps before it has the time.
    this.#peerGaps = new PeerGaps(
      options.links,
      () => this.#gaps?.all ?? [],
      () => this.#adopt() && this.#save(),
    );
    this.#clocks = new PeerClocks({ ...options, onHeard: () => this.#compare() });
  }

  /** Begins to compare the clocks. Never rejects. */
  start(store: TimeStore): Promise<void> {
    this.#store = store;
    this.#tick();
    return this.#saving;
  }

  stop(): Promise<void> {
    this.#cancel();
    this.#save();
    this.#store = null;
    return this.#saving;
  }

  now(): number {
    return this.#machine.now();
  }

  wallTime(): number {
    const time = this.#origin + this.#machine.now();
    const shown = this.#machine.wallTime();
    return Math.abs(shown - time) <= EXACT_MILLISECONDS ? shown : Math.round(time);
  }

  after(milliseconds: number, run: () => void): () => void {
    return this.#machine.after(milliseconds, run);
  }

  soon(run: () => void): void {
    this.#machine.soon(run);
  }

  get canStamp(): boolean {
    return (this.#gaps !== null || this.#hasHeardPeer) && this.#unsavedStepsBack === 0;
  }

  /** True while a majority agrees on the time. Nothing is removed by age otherwise. */
  get isAgreed(): boolean {
    return this.#agreed !== null;
  }

  ago(milliseconds: number): number {
    this.#compare();
    if (this.#agreed === null || this.#gaps === null) return 0;
    const doubt = Math.round(this.#origin - this.#agreed);
    const age = milliseconds + (doubt > EXACT_MILLISECONDS ? doubt : 0);
    return Math.max(0, this.#gaps.before(this.wallTime(), age));
  }

  majorityTime(): number | null {
    this.#compare();
    return this.#agreed === null ? null : Math.round(this.#agreed + this.now());
  }

  health(): ClockHealth {
    const { milliseconds, at } = this.#jump;
    const isDisputed = this.#agreed === null && !agree(this.#spread, 0);
    return {
      offset: Math.round(this.#machine.wallTime() - this.#origin - this.now()),
      isDisputed,
      spread: Math.round(this.#spread),
      jump: this.now() - at < JUMP_SHOWN_MILLISECONDS ? milliseconds : 0,
    };
  }

  #tick(): void {
    this.#ticksAhead++;
    this.#compare();
    for (const peer of this.#options.members.peers()) this.#clocks.tell(peer);
    if (this.now() - this.#savedAt >= SAVE_MILLISECONDS) this.#save();
    this.#logHealth();
    this.#cancel = this.after(TICK_MILLISECONDS, () => this.#tick());
  }

  #compare(): void {
    if (this.#store === null) return;
    const { members } = this.#options;
    const origins = this.#clocks.read();
    const counted = new Set([...origins.keys(), ...members.votingPeers()]);
    const majority = agreeing(origins.values(), Math.floor(counted.size / 2) + 1);
    this.#hasHeardPeer ||= origins.size > 1;
    this.#agreed = majority[Math.ceil(majority.length / 2) - 1] ?? null;
    this.#spread = Math.max(...origins.values()) - Math.min(...origins.values());
    const median = majority[Math.floor(majority.length / 2)];
    if (median !== undefined) this.#followMajority(this.#store, origins, median);
    else if (origins.size > 1) this.#followLatest(origins);
    else this.#ticksAhead = 0;
  }

  #followMajority(store: TimeStore, origins: ReadonlyMap<NodeId, number>, median: number): void {
    this.#outvoted = new Map([...origins].filter(([, origin]) => !agree(origin, median)));
    if (this.#gaps === null) this.#resume(store, median);
    // Alone, the node can't tell which of its two clocks has jumped.
    if (origins.size === 1) this.#agreed = Math.min(median, this.#machine.wallTime() - this.now());
    this.#follow(median);
  }

  /** Of two clocks one is right, so the later one makes no message seem older than it is. */
  #followLatest(origins: ReadonlyMap<NodeId, number>): void {
    const credible = [...origins].flatMap(([node, origin]) => {
      const outvoted = this.#outvoted.get(node);
      return outvoted !== undefined && agree(origin, outvoted) ? [] : origin;
    });
    if (credible.length > 0) this.#follow(Math.max(...credible));
  }

  /**
   * Joins the first agreed time to the stored one. The stop is a gap even if the peers agree,
   * because they may read the same clock as this node.
   */
  #resume({ saved, newestStamp }: TimeStore, origin: number): void {
    const { isTrusted } = this.#options;
    if (!agree(origin, this.#origin)) this.#origin = origin;
    const time = this.wallTime();
    // A stamp from the future does not tell when the stop began, so no message has an age yet.
    const newest = newestStamp !== null && isFuture(this, newestStamp) ? 0 : newestStamp;
    const last = saved?.time ?? newest ?? time;
    this.#gaps = new TimeGaps(isTrusted ? [] : (saved?.gaps ?? []));
    if (!isTrusted) {
      this.#gaps.step(last, time);
      this.#absence = [saved === null || time < last ? 0 : last, time];
      this.#adopt();
      const isOdd = time < last || time - last > STOP_MILLISECONDS_MAX;
      if (isOdd && saved !== null) this.#noteJump(time - last);
    }
    this.#save(time < last);
  }

  /** Takes over the gaps of peers that reach into this node's absence. False if there are none. */
  #adopt(): boolean {
    if (this.#gaps === null) return false;
    const [left, returned] = this.#absence;
    const end = Math.min(returned, this.wallTime());
    const missed = this.#peerGaps.take().filter(([from, to]) => to > left && from < end);
    this.#gaps.add(missed.map(([from, to]) => [from, Math.min(to, end)]));
    return missed.length > 0;
  }

  #follow(origin: number): void {
    const { isTrusted } = this.#options;
    const step = Math.round(origin - this.#origin);
    if (step >= -EXACT_MILLISECONDS) this.#ticksAhead = 0;
    if (Math.abs(step) <= EXACT_MILLISECONDS) return;
    if (step < 0 && this.#ticksAhead < STEP_BACK_TICKS && !isTrusted) return;
    const from = Math.round(this.#origin + this.now());
    this.#origin = origin;
    this.#ticksAhead = 0;
    if (this.#gaps === null || isTrusted) return;
    this.#gaps.step(from, from + step);
    this.#noteJump(step);
    this.#save(step < 0);
  }

  #noteJump(milliseconds: number): void {
    if (agree(milliseconds, 0)) return;
    this.#jump = { milliseconds, at: this.now() };
    this.#options.log.warn(
      { milliseconds },
      `the time of this node jumped, and is now ${aheadOrBehind(milliseconds)}; retention does not count that`,
    );
  }

  /** After a step back, stamps wait for the disk. A restart would otherwise take them for old. */
  #save(isStepBack = false): void {
    if (this.#store === null || this.#gaps === null) return;
    this.#savedAt = this.now();
    this.#unsavedStepsBack += Number(isStepBack);
    this.#saving = this.#store
      .save({ time: this.wallTime(), gaps: this.#gaps.all })
      .catch((err: unknown) => this.#options.log.warn({ err }, 'the time could not be stored'))
      .then(() => {
        this.#unsavedStepsBack -= Number(isStepBack);
      });
    for (const peer of this.#options.members.peers()) this.#peerGaps.tell(peer);
  }

  #logHealth(): void {
    const { log } = this.#options;
    const { offset, isDisputed } = this.health();
    const state = isDisputed ? 'disputed' : agree(offset, 0) ? '' : 'wrong';
    if (state === this.#logged) return;
    this.#logged = state;
    if (state === '') log.info('the clock of this machine agrees with the time of the cluster again');
    else if (isDisputed) log.warn('no majority of the clocks agrees; nothing is removed by age meanwhile');
    else log.warn({ offset }, `the clock of this machine is ${aheadOrBehind(offset)}; the node ignores it`);
  }
}
