import { type ConsumedMessage, OrderedProducer } from '@seriatim/client';
import { describe, expect, it } from 'vitest';
import type { FairnessWorld } from '../../../src/consumers/fairness-load.ts';
import { inVirtualTime, LAYOUTS } from '../../../src/consumers/fairness-simulation.ts';

/** Sends and consumes step by step, and notes when each handler begins. */
class Script {
  readonly calls: { group: string; sequence: number; attempt: number; at: number }[] = [];
  readonly #world: FairnessWorld;
  readonly #producer: OrderedProducer;

  constructor(world: FairnessWorld) {
    this.#world = world;
    this.#producer = new OrderedProducer({ cluster: world.connect() });
  }

  /** Stores so many messages of each group. */
  async send(groups: readonly string[], messages = 1, bytes = 10): Promise<void> {
    const value = Buffer.alloc(bytes);
    const batch = groups.flatMap((group) => Array.from({ length: messages }, () => ({ group, value })));
    await this.#producer.send(this.#world.topic, batch);
  }

  /** `work` says how many milliseconds the handler takes. 0 handlers: a loop. */
  consume(handlers: number, work: (message: ConsumedMessage) => number): void {
    const { connect, topic, subscription, now, sleep } = this.#world;
    const consumer = connect().consumer({ topic, subscription });
    // Without listeners, it writes lines.
    consumer.events.on('connected', () => {});
    consumer.events.on('failed', () => {});
    const handle = async (message: ConsumedMessage): Promise<void> => {
      const { group, sequence, attempt } = message;
      this.calls.push({ group, sequence, attempt, at: now() });
      await sleep(work(message));
    };
    const loop = async (): Promise<void> => {
      for await (const message of consumer) {
        await handle(message);
        message.ack();
      }
    };
    void (handlers === 0 ? loop() : consumer.run(handle, { concurrency: handlers }));
  }

  /** When a handler began this message; Infinity: never. */
  begunAt(group: string, sequence = 1, attempt = 1): number {
    const call = this.calls.find(
      (one) => one.group === group && one.sequence === sequence && one.attempt === attempt,
    );
    return call?.at ?? Number.POSITIVE_INFINITY;
  }
}

const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`);

describe.each(LAYOUTS)('on %s', (layout) => {
  const run = (test: (script: Script, world: FairnessWorld) => Promise<void>): Promise<void> =>
    inVirtualTime((world) => test(new Script(world), world), layout);

  it.each([
    ['is in its first handler', 0, 1_000, 600],
    ['was fast before', 200, 1_000, 600],
    ['has just begun to hang', 200, 0, 1_200],
  ])('quiet groups do not wait in a consumer that hangs and %s', (_name, fast, pause, waitMax) =>
    run(async (script, { now, sleep }) => {
      await script.send(['long'], fast + 10);
      const work = ({ group, sequence }: ConsumedMessage): number =>
        group !== 'long' ? 150 : sequence > fast ? 20_000 : 1;
      script.consume(1, work);
      while (script.begunAt('long', fast + 1) > now()) await sleep(10);
      script.consume(2, work);
      await sleep(pause + 100);
      for (let round = 0; round < 3; round++) {
        const groups = names(`quiet-${round}-`, 6);
        await script.send(groups);
        const sentAt = now();
        await sleep(1_500);
        expect(Math.max(...groups.map((group) => script.begunAt(group))) - sentAt).toBeLessThan(waitMax);
      }
    }),
  );

  it('groups do not wait in a consumer with slow handlers while other consumers are free', () =>
    run(async (script, { now, sleep }) => {
      const groups = names('account', 60);
      const sentAt: number[] = [];
      const freeAt = new Map<string, number>();
      let longestWait = 0;
      for (const milliseconds of [3_000, 20, 20, 20]) {
        script.consume(4, ({ group, sequence }) => {
          const round = (sequence - 1) * 6 + Math.floor(groups.indexOf(group) / 10);
          const since = Math.max(sentAt[round] as number, freeAt.get(group) ?? 0);
          longestWait = Math.max(longestWait, now() - since);
          freeAt.set(group, now() + milliseconds);
          return milliseconds;
        });
      }
      await sleep(500);
      // Each group comes many times, also after the slow consumer has given it back.
      for (let round = 0; round < 120; round++) {
        const first = (round % 6) * 10;
        sentAt.push(now());
        await script.send(groups.slice(first, first + 10));
        await sleep(100);
      }
      // The slow consumer may work on all 20 messages of a group, one after the other.
      const end = now() + 20 * 3_000;
      while (script.calls.length < 1_200 && now() < end) await sleep(1_000);
      await sleep(3_000);
      expect(script.calls).toHaveLength(1_200);
      expect(longestWait).toBeLessThan(1_000);
    }));

  it('a pause of all handlers makes the consumer give back none of their groups', () =>
    run(async (script, { now, sleep }) => {
      const groups = names('bulk', 2);
      await script.send(groups, 500);
      const continueAt = now() + 3_000;
      const signals: AbortSignal[] = [];
      script.consume(2, ({ sequence, signal }) => {
        if (sequence !== 200) return 0;
        signals.push(signal);
        return continueAt - now();
      });
      await sleep(4_000);
      expect(script.calls).toHaveLength(1_000);
      expect(signals.map(({ aborted }) => aborted)).toEqual([false, false]);
    }));

  /** 60 busy groups have twice as much as the leaders read ahead. A round of turns takes 3 s. */
  async function startBusy(script: Script, handlers = 4): Promise<void> {
    for (const group of names('busy', 60)) await script.send([group], 200, 1_000);
    script.consume(handlers, ({ group, attempt }) => {
      if (group === 'fails' && attempt === 1) throw new Error('once');
      return 100;
    });
  }

  it('a group that goes on after its first turn gets the next one in the next round', () =>
    run(async (script, { now, sleep }) => {
      await startBusy(script);
      await sleep(2_000);
      await script.send(['chat'], 2);
      while (script.begunAt('chat') > now()) await sleep(5);
      await sleep(150);
      await script.send(['chat']);
      await sleep(7_000);
      expect(script.begunAt('chat', 3)).toBeLessThan(now());
    }));

  it.each([
    ['run', 4, 10_000],
    ['a loop', 0, 40_000],
  ])('groups that do not fit in the read-ahead get turns from %s', (_name, handlers, milliseconds) =>
    run(async (script, { now, sleep }) => {
      await startBusy(script, handlers);
      await sleep(2_000);
      await script.send(['five'], 5);
      if (handlers > 0) await script.send(['fails']);
      await sleep(milliseconds);
      expect(names('busy', 60).filter((group) => script.begunAt(group) > now())).toEqual([]);
      expect(script.begunAt('five')).toBeLessThan(now());
      if (handlers > 0) expect(script.begunAt('fails', 1, 2)).toBeLessThan(now());
    }),
  );
});
