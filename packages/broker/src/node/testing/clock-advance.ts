import { pause } from '../../runtime/deadline.ts';
import type { NodeActivity, OpenWork } from './node-activity.ts';
import type { TestClock } from './test-clock.ts';
import type { TestingCall } from './testing-calls.ts';

/** The upkeep comes at least this often in the time that passes, as on any node. */
const UPKEEP_MILLISECONDS = 10_000;
/** Later its pause grows to this part of the time that has passed. So a year needs 70 rounds. */
const UPKEEP_PART = 0.2;
/** The clock goes on without a send that its target has refused for this long, in real time. */
const REFUSED_MILLISECONDS_MAX = 1_000;

/** What an advance needs. */
export interface ClockAdvanceOptions {
  readonly clock: TestClock;
  readonly activity: NodeActivity;
  readonly call: TestingCall;
  /** What Drain would wait for. */
  readonly openWork: () => Promise<OpenWork | undefined>;
}

/**
 * One call of AdvanceClock. The clock jumps from each event to the next, and stands still while the
 * workers handle it. So a message has its timer's due time as its timestamp, however slow the
 * handlers are.
 */
export class ClockAdvance {
  readonly #options: ClockAdvanceOptions;
  readonly #start: number;
  /** Since when the targets have refused sends without a pause, monotonic. Null: they don't. */
  #refusedSince: number | null = null;

  constructor(options: ClockAdvanceOptions) {
    this.#options = options;
    this.#start = options.clock.wallTime();
  }

  /** If the call ends first, the clock runs on from where it has got to. */
  async run(milliseconds: number): Promise<void> {
    const { clock } = this.#options;
    try {
      await this.#stopAt(this.#start);
      await this.#passTo(this.#start + milliseconds);
    } finally {
      clock.resume();
    }
  }

  async #passTo(end: number): Promise<void> {
    const { activity, clock } = this.#options;
    let upkeepAt = this.#start;
    let active = { at: this.#start, messages: activity.messages };
    for (let now = clock.wallTime(); now < end; now = clock.wallTime()) {
      if (now >= upkeepAt) {
        await this.#keepUp();
        upkeepAt = now + Math.max(UPKEEP_MILLISECONDS, Math.floor((now - this.#start) * UPKEEP_PART));
      }
      if (activity.messages !== active.messages) active = { at: now, messages: activity.messages };
      const next = Math.min(end, upkeepAt, activity.nextDelivery(), activity.nextIdReview(active.at));
      await this.#stopAt(Math.max(next, now + 1));
    }
    // The first round stores how far the subscriptions are. The second removes what lies before.
    await this.#keepUp();
    await this.#keepUp();
  }

  async #stopAt(time: number): Promise<void> {
    const { activity, call, clock } = this.#options;
    clock.stopAt(time);
    await call.wait(Promise.all(activity.leaders.map((leader) => leader.followJump())));
    await this.#rest();
  }

  async #keepUp(): Promise<void> {
    const { activity, call, clock } = this.#options;
    this.#note('consumers from before the restart may still resume');
    while (activity.awaitsConsumers) await call.wait(pause(clock, 1));
    this.#note('the node removes old data');
    await call.wait(Promise.all(activity.leaders.map((leader) => leader.keepUp())));
    await this.#rest();
    await call.wait(Promise.all(activity.leaders.map((leader) => leader.expireGroups())));
    await this.#rest();
  }

  /** Waits as Drain does. But a refused send may need time to pass, as for a full topic. */
  async #rest(): Promise<void> {
    const { call, clock, openWork } = this.#options;
    await call.wait(new Promise<void>((resolve) => clock.soon(resolve)));
    for (let open = await call.wait(openWork()); open !== undefined; open = await call.wait(openWork())) {
      if (open.isRefused) {
        this.#refusedSince ??= clock.now();
        if (clock.now() - this.#refusedSince >= REFUSED_MILLISECONDS_MAX) return;
      }
      this.#note(open.text);
      await call.wait(pause(clock, 1));
    }
    this.#refusedSince = null;
  }

  #note(text: string): void {
    const { call, clock } = this.#options;
    call.waitsFor = `${text}; the clock has moved by ${clock.wallTime() - this.#start} ms`;
  }
}
