import { describe, expect, it } from 'vitest';
import type { StartPosition, SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { decodePosition, encodePosition } from '../../../../src/partition/state/subscription-command.ts';
import { definition } from '../../fake-definitions.ts';
import type { Setup } from '../../setup.ts';
import {
  consumer,
  pass,
  pin,
  produce,
  progress,
  remove,
  restart,
  subscribed,
  turn,
} from '../dispatch/subscribed.ts';

const ID = 1 as SubscriptionId;
const FIRST_TIME = 1_700_000_000_000;
const EARLIEST: StartPosition = { kind: 0, offset: 0, time: 0 };
const atOffset = (offset: number): StartPosition => ({ kind: 2, offset, time: 0 });
const atTime = (after: number): StartPosition => ({ kind: 3, offset: 0, time: FIRST_TIME + after });
const GAP = { type: 'fell-behind', group: '', routeEpoch: 0, firstSequence: 1, lastSequence: 3 };

/** Five messages, one a second. Retention has removed three of them. */
async function shortened(level = 11): Promise<Setup> {
  const setup = await subscribed({}, {}, {}, { notesHistory: () => level >= 11 });
  for (const words of ['a1', 'a2', 'b1', 'a3', 'b2']) {
    await produce(setup, words);
    await pass(setup, 1_000);
  }
  await remove(setup, 3);
  return setup;
}

async function reset(setup: Setup, generation: number, start = EARLIEST): Promise<void> {
  setup.definitions.set(definition(1, { generation }));
  await pin(setup, 1, generation, start);
}

async function ask<T>(setup: Setup, call: (deadline: number) => Promise<T>): Promise<T> {
  const answer = call(setup.clock.time + 1_000);
  await turn(setup);
  return answer;
}

const preview = (setup: Setup, start: StartPosition) =>
  ask(setup, (deadline) => setup.partition.administration.preview(ID, start, deadline));
const lag = (setup: Setup) => ask(setup, (deadline) => setup.partition.administration.lag(ID, 0, deadline));

describe('a start that asks for removed messages', () => {
  it.each([
    [EARLIEST, 3, 3],
    [{ kind: 1, offset: 0, time: 0 }, 5, 0],
    [atOffset(1), 3, 2],
    [atOffset(3), 3, 0],
    [atOffset(9), 5, 0],
    [atTime(-500), 3, 3],
    [atTime(1_500), 3, 1],
    [atTime(2_500), 3, 0],
    [atTime(3_500), 4, 0],
    [atTime(9_000), 5, 0],
  ])('%j begins at %i and misses %i, which are not lost', async (start, floor, removed) => {
    const setup = await shortened();
    expect(await preview(setup, start)).toMatchObject({ toOffset: floor, removedMessages: removed });
    await reset(setup, 2, start);
    await restart(setup);
    expect(await lag(setup)).toMatchObject({ floor, removedBeforeStart: removed, lost: 0 });
  });

  it('counts all removed messages if their times are no longer on disk', async () => {
    const setup = await shortened();
    setup.source.offsetAtTime = () => Promise.resolve(3);
    expect(await preview(setup, atTime(1_500))).toMatchObject({ toOffset: 3, removedMessages: 3 });
  });

  it('tells only the first consumer, and nobody after a settlement', async () => {
    const setup = await shortened();
    await reset(setup, 2);
    const [first, second] = [await consumer(setup, 'first'), await consumer(setup, 'second')];
    expect([first.events, second.events]).toEqual([[GAP], []]);
    first.ackAll();
    await turn(setup);
    await progress(setup);
    await restart(setup);
    expect((await consumer(setup, 'third')).events).toEqual([]);
  });

  it('tells a consumer that stays attached during the reset', async () => {
    const setup = await shortened();
    await reset(setup, 2, atOffset(5));
    const one = await consumer(setup, 'one');
    await reset(setup, 3);
    expect(one.events).toEqual([GAP]);
  });

  it('is only previewed while nodes of level 10 read the log', async () => {
    const setup = await shortened(10);
    expect(await preview(setup, EARLIEST)).toMatchObject({ removedMessages: 3 });
    await reset(setup, 2);
    expect(setup.partition.state.subscriptions.versionMin).toBe(0);
  });

  it.each([true, false])('keeps clearsState %s in its command', (clearsState) => {
    const numbers = { time: 1, subscription: 2, generation: 3, operation: 4, floor: 9, done: 9, removed: 7 };
    const position = { type: 'pin', ...numbers, historyEnd: 12, clearsState } as const;
    expect(decodePosition(encodePosition(position))).toEqual(position);
  });
});
