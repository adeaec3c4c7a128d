import type { NodeId } from '@seriatim/multiraft';
import type { Beacon } from './path-frames.ts';

/**
 * A link or a detour is silent after this many ticks without a frame. That is 600 to 800 ms, so a
 * detour is open before a follower campaigns.
 */
export const SILENT_TICKS = 4;
/** Links come up one by one, at a start or after a pause. That must not look like a cut link. */
const STEADY_TICKS = 5;
/** Each change of a path ends open calls. So a link that comes and goes stays unused. */
const HEALING_TICKS_MIN = 25;
/** Each relapse doubles the healing time, up to 160 s. */
const HEALING_TICKS_MAX = 800;
/** A healed link has a relapse if it needs a detour again within 10 s. */
const RELAPSE_TICKS = 50;
/** A connection keeps breaking if it breaks twice within a minute. */
const BREAK_MEMORY_TICKS = 300;
/** The link then counts as broken for 5 s. Another hang ends within that time. */
const BROKEN_TICKS = 25;

/**
 * What the beacons of a peer, and the breaks of connections, say about the link to it. It counts
 * ticks, not milliseconds: a pause of this process is only one tick, and so silences no link.
 */
export class LinkHealth {
  #beacon: Beacon | null = null;
  #silentTicks = SILENT_TICKS;
  /** Ticks in a row in which the link worked in both directions. */
  #workingTicks = 0;
  #healingTicks = HEALING_TICKS_MIN;
  #ticks = 0;
  /** When the link took the place of a detour. Null: it has not since the last detour opened. */
  #returnedAtTick: number | null = null;
  #brokeAtTick = Number.NEGATIVE_INFINITY;
  #brokenUntilTick = 0;

  /** A node of an earlier release, which this one can meet at the gate, is always silent. */
  get isSilent(): boolean {
    return this.#silentTicks >= SILENT_TICKS;
  }

  /** The link is silent, or its connections keep breaking. */
  get isBroken(): boolean {
    return this.isSilent || this.#ticks < this.#brokenUntilTick;
  }

  /** Like {@link isBroken}, but false for a node that sends no beacons anyway. */
  get hasFailed(): boolean {
    return this.#beacon !== null && this.isBroken;
  }

  get works(): boolean {
    return this.#workingTicks > 0;
  }

  /** The link may be a part of a detour. */
  get isSteady(): boolean {
    return this.#workingTicks >= STEADY_TICKS;
  }

  /** The link may take the place of a detour. */
  get isHealed(): boolean {
    return this.#workingTicks >= this.#healingTicks;
  }

  /** Whether a detour to `node` may begin with this link. */
  leadsTo(node: NodeId): boolean {
    return this.isSteady && this.#beacon?.reaches.includes(node) === true;
  }

  heard(beacon: Beacon): void {
    // The end of a process breaks its connections, and that says nothing about the link.
    if (beacon.bootNumber !== this.#beacon?.bootNumber) this.forgetBreaks();
    this.#beacon = beacon;
    this.#silentTicks = 0;
    if (!beacon.hearsYou) this.#workingTicks = 0;
  }

  /** Frames come without beacons, so the peer runs an earlier release now. */
  forgetBeacons(): void {
    this.#beacon = null;
  }

  /**
   * A connection broke. Beacons are small, and use only `control`. So they still arrive if the
   * network loses all large packets, and only the breaks of `bulk` show that fault.
   */
  broke(): void {
    if (this.isSilent) return;
    const isRepeated = this.#ticks - this.#brokeAtTick < BREAK_MEMORY_TICKS;
    if (isRepeated) this.#brokenUntilTick = this.#ticks + BROKEN_TICKS;
    this.#brokeAtTick = this.#ticks;
  }

  forgetBreaks(): void {
    this.#brokeAtTick = Number.NEGATIVE_INFINITY;
    this.#brokenUntilTick = 0;
  }

  detourClosed(): void {
    if (this.works) this.#returnedAtTick = this.#ticks;
  }

  detourOpened(): void {
    if (this.#returnedAtTick === null) return;
    const isRelapse = this.#ticks - this.#returnedAtTick < RELAPSE_TICKS;
    this.#healingTicks = isRelapse ? Math.min(2 * this.#healingTicks, HEALING_TICKS_MAX) : HEALING_TICKS_MIN;
    this.#returnedAtTick = null;
  }

  tick(isConnected: boolean): void {
    this.#ticks += 1;
    this.#silentTicks += 1;
    const works = isConnected && !this.isBroken && this.#beacon?.hearsYou === true;
    this.#workingTicks = works ? this.#workingTicks + 1 : 0;
  }
}
