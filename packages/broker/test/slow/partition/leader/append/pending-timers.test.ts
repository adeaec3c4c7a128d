import { describe, expect, test } from 'vitest';
import { type AppendAnswer, RUN_DUPLICATE, RUN_STORED } from '../../../../../src/contracts/cluster.ts';
import { RunCursor } from '../../../../../src/partition/read/run-cursor.ts';
import {
  cancel,
  commit,
  done,
  leading,
  propose,
  set,
  stored,
  type TimedRun,
  tick,
} from '../../../../partition/leader/append/timing.ts';
import { consumer, subscribed } from '../../../../partition/leader/dispatch/subscribed.ts';
import { receipt, replay, type Setup } from '../../../../partition/setup.ts';

const codeOf = (answer: AppendAnswer): string => receipt(answer).errors[0]?.code ?? 'stored';
const sized = (name: string, bytes: number) => ({ ...set(name, 500), message: new Uint8Array(bytes) });

/** Sends each run in an entry of its own. */
async function outcomes(
  setup: Setup,
  commits: boolean,
  runs: TimedRun[],
  producer = 0,
): Promise<AppendAnswer[]> {
  const answers = runs.map((run) => {
    const answer = propose(setup, [run], producer);
    if (commits) setup.shard.commit();
    return answer;
  });
  return done(setup, Promise.all(answers));
}

describe.each([
  ['applied', true],
  ['in flight', false],
])('with the earlier runs %s', (_, commits) => {
  test.each([
    ['timers of a group', {}, 256, 0, 'a'],
    ['bytes of a group', {}, 8, 16_381, 'a'],
    ['timers of a partition', { timersMax: 3 }, 3, 0, 'b'],
    ['bytes of a partition', { timerBytesMax: 30 }, 3, 7, 'b'],
  ])('the limit on the %s refuses a whole run', async (_, config, count, bytes, group) => {
    const setup = await leading(config);
    // Each name has 3 bytes.
    const full = Array.from({ length: count }, (_, at) => sized(String.fromCharCode(0x4e00 + at), bytes));
    const answers = await outcomes(setup, commits, [
      { changes: full },
      { group, values: [':over'], changes: [sized('x', 0)] },
      { values: [':replaced'], changes: full },
      { changes: [cancel('\u4e00')] },
      { group, values: [':fits'], changes: [sized('new', bytes)] },
    ]);
    expect(answers.map(codeOf)).toEqual(['stored', 'TOO_MANY_TIMERS', 'stored', 'stored', 'stored']);
    expect(await stored(setup)).toEqual(['a:replaced', `${group}:fits`]);
    expect(setup.partition.timerFigures()).toMatchObject({ pending: count, bytes: count * (3 + bytes) });
  });

  test('placeholders count for their producer, and not for the group', async () => {
    const setup = await leading();
    const two = { sequence: 2, values: ['', ''], timersOnly: true, changes: [set('t', 500)] };
    const runs = [{ sequence: 1, values: [':x'] }, two, two, { sequence: 4, expected: 2, values: [':y'] }];
    expect(await outcomes(setup, commits, runs, 9)).toMatchObject([
      { status: [RUN_STORED], firstOffset: [0], firstSequence: [1] },
      { status: [RUN_STORED], firstOffset: [0], firstSequence: [0] },
      { status: [RUN_DUPLICATE], firstOffset: [0], firstSequence: [0] },
      { status: [RUN_STORED], firstOffset: [1], firstSequence: [2] },
    ]);
  });
});

describe('a run with timers', () => {
  test.each([{ values: [':x'] }, {}])('sets nothing again when it is repeated (%j)', async (content) => {
    const setup = await leading();
    for (const status of [RUN_STORED, RUN_DUPLICATE, RUN_DUPLICATE]) {
      const answer = await commit(setup, [{ ...content, sequence: 1, changes: [set('t', 500)] }], 9);
      expect(answer.status).toEqual([status]);
      await tick(setup, 250);
    }
    expect(setup.partition.timerFigures()).toMatchObject({ pending: 0, fired: 1 });
  });

  test('changes no timer if it is refused, and leaves the other runs alone', async () => {
    const setup = await leading({ timersMax: 1 });
    const runs = [
      { group: 'a', expected: 5, changes: [set('t', 5)] },
      { group: 'b', changes: [set('t', 5), set('u', 5)] },
      { group: 'c', changes: [set('t', 5)] },
    ].map((run) => ({ ...run, sequence: 1, values: [':x'] }));
    const { errors } = await commit(setup, runs, 9);
    expect(errors.map(({ code }) => code)).toEqual(['SEQUENCE_CONFLICT', 'TOO_MANY_TIMERS']);
    await tick(setup, 5);
    expect(await stored(setup)).toEqual(['c:x', 'c!t']);
  });

  test('counts with its timers for the bytes that may wait', async () => {
    const setup = await leading({ unansweredBytesMax: 10_000 });
    const run = { changes: [sized('t', 10_000)] };
    expect(await outcomes(setup, false, [run, run])).toMatchObject([{ errors: [] }, { code: 'OVERLOADED' }]);
  });
});

describe('placeholders', () => {
  const changes = [set('t', 500)];
  const mixed = [
    { changes },
    { group: 'b', values: [':1'] },
    { group: 'c', changes },
    { group: 'd', values: [':2'] },
    { group: 'e', changes },
  ];

  test.each([
    ['memory', {}],
    ['segments', { tailBytesMax: 0 }],
  ])('are not read from %s', async (_, config) => {
    const setup = await subscribed({}, {}, config);
    const early = await consumer(setup, 'one');
    for (const runs of [[{ changes }], mixed, [{ values: [':3'] }], [{ changes }]]) await commit(setup, runs);
    setup.partition.state.release(setup.shard.committed);
    expect(await stored(setup)).toEqual(['b:1', 'd:2', 'a:3']);
    expect([await stored(setup, 'a'), await stored(setup, 'c')]).toEqual([['a:3'], []]);
    expect(setup.partition.group('c')).toMatchObject({ lastSequence: 0, lastOffset: -1 });
    expect(early.contents()).toEqual(['b:1', 'd:2', 'a:3']);
    early.ackAll();
    await tick(setup, 500);
    expect(early.open.map(({ offset, sequence }) => [offset, sequence])).toEqual([
      [3, 2],
      [4, 1],
      [5, 1],
    ]);
  });

  test('are left out of the description of an entry', async () => {
    const setup = await leading();
    for (const runs of [[{ changes }], mixed]) await commit(setup, runs);
    for (const state of [setup.partition.state, replay(setup.shard, 0)]) {
      const described = setup.shard.log.slice(1).map((entry) => state.describe(entry));
      expect(described).toMatchObject([null, { offset: 0, count: 2, groups: [1, 3] }]);
    }
  });

  test('are not runs for a cursor', async () => {
    const setup = await leading();
    for (const runs of [[{ changes }], mixed]) await commit(setup, runs);
    const [run, keys] = [new RunCursor(), [] as number[]];
    for (const entry of setup.shard.log.slice(1)) for (run.open(entry); run.next(); ) keys.push(run.key);
    expect(keys).toEqual([2, 4]);
  });

  test('have no traffic', async () => {
    const setup = await leading();
    const large = { group: 'b', values: ['x'.repeat(400_000)] };
    await commit(setup, [{ changes }, large, { group: 'c', changes }]);
    expect([...setup.partition.state.traffic.groups(setup.clock.wall).keys()]).toEqual([1]);
  });
});

test('bounds the long lists that are rewritten at once, but lets short ones and firing pass', async () => {
  const setup = await leading();
  const changes = Array.from({ length: 256 }, (_, at) => set(`${at}`, at === 0 ? 500 : 50_000));
  const groups = Array.from({ length: 140 }, (_, at) => `g${at}`);
  await commit(
    setup,
    groups.map((group) => ({ group, changes })),
  );
  await commit(setup, [{ group: 'short', changes: [set('t', 50_000)] }]);
  const runs = [...groups, 'short'].map((group) => ({ group, changes: [cancel('none')] }));
  const answer = propose(setup, runs);
  const entries = setup.shard.log.length;
  await tick(setup, 500, false);
  expect(setup.shard.log.length).toBe(entries + 1);
  const { errors, status } = receipt(await done(setup, answer));
  expect(new Set(errors.map(({ code }) => code))).toEqual(new Set(['OVERLOADED']));
  expect([status[120], status[140]]).toEqual([RUN_STORED, RUN_STORED]);
  expect(codeOf(await done(setup, propose(setup, runs.slice(120))))).toBe('stored');
});

test('counts the long lists of refused runs too', async () => {
  const setup = await leading();
  const runs = (count: number, prefix: string) =>
    Array.from({ length: 140 }, (_, group) => ({
      group: `g${group}`,
      changes: Array.from({ length: count }, (_, at) => set(`${prefix}${at}`, 50_000)),
    }));
  await commit(setup, runs(256, ''));
  const { errors } = receipt(await done(setup, propose(setup, runs(1, 'more'))));
  expect([errors[0]?.code, errors[139]?.code]).toEqual(['TOO_MANY_TIMERS', 'OVERLOADED']);
});

describe('the neighbours of long lists', () => {
  const list = (group: string, count: number): TimedRun => ({
    group,
    changes: Array.from({ length: count }, (_, at) => set(`${at}`, 50_000)),
  });
  const change = (group: string): TimedRun => ({ group, changes: [set('0', 60_000)] });

  test.each([10, 256])('change their %d timers while one group is refused for its load', async (count) => {
    const setup = await leading();
    const neighbours = Array.from({ length: 20 }, (_, at) => `n${at}`);
    await commit(setup, [list('busy', 256), ...neighbours.map((group) => list(group, count))]);
    const busy = propose(setup, Array(140).fill(change('busy')));
    const others = propose(setup, neighbours.map(change));
    expect(codeOf(await done(setup, busy))).toBe('OVERLOADED');
    expect(receipt(await done(setup, others)).errors).toEqual([]);
    expect((await commit(setup, Array(100).fill(change('busy')))).errors).toEqual([]);
  });

  test.each([10, 40, 150])('change their %d timers while many longer lists are refused', async (count) => {
    const setup = await leading();
    const heavy = Array.from({ length: 140 }, (_, at) => `g${at}`);
    await commit(setup, [...heavy.map((group) => list(group, 256)), list('neighbour', count)]);
    const ofHeavy = propose(setup, heavy.map(change));
    const ofNeighbour = propose(setup, [change('neighbour'), change('neighbour')]);
    expect(codeOf(await done(setup, ofHeavy))).toBe('OVERLOADED');
    expect(receipt(await done(setup, ofNeighbour)).errors).toEqual([]);
  });
});
