import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { store } from '../../../partition/leader/append/appending.ts';
import type { FakeConsumer } from '../../../partition/leader/dispatch/fake-consumer.ts';
import {
  consumer,
  nextLeader,
  pass,
  progress,
  remove,
  subscribed,
  turn,
} from '../../../partition/leader/dispatch/subscribed.ts';
import type { Setup } from '../../../partition/setup.ts';

const RUNS = Number(process.env['MODEL_RUNS'] ?? 300);
/** Small, so that groups fall behind. */
const LIMITS = { groupInFlightMax: 3, groupReadAheadMax: 3, floorDistanceMax: 10, readAheadBytesMax: 60 };

type Step = readonly [operation: number, a: number, b: number];

/** Seed -1760208591: a message without a group was counted as lost, and then as settled. */
const COUNTED_TWICE = JSON.parse(
  '[[7,0,1],[0,0,0],[7,0,0],[0,0,13],[3,0,14],[0,0,0],[0,10,0],[7,0,0],[0,0,0],[0,0,0],[0,0,0],[0,0,0],[6,0,0],[0,0,0],[4,0,0]]',
) as [number, number, number][];

/** Knows for each message whether somebody got it, and whether its settlement is durable. */
class World {
  readonly setup: Setup;
  readonly #groups: readonly string[];
  readonly #delivered = new Set<number>();
  readonly #settled = new Set<number>();
  /** Also those whose answer did not come. */
  readonly #maybeSettled = new Set<number>();
  #consumer: FakeConsumer | null = null;
  #sent: { readonly row: number; readonly offset: number }[] = [];
  #names = 0;
  readonly #noted = new WeakSet<object>();
  /** The low watermark at the last look. */
  #removedTo = 0;

  constructor(setup: Setup, groups: readonly string[]) {
    this.setup = setup;
    this.#groups = groups;
  }

  async step([operation, a, b]: Step): Promise<void> {
    const { setup } = this;
    const { nextOffset, lowWatermark } = setup.partition.state;
    switch (operation) {
      case 0:
      case 1:
      case 2: {
        const group = this.#groups[a % this.#groups.length] ?? '';
        const values = Array.from({ length: 1 + (b % 4) }, () => ':x');
        await store(setup, [{ group, values }], { id: 0, epoch: 0 });
        return turn(setup);
      }
      case 3:
        return remove(setup, Math.min(nextOffset, lowWatermark + (b % 12)));
      case 4:
      case 5:
        return this.#settle(a);
      case 6:
        this.#consumer?.grant(1 + (b % 5));
        return turn(setup);
      case 7:
        return this.#consumer === null ? this.#attach(b % 8) : this.#detach(b % 2 === 0 ? 'clean' : 'broken');
      case 8:
        if (b % 3 === 0) await this.#changeLeader();
        return;
      default:
        return pass(setup, b % 5 === 0 ? 2_100 : 10);
    }
  }

  /** Settles everything that is left, and checks the totals. */
  async finish(): Promise<void> {
    const { setup } = this;
    for (let round = 0; round < 40; round++) {
      if (this.#consumer === null) await this.#attach(0);
      this.#consumer?.grant(100);
      await pass(setup, 2_100);
      await this.#settle(0, true);
    }
    const { lost, unsettled } = await this.#totals();
    const { nextOffset } = setup.partition.state;
    expect(unsettled).toBe(0);
    expect(lost).toBeGreaterThanOrEqual(nextOffset - this.#delivered.size);
    expect(lost).toBeLessThanOrEqual(nextOffset - this.#settled.size);
    await this.#changeLeader();
    expect(await this.#totals()).toEqual({ lost, unsettled });
  }

  /**
   * Checks the totals at any time. A group that is behind counts its lost messages later, so `lost`
   * may still be too low, but never too high.
   */
  async check(): Promise<void> {
    const { lowWatermark, nextOffset } = this.setup.partition.state;
    this.#note();
    const { lost, unsettled } = await this.#totals();
    const offsets = Array.from({ length: nextOffset }, (_, offset) => offset);
    const removed = offsets.filter((offset) => offset < lowWatermark && !this.#settled.has(offset));
    const open = offsets.filter((offset) => offset >= lowWatermark && !this.#maybeSettled.has(offset));
    expect(lost).toBeLessThanOrEqual(removed.length);
    expect(unsettled).toBeGreaterThanOrEqual(open.length);
  }

  async #totals(): Promise<{ lost: number; unsettled: number }> {
    const { partition, clock } = this.setup;
    const answer = partition.administration.lag(1 as SubscriptionId, 0, clock.time + 1_000);
    await turn(this.setup);
    const { lost, unsettled } = await answer;
    return { lost, unsettled };
  }

  async #attach(credit: number): Promise<void> {
    this.#sent = [];
    this.#consumer = await consumer(this.setup, `consumer-${this.#names++}`, credit);
    this.#note();
  }

  async #detach(how: 'clean' | 'broken'): Promise<void> {
    this.#note();
    void this.#consumer?.attachment?.detach(how);
    this.#consumer = null;
    await progress(this.setup);
  }

  async #changeLeader(): Promise<void> {
    this.#note();
    this.#consumer = null;
    await nextLeader(this.setup);
  }

  async #settle(choice: number, all = false): Promise<void> {
    const { open = [] } = this.#consumer ?? {};
    const chosen = open[choice % Math.max(1, open.length)];
    for (const message of [...open]) {
      const isBefore = message.counter === chosen?.counter && message.sequence <= chosen.sequence;
      if (!all && !isBefore) continue;
      const row = this.#consumer?.ack(message) ?? 0;
      this.#sent.push({ row, offset: message.offset });
      this.#maybeSettled.add(message.offset);
    }
    if (all || choice % 3 > 0) await progress(this.setup);
    this.#note();
  }

  /** Notes what the consumer got, and which of its settlements are durable. */
  #note(): void {
    const current = this.#consumer;
    for (const message of current?.all ?? []) {
      if (this.#noted.has(message)) continue;
      this.#noted.add(message);
      this.#delivered.add(message.offset);
      expect(message.offset, 'a removed message was delivered').toBeGreaterThanOrEqual(this.#removedTo);
    }
    this.#removedTo = this.setup.partition.lowWatermark;
    for (const { row, offset } of this.#sent) {
      if (row <= (current?.answered ?? 0) && current?.refused.has(row) === false) this.#settled.add(offset);
    }
  }
}

describe('the totals of a subscription under random retention', () => {
  const one = fc.tuple(fc.nat(9), fc.nat(60), fc.nat(60));
  const steps = fc.array(one, { minLength: 10, maxLength: 80 });

  it.each([[['a', 'b', 'c']], [['']], [['', 'a', 'b']]])(
    'count each lost message once, in groups %j',
    async (groups) => {
      await fc.assert(
        fc.asyncProperty(steps, async (some) => {
          const setup = await subscribed({}, LIMITS, { tailBytesMax: 30, entryBytesMax: 30 });
          const world = new World(setup, groups);
          for (const step of some) {
            await world.step(step);
            await world.check();
          }
          await world.finish();
          setup.partition.close();
        }),
        { numRuns: RUNS, examples: [[COUNTED_TWICE]] },
      );
    },
  );
});
