/** DrainTurns on a model of a disk with the default settings. Sizes are in MiB. */
import { expect, it } from 'vitest';
import { DrainTurns } from '../../../../src/partition/leader/steps/drain-turns.ts';

const [SPACE, SEGMENT, MESSAGE] = [288, 64, 1 / 4];

/** A step writes `ratio` times its message, and takes `seconds`. The worker starts at `from`. */
const worker = (id: number, { ratio = 1, seconds = 1, from = 0 } = {}) => ({ id, ratio, seconds, from });
type Backlog = [size: number, ...workers: ReturnType<typeof worker>[]];
const eight = (make: (at: number) => Backlog): Backlog[] => Array.from({ length: 8 }, (_, at) => make(at));

/** Returns a function that lets time pass with some space, and counts the backlogs left. */
function node(backlogs: Backlog[]): (space: number) => number {
  const disk = { now: 0, used: 0, space: 0 };
  const shared = {
    clock: { now: () => disk.now * 1_000 },
    definitions: { subscriptionById: () => ({ steps: true }) },
    diskHasRoom: () => disk.space - disk.used > SPACE,
    diskTakesBacklog: () => disk.used < disk.space,
    drainers: new Map(),
    term: { after: () => {}, onEnd: () => {} },
  };
  const partitions = backlogs.map(([size, ...workers], shardId) => {
    const all = workers.map((one) => ({ ...one, done: 0, endsAt: -1 }));
    const get = (id: number) => all.find((one) => one.id === id);
    const state = { nextOffset: size / MESSAGE, subscriptions: { all: () => all, get } };
    const isHandling = (id: number) => get(id).endsAt >= disk.now;
    return { all, size, turns: new DrainTurns({ ...shared, isHandling, shardId, state }, () => {}) };
  });
  const handled = ({ all }) => Math.min(...all.map(({ done }) => done)) * MESSAGE;
  const left = () => partitions.filter((one) => handled(one) < one.size).length;
  const growth = ({ all, size }) => {
    const written = all.reduce((sum, { done, ratio }) => sum + done * ratio * MESSAGE, 0);
    return handled({ all }) === size ? -size : written - SEGMENT * Math.floor(handled({ all }) / SEGMENT);
  };
  return (space) => {
    disk.space = space;
    for (let steppedAt = disk.now; disk.now < steppedAt + 1_000; disk.now++) {
      for (const { all, size, turns } of partitions) {
        for (const one of all) {
          if (one.endsAt === disk.now) {
            one.done++;
            steppedAt = disk.now;
            turns.stepped(one.id, one.ratio * MESSAGE * 2 ** 20);
            disk.used = partitions.reduce((sum, partition) => sum + growth(partition), 0);
          }
          const isFree = disk.now >= Math.max(one.from, one.endsAt) && one.done * MESSAGE < size;
          if (isFree && !turns.mustWait(one.id) && shared.diskTakesBacklog())
            one.endsAt = disk.now + one.seconds;
        }
        turns.tick();
      }
    }
    return left();
  };
}

it.each<[string, Backlog[]]>([
  ['very slow workers', eight(() => [60, worker(1, { seconds: 11 })])],
  ['subscriptions of many topics', eight((at) => [60, worker(at + 1)])],
  [
    'a fast and a slow subscription',
    [[1_000, worker(1, { ratio: 0.5 }), worker(2, { ratio: 0.4, seconds: 5 })]],
  ],
  ['a second worker that comes late', eight(() => [60, worker(1, { ratio: 2 }), worker(2, { from: 900 })])],
  ['emits that are larger than their messages', [100, 40, 40].map((size) => [size, worker(1, { ratio: 4 })])],
  ['very many partitions', Array(80).fill([6, worker(1)])],
])('a full disk drains with %s', (_name, backlogs) => {
  expect(node(backlogs)(SPACE)).toBe(0);
});

it('a backlog whose second worker stays away holds up no other', () => {
  const away = worker(2, { from: Number.POSITIVE_INFINITY });
  expect(
    node([
      [40, worker(1), away],
      [200, worker(3)],
    ])(SPACE),
  ).toBe(1);
});

it('a backlog that does not fit comes last, and goes on when it gets space', () => {
  const drain = node([60, 10].map((size) => [size, worker(1, { ratio: 10 })]));
  expect([drain(SPACE), drain(700)]).toEqual([1, 0]);
});

it.each([
  ['its handler hangs', false],
  ['its steps handle only new timers', true],
])('a backlog loses its turn after five minutes if %s', (_name, hasTimers) => {
  let seconds = 0;
  const shared = {
    clock: { now: () => seconds * 1_000 },
    definitions: { subscriptionById: () => ({ steps: true }) },
    diskHasRoom: () => false,
    drainers: new Map(),
    isHandling: () => !hasTimers,
    term: { after: () => {}, onEnd: () => {} },
  };
  const [first, second] = [1_000, 2_000].map((nextOffset, shardId) => {
    const progress = { id: 1, done: 0 };
    const state = { nextOffset, subscriptions: { all: () => [progress], get: () => progress } };
    const turns = new DrainTurns({ ...shared, shardId, state }, () => {});
    const step = (): void => {
      progress.done++;
      turns.stepped(1, 100_000);
    };
    step();
    step();
    return { state, step, turns };
  });
  for (; seconds < 600 && second.turns.mustWait(1); seconds += 5) {
    if (!hasTimers) continue;
    first.state.nextOffset++;
    first.step();
  }
  expect(seconds).toBe(300);
});
