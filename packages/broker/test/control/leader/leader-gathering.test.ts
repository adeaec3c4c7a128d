import type { NodeId, ShardId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import type { TopicId } from '../../../src/contracts/cluster.ts';
import { type AppliedLoad, loadOf } from '../../../src/contracts/traffic.ts';
import { LeaderGathering } from '../../../src/control/leader/leader-gathering.ts';

/** Node 1 watches topics 0, 1, … with these numbers of partitions. */
function watching(...sizes: number[]) {
  const topics = sizes.map((length, id) => ({
    id: id as TopicId,
    subscriptions: 0,
    partitions: Array.from({ length }, (_, partition) => ({
      partition,
      shard: (100 * id + partition) as ShardId,
      replicas: [1, 2, 3].map((node) => ({ node: node as NodeId, replica: node as never })),
    })),
  }));
  const applied = new Map<number, AppliedLoad>();
  const appliedLoad = (shard: number) => applied.get(shard) ?? { load: 0, messages: 0, entries: 0 };
  let now = 0;
  let busy = 0;
  const gathering = new LeaderGathering({
    node: 1 as NodeId,
    appliedLoad,
    busyMilliseconds: () => busy,
  });
  Array.from(gathering.lookInSteps(now, topics));
  /** Lets time pass with these messages per second, and returns the places of the topics. */
  const pass = (
    seconds: number,
    rates: number[],
    { busyPart = 0.3, bytes = 200, look = 1_000, batch = 16 } = {},
  ) => {
    for (let second = 0; second < seconds; second++) {
      for (const [id, rate] of rates.entries()) {
        const { load, messages, entries } = appliedLoad(100 * id);
        applied.set(100 * id, {
          load: load + loadOf(rate * bytes, rate),
          messages: messages + rate,
          entries: entries + rate / batch,
        });
      }
      busy += look * busyPart;
      now += look;
      Array.from(gathering.lookInSteps(now, topics));
    }
    return topics.map(({ id }) => gathering.placeOf(id));
  };
  const heavy = (bytes = 1e9) => topics.map(({ id }) => gathering.needsAllNodes(id, () => bytes));
  return { pass, topics, heavy };
}

test('gathers a topic after three seconds of light load, and moves no leader meanwhile', () => {
  const { pass } = watching(8, 8, 8);
  expect(pass(2, [500, 5, 200_000])).toEqual(['stay', 'spread', 'spread']);
  expect(pass(1, [500, 5, 200_000])).toEqual(['here', 'spread', 'spread']);
});

test('many callers that wait for their receipts are gathered, and stay so at twice the rate', () => {
  const { pass } = watching(8);
  expect(pass(3, [30_000], { busyPart: 0.7 })).toEqual(['here']);
  expect(pass(60, [60_000], { busyPart: 0.7 })).toEqual(['here']);
});

test('a topic with three replicas and no subscription joins with 50,000 small messages a second', () => {
  expect(watching(8).pass(3, [50_000], { busyPart: 0.7 })).toEqual(['here']);
});

test.each([
  [3, 0, 1_800],
  [3, 2, 900],
  [5, 0, 900],
  [3, 10, 300],
  [1, 0, 1_800],
])('%i replicas and %i subscriptions stay gathered up to %i messages of 16 KiB', (replicas, count, rate) => {
  const { pass, topics } = watching(8);
  const nodes = Array.from({ length: replicas }, (_, at) => at + 1);
  for (const topic of topics) {
    topic.subscriptions = count;
    for (const partition of topic.partitions)
      partition.replicas = nodes.map((node) => ({ node: node as NodeId, replica: node as never }));
  }
  const large = { bytes: 16_384 };
  expect(pass(3, [0.6 * rate], large)).toEqual(['spread']);
  expect(pass(3, [0.5 * rate], large)).toEqual(['here']);
  expect(pass(10, [rate], large)).toEqual(['here']);
  expect(pass(2, [1.1 * rate], large)).toEqual(['spread']);
});

test('short bursts gather nothing', () => {
  const { pass } = watching(8);
  for (let burst = 0; burst < 5; burst++) {
    pass(2, [500]);
    expect(pass(1, [0])).toEqual(['spread']);
  }
});

test('few large messages are a heavy load', () => {
  expect(watching(8).pass(5, [50], { bytes: 1_000_000 })).toEqual(['spread']);
});

test('spreads the heaviest topic after two seconds of too much load', () => {
  const { pass } = watching(8, 8);
  pass(3, [500, 500]);
  expect(pass(1, [500, 200_000])).toEqual(['here', 'here']);
  expect(pass(1, [500, 200_000])).toEqual(['here', 'spread']);
});

/** Seconds of light load after which a topic is gathered, and its leaders have settled. */
const SETTLED = 7;

test('a node that is busy only while the leaders arrive keeps them', () => {
  const { pass } = watching(8);
  pass(3, [500]);
  expect(pass(4, [500], { busyPart: 0.99 })).toEqual(['here']);
  expect(pass(60, [500], { busyPart: 0.6 })).toEqual(['here']);
});

test.each([1_000, 1_010])('a node that stays busy spreads new leaders, with a look every %i ms', (look) => {
  const { pass } = watching(8);
  pass(3, [500]);
  expect(pass(9, [500], { busyPart: 0.99, look })).toEqual(['here']);
  expect(pass(1, [500], { busyPart: 0.99, look })).toEqual(['spread']);
});

test('a busy node spreads all topics, and gathers none', () => {
  const { pass } = watching(8, 8, 8);
  pass(SETTLED, [500, 500, 0]);
  expect(pass(10, [500, 500, 500], { busyPart: 0.99 })).toEqual(['spread', 'spread', 'spread']);
});

/** A topic with 7,000 messages a second, which was just spread because its node was busy. */
function spreadByBusyNode(sizes = [8]) {
  const watched = watching(...sizes);
  watched.pass(SETTLED, [7_000]);
  expect(watched.pass(10, [7_000], { busyPart: 0.99 })[0]).toBe('spread');
  return watched;
}

test('a topic that carries much less while it is spread returns to its busy node for good', () => {
  const { pass } = spreadByBusyNode();
  expect(pass(4, [2_500], { busyPart: 0.7 })).toEqual(['spread']);
  expect(pass(1, [2_500], { busyPart: 0.7 })).toEqual(['here']);
  for (let second = 0; second < 3_600; second++)
    expect(pass(1, [7_000], { busyPart: 0.99 })).toEqual(['here']);
});

test.each([
  ['its load stays', 7_000, 0.99],
  ['its load falls, and the node has little to do', 2_500, 0.4],
])('a topic of a busy node stays spread if %s', (_, rate, busyPart) => {
  const { pass } = spreadByBusyNode();
  for (let second = 0; second < 50; second++) expect(pass(1, [rate], { busyPart })).toEqual(['spread']);
});

test('a topic whose load fell by chance is spread again, and stays so', () => {
  const { pass } = spreadByBusyNode();
  expect(pass(5, [2_500], { busyPart: 0.99 })).toEqual(['here']);
  expect(pass(39, [2_500], { busyPart: 0.99 })).toEqual(['spread']);
  expect(pass(100, [2_500], { busyPart: 0.7 })).toEqual(['spread']);
});

test('a busy node that took its topic back gathers no other topic', () => {
  const { pass } = spreadByBusyNode([8, 8]);
  pass(5, [2_500], { busyPart: 0.7 });
  expect(pass(10, [7_000, 500], { busyPart: 0.99 })).toEqual(['here', 'spread']);
});

test('too much load spreads a topic that has returned to its busy node', () => {
  const { pass } = spreadByBusyNode();
  expect(pass(5, [2_500], { busyPart: 0.7 })).toEqual(['here']);
  expect(pass(2, [200_000], { busyPart: 0.99 })).toEqual(['spread']);
});

/** The fewest messages per second, in steps of 1,000, at which a gathered topic is spread. */
const OVERLOAD = (() => {
  const { pass } = watching(8);
  pass(3, [500]);
  let rate = 1_000;
  while (pass(2, [rate])[0] === 'here') rate += 1_000;
  return rate;
})();
/** What callers just above the limit can be left with while their topic is spread. */
const SLOWED = 0.4 * OVERLOAD;

test('a load near the limit stays spread, and each overload doubles the wait after its end', () => {
  const { pass } = watching(8);
  pass(3, [500]);
  for (const seconds of [2, 4, 8]) {
    pass(2, [OVERLOAD]);
    expect(pass(3_600, [SLOWED], { busyPart: 0.2 })).toEqual(['spread']);
    expect(pass(seconds - 1, [500])).toEqual(['spread']);
    expect(pass(3, [500])).toEqual(['here']);
  }
});

test('a topic returns four seconds after its load has clearly fallen', () => {
  const { pass } = watching(8);
  pass(3, [500]);
  expect(pass(10, [OVERLOAD])).toEqual(['spread']);
  expect(pass(3, [4_000], { busyPart: 0.6 })).toEqual(['stay']);
  expect(pass(1, [4_000], { busyPart: 0.6 })).toEqual(['here']);
});

test.each([
  [0.9, 0.55, 'here'],
  [0.35, 0.3, 'here'],
  [0.55, 0.5, 'spread'],
  [1, 0.7, 'spread'],
])('a busy node whose work falls from %d to %d at the same load wants its topic %s', (from, to, place) => {
  const { pass } = spreadByBusyNode();
  expect(pass(10, [7_000], { busyPart: from })).toEqual(['spread']);
  expect(pass(4, [7_000], { busyPart: to })).toEqual([place]);
});

test('one busy second does not make steady work count as fallen', () => {
  const { pass } = spreadByBusyNode();
  pass(10, [7_000], { busyPart: 0.55 });
  pass(1, [7_000], { busyPart: 0.8 });
  expect(pass(30, [7_000], { busyPart: 0.55 })).toEqual(['spread']);
});

test('a pause does not end the ban for the work that follows it', () => {
  const { pass } = spreadByBusyNode();
  pass(10, [0], { busyPart: 0 });
  expect(pass(40, [7_000], { busyPart: 0.5 })).toEqual(['spread']);
});

test.each([3, 10, 60])('an hour of waves with pauses of %i s gathers a topic at most 6 times', (light) => {
  const { pass } = watching(8);
  let places = `${pass(3, [500])}`;
  for (let second = 0; second < 3_600; second++)
    places += pass(1, [second % (10 + light) < 10 ? OVERLOAD : 500]);
  expect([...places.matchAll(/stayhere/g)].length).toBeLessThanOrEqual(6);
});

test('hourly bursts do not prolong that time', () => {
  const { pass } = watching(8);
  for (let hour = 0; hour < 3; hour++) {
    pass(3_600, [500]);
    expect(pass(2, [OVERLOAD])).toEqual(['spread']);
    expect(pass(6, [500])).toEqual(['here']);
  }
});

test('a topic that was idle while the node was busy may return at once', () => {
  const { pass } = watching(8);
  pass(SETTLED, [500]);
  expect(pass(2, [0], { busyPart: 0.99 })).toEqual(['spread']);
  expect(pass(3, [500])).toEqual(['here']);
});

test('a topic stays gathered through ten idle minutes', () => {
  const { pass } = watching(8);
  pass(3, [500]);
  expect(pass(600, [0])).toEqual(['here']);
  expect(pass(1, [0])).toEqual(['spread']);
});

test('gathers at most 32 partitions, and a deleted topic makes room', () => {
  const { pass, topics } = watching(24, 8, 8, 33);
  expect(pass(5, [500, 500, 500, 500])).toEqual(['here', 'here', 'spread', 'spread']);
  topics.shift();
  expect(pass(3, [0, 500, 500, 500])).toEqual(['here', 'here', 'spread']);
});

test('spreads a topic as soon as one of its replicas is placed elsewhere', () => {
  const { pass, topics } = watching(8);
  pass(3, [500]);
  topics[0]?.partitions[7]?.replicas.shift();
  expect(pass(1, [500])).toEqual(['spread']);
});

test('callers that keep their node nearly busy stay gathered', () => {
  const { pass } = watching(8);
  pass(3, [4_000], { busyPart: 0.92 });
  for (let second = 0; second < 3_600; second++)
    expect(pass(1, [5_000], { busyPart: second % 5 === 0 ? 0.92 : 0.99 })).toEqual(['here']);
});

test.each([0, 500])('bulk after %i messages a second stays spread until its requests are small', (before) => {
  const { pass } = watching(8);
  const bulk = { batch: 500, busyPart: 0.7 };
  pass(3, [before]);
  pass(2, [70_000], bulk);
  for (let second = 0; second < 3_600; second++)
    expect(pass(1, [second % 20 < 10 ? 30_000 : 90_000], bulk)).toEqual(['spread']);
  expect(pass(4, [30_000])).toEqual(['here']);
});

test('only a heavy load that lasts asks for more nodes, and not for its quiet neighbour', () => {
  const { pass, heavy } = watching(8, 8);
  const bulk = { batch: 500, busyPart: 0.99 };
  for (let burst = 0; burst < 10; burst++) {
    pass(20, [80_000, 500], bulk);
    expect(heavy()).toEqual([false, false]);
    pass(60, [5_000, 500]);
  }
  pass(30, [80_000, 500], bulk);
  expect(heavy()).toEqual([true, false]);
});

test('three seconds of bulk widen a topic only while there is little to copy', () => {
  const { pass, heavy } = watching(8);
  pass(3, [500]);
  pass(2, [100_000], { batch: 500 });
  expect(heavy(40e6)).toEqual([false]);
  pass(1, [100_000], { batch: 500 });
  expect([heavy(60e6), heavy(1e9)]).toEqual([[true], [false]]);
});

test('some busy seconds do not widen a small topic', () => {
  const { pass, heavy } = watching(8);
  pass(10, [5_000], { busyPart: 1 });
  expect(heavy(10e6)).toEqual([false]);
});
