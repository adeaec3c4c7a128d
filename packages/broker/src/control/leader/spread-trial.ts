/** Looks that pass while leaders move, and looks that then measure the spread topics. */
export const MOVING_LOOKS = 2;
const MEASURING_LOOKS = 3;
/** Spreading did harm if the load fell below this part, while the node still had much to do. */
const LOAD_PART_MIN = 0.75;
const BUSY_PART_MIN = 0.5;
/** Gathered topics must carry this many times their spread load to justify a busy node. */
const GAIN_MIN = 1.2;
/** Looks in a row without that gain that end the verdict. */
const GAINLESS_LOOKS = 30;

/**
 * Finds out whether a busy node gained from spreading its topics. Callers that each wait for an
 * answer can lose: their requests and commands get smaller, and each one costs more. Time alone
 * ends no verdict, so a steady load has one trial.
 */
export class SpreadTrial {
  /** `harmful`: the topics carry more while they are gathered. `over`: no verdict holds. */
  #phase: 'measuring' | 'harmful' | 'over' = 'measuring';
  readonly #gatheredLoad: number;
  #looks = 0;
  #gainlessLooks = 0;
  /** Means over the measuring looks. */
  #spreadLoad = 0;
  #busyPart = 0;

  /** `gatheredLoad` is the load per second of the topics just before they were spread. */
  constructor(gatheredLoad: number) {
    this.#gatheredLoad = gatheredLoad;
  }

  /** True while the topics shall be gathered, even if that keeps the node busy. */
  get isHarmful(): boolean {
    return this.#phase === 'harmful';
  }

  /** Takes the present load of the same topics, and the part of the time that the node worked. */
  look(load: number, busyPart: number): void {
    this.#looks++;
    if (this.#phase === 'measuring') this.#measure(load, busyPart);
    else if (this.#phase === 'harmful') this.#checkGain(load);
  }

  #measure(load: number, busyPart: number): void {
    if (this.#looks <= MOVING_LOOKS) return;
    this.#spreadLoad += load / MEASURING_LOOKS;
    this.#busyPart += busyPart / MEASURING_LOOKS;
    if (this.#looks < MOVING_LOOKS + MEASURING_LOOKS) return;
    const hasFallen = this.#spreadLoad < LOAD_PART_MIN * this.#gatheredLoad;
    this.#phase = hasFallen && this.#busyPart > BUSY_PART_MIN ? 'harmful' : 'over';
  }

  /** The verdict was wrong if the load fell by chance, and so does not return. */
  #checkGain(load: number): void {
    this.#gainlessLooks = load > GAIN_MIN * this.#spreadLoad ? 0 : this.#gainlessLooks + 1;
    if (this.#gainlessLooks >= GAINLESS_LOOKS) this.#phase = 'over';
  }
}
