import type { NodeId } from '@seriatim/multiraft';
import type { Beacon } from './path-frames.ts';

/** A node sends its beacons, and judges its links, once in each tick. */
export const TICK_MILLISECONDS = 200;
/**
 * A link or a detour is silent after this many ticks without a frame. That is 600 to 800 ms, so a
 * detour is open before a follower campaigns.
 */
export const SILENT_TICKS = 4;
/** Links come up one by one, at a start or after a pause. That must not look like a cut link. */
const STEADY_TICKS = 5;
/** Each change of a path ends open calls. So a link that comes and goes stays unused. */
const HEALED_TICKS = 25;

/**
 * What the beacons of a peer say about the link to it. It counts ticks, not milliseconds: a pause
 * of this process is only one tick, and so silences no link.
 */
export class LinkHealth {
  #beacon: Beacon | null = null;
  #silentTicks = SILENT_TICKS;
  /** Ticks in a row in which the link worked in both directions. */
  #workingTicks = 0;

  /** A node of an earlier release is always silent. */
  get isSilent(): boolean {
    return this.#silentTicks >= SILENT_TICKS;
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
    return this.#workingTicks >= HEALED_TICKS;
  }

  /** Whether a detour to `node` may begin with this link. */
  leadsTo(node: NodeId): boolean {
    return this.isSteady && this.#beacon?.reaches.includes(node) === true;
  }

  heard(beacon: Beacon): void {
    this.#beacon = beacon;
    this.#silentTicks = 0;
    if (!beacon.hearsYou) this.#workingTicks = 0;
  }

  tick(isConnected: boolean): void {
    this.#silentTicks += 1;
    const works = isConnected && !this.isSilent && this.#beacon?.hearsYou === true;
    this.#workingTicks = works ? this.#workingTicks + 1 : 0;
  }
}
