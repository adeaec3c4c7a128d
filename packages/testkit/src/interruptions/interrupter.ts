import { interruptWalks, type WalkKind } from '@seriatim/broker/internal';
import type { Clock } from '@seriatim/multiraft';
import type { Scene } from '../operations/scene.ts';
import type { Random } from '../simulation/random.ts';
import { callStack } from './call-stack.ts';
import type { Places } from './places.ts';

const SHORT_REST_MILLISECONDS = 5;
/** Enough for a term to end, and for the next leader to put a group to sleep. */
const LONG_REST_MILLISECONDS = 3_000;
/** Some slices last until their walks end. */
const WHOLE_SLICE_CHANCE = 0.1;
/** More looks than this without another event: a walk never ends. */
const LOOKS_MAX = 20_000;
const LOG_READER = 'broker/partition/read/log-reader';

const searchRests = new WeakMap<Clock, number>();

/** The sum of rests that searches for parked heads have begun on the node with this clock. */
export const searchRestMilliseconds = (clock: Clock): number => searchRests.get(clock) ?? 0;

/** Decides for all nodes of a run when their walks yield, and how long they rest. */
export class Interrupter {
  /** True: no walk yields any more, so that the run can settle. */
  isCalm = false;
  readonly #scene: Scene;
  readonly #random: Random;
  readonly #places: Places | undefined;
  readonly #yieldChance: number;
  /** Long rests of further kinds would mostly keep a run from doing anything. */
  readonly #longRestChances: Readonly<Partial<Record<WalkKind, number>>>;
  #looks = { event: 0, count: 0, isWhole: false };

  constructor(scene: Scene, random: Random, places: Places | undefined) {
    this.#scene = scene;
    this.#random = random;
    this.#places = places;
    this.#yieldChance = random.pick([0.1, 0.3, 0.6]);
    this.#longRestChances = { lists: random.pick([0.05, 0.2]), background: random.pick([0.01, 0.05, 0.2]) };
  }

  /** Takes over the walks of the node that has this clock. */
  attach(clock: Clock): void {
    interruptWalks(clock, (kind) => ({
      isOver: () => this.#isOver(),
      rest: (resume) => {
        const milliseconds = this.#restMilliseconds(kind);
        if (kind === 'lists' && searchesParkedHead())
          searchRests.set(clock, searchRestMilliseconds(clock) + milliseconds);
        clock.after(milliseconds, resume);
      },
    }));
  }

  #isOver(): boolean {
    const { faults, scheduler } = this.#scene.world;
    if (this.#looks.event !== scheduler.events)
      this.#looks = {
        event: scheduler.events,
        count: 0,
        isWhole: this.isCalm || this.#random.chance(WHOLE_SLICE_CHANCE),
      };
    if (++this.#looks.count === LOOKS_MAX) faults.push(`endless: ${new Error('a walk never ends').stack}`);
    // After a fault each walk yields, because an endless one would keep the run from ending.
    const yields = this.#looks.isWhole ? faults.length > 0 : this.#random.chance(this.#yieldChance);
    this.#places?.asked(yields);
    return yields;
  }

  #restMilliseconds(kind: WalkKind): number {
    const isLong = !this.isCalm && this.#random.chance(this.#longRestChances[kind] ?? 0);
    this.#scene.count(isLong ? 'longRests' : 'shortRests');
    return this.#random.between(0, isLong ? LONG_REST_MILLISECONDS : SHORT_REST_MILLISECONDS);
  }
}

function searchesParkedHead(): boolean {
  const frames = callStack();
  return frames.some(({ file }) => file === LOG_READER) && frames.some(({ name }) => /parked/i.test(name));
}
