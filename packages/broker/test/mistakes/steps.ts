/** Four ways to separate an acknowledgement from its effects. Random faults seldom meet them. */
import { crc32 } from '@seriatim/bytes';
import { SETTLEMENT_KIND_ACK } from '@seriatim/protocol';
import { expect } from 'vitest';
import type { Mistake } from '../../../testkit/test/mutants/mistakes.ts';
import type { SubscriptionId } from '../../src/contracts/subscription.ts';
import type { FakeConsumer } from '../partition/leader/dispatch/fake-consumer.ts';
import type { Setup } from '../partition/setup.ts';

type Library = typeof import('./library.ts');

const ID = 1 as SubscriptionId;

export const stepMistakes: readonly Mistake<Library>[] = [
  {
    title: 'a row with effects is written with them, even if the floor covers it',
    check: async (library) => {
      const { setup, holder } = await holding(library, 'a1 b1');
      step(holder, 'a:1', '', 'after a1');
      step(holder, 'b:1', '', 'after b1');
      setup.clock.advance(10);
      setup.clock.turn();
      // Each row has its own command. The second one has the floor, and gets lost.
      setup.shard.lose(setup.shard.committed + 1);
      expect(await afterFailover(library, setup)).toEqual({ state: 'after a1', delivered: ['b:1'] });
    },
    mutants: [
      {
        file: 'partition/leader/dispatch/uncommitted-progress.ts',
        find: ' || this.effects.hasUnproposed(key)',
        replace: '',
      },
      {
        file: 'partition/leader/dispatch/uncommitted-progress.ts',
        find: 'totals, this.rows, keys)',
        replace:
          'totals, this.rows, keys.filter((key) => !this.rows.saysNothing(this.rows.find(key), this.#options.window.floor)))',
      },
    ],
  },
  {
    title: 'a step does not settle an earlier message whose step is missing',
    check: async (library) => {
      const { setup, holder } = await holding(library, 'a1 a2');
      // The missing step has only emitted, so the checksum is right.
      step(holder, 'a:2', '', 'after a2');
      await library.progress(setup);
      expect(await afterFailover(library, setup)).toEqual({ state: '', delivered: ['a:1', 'a:2'] });
    },
    mutants: [
      {
        file: 'partition/leader/dispatch/settlements.ts',
        find: 'beginsAtHead && knowsState',
        replace: 'knowsState',
      },
    ],
  },
  {
    title: "an operator's action does not settle a step whose effects are not proposed",
    check: async (library) => {
      const { setup, holder } = await holding(library, 'a1 a2');
      const { clock, partition, shard } = setup;
      const propose = shard.propose.bind(shard);
      // Raft has room for the small command of the action, but not for the state.
      shard.propose = (data, settle) => {
        shard.refuseWith = data.length > 1_000 ? 'tooMuchUncommitted' : null;
        return propose(data, settle);
      };
      step(holder, 'a:1', '', 'after a1'.padEnd(1_000));
      for (const type of ['pause', 'resume'] as const) {
        partition.administration.act(ID, 'a', { type, who: '', why: '' }, clock.time + 1_000).catch(() => {});
        await library.turn(setup);
      }
      expect(await afterFailover(library, setup)).toEqual({ state: '', delivered: ['a:1', 'a:2'] });
    },
    mutants: [
      {
        file: 'partition/leader/operator/group-operator.ts',
        find: 'progress.effects.hasUnproposed(key)',
        replace: 'false',
      },
    ],
  },
  {
    title: 'a step does not build on a run whose repeated acknowledgement had no effect',
    check: async (library) => {
      const { setup, holder } = await holding(library, 'a1 a2');
      step(holder, 'a:1', '', 'first run');
      step(holder, 'a:1', '', 'second run');
      step(holder, 'a:2', 'second run', 'after a2');
      await library.progress(setup);
      expect(await afterFailover(library, setup)).toEqual({ state: 'first run', delivered: ['a:2'] });
    },
    mutants: [{ file: 'partition/leader/dispatch/settlements.ts', find: 'knowsState && ', replace: '' }],
  },
];

async function holding(library: Library, messages: string): Promise<{ setup: Setup; holder: FakeConsumer }> {
  const setup = await library.subscribed({ steps: true }, { progressRowsMax: 1 });
  await library.produce(setup, messages);
  const holder = await library.consumer(setup, 'holder');
  await library.progress(setup);
  return { setup, holder };
}

let rows = 0;

/** Acknowledges one message with a step that changes the state from `before` to `after`. */
function step(holder: FakeConsumer, content: string, before: string, after: string): void {
  const message = holder.all.find((one) => one.content === content);
  if (message === undefined) throw new Error(`${content} was not delivered`);
  const [checksum, stored] = [crc32(Buffer.from(before)), Buffer.from(after)];
  holder.attachment?.settle({
    rows: 1,
    numbers: [++rows],
    kinds: [SETTLEMENT_KIND_ACK],
    tokenEpochs: [message.epoch],
    tokenCounters: [message.counter],
    sequences: [message.sequence],
    milliseconds: [0],
    reasons: [],
    steps: [{ firstSequence: message.sequence, checksum, stored, sends: [], timers: [], problem: '' }],
  });
}

/** The state of the group `a` under the next leader, and the messages that this leader delivers. */
async function afterFailover(
  library: Library,
  setup: Setup,
): Promise<{ state: string; delivered: string[] }> {
  await library.nextLeader(setup);
  await library.pass(setup, 60_000);
  const next = await library.consumer(setup, 'next');
  const read = setup.partition.administration.storedState(ID, 'a', setup.clock.time + 1_000);
  await library.turn(setup);
  return { state: `${Buffer.from((await read).stored)}`, delivered: next.contents() };
}
