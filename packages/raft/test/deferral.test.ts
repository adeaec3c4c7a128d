import { describe, expect, test } from 'vitest';
import { Network } from './network.ts';
import { replicaId } from './replica.ts';

const settings = {
  commitToldAtOnce: false,
  deferredBytesMax: 100,
  heartbeatTicks: 4,
  electionTimeoutTicks: 40,
};

/** Replica 1 leads. Replicas with lower numbers answer first. */
function led(voters = 3): Network {
  const network = new Network(voters, settings);
  network.elect(1);
  return network;
}

/** How many commands each replica has on disk. */
const stored = (network: Network): number[] =>
  [...network.replicas.values()].map(
    ({ disk }) => disk.entries.filter(({ type }) => type === 'command').length,
  );

test.each([
  [2, [2, 2]],
  [3, [2, 2, 0]],
  [5, [2, 2, 2, 0, 0]],
])('of %i replicas, a quorum gets entries at once, and the others a little later', (voters, atOnce) => {
  const network = led(voters);
  network.propose(1, 'a');
  network.propose(1, 'b');
  expect(network.get(1).state).toEqual(['a', 'b']);
  expect(stored(network)).toEqual(atOnce);
  network.tick(settings.heartbeatTicks);
  expect(stored(network)).toEqual(atOnce.map(() => 2));
});

test.each([
  [0, 1],
  [0.5, 2],
  [0.99, 3],
])(
  'with the random number %f, a spare follower gets its entries %i ticks after a heartbeat',
  (random, ticks) => {
    const network = new Network(3, { ...settings, random: () => random });
    network.elect(1);
    network.tick(settings.heartbeatTicks - 1);
    network.propose(1, 'a');
    network.tick(ticks);
    expect(stored(network)).toEqual([1, 1, 0]);
    network.tick();
    expect(stored(network)).toEqual([1, 1, 1]);
  },
);

test('a spare follower takes the place of a stuck one after one tick', () => {
  const network = led();
  network.get(2).holdWrites = true;
  network.propose(1, 'a');
  expect(network.get(1).state).toEqual([]);
  network.tick();
  expect(network.get(1).state).toEqual(['a']);
  network.propose(1, 'b');
  expect(network.get(1).state).toEqual(['a', 'b']);
});

test('a spare follower that has become the faster one is found within an election timeout', () => {
  const network = led();
  network.tick(settings.electionTimeoutTicks - 1);
  network.propose(1, 'a');
  network.tick();
  network.get(2).holdWrites = true;
  network.propose(1, 'b');
  network.get(2).holdWrites = false;
  network.get(2).completeWrites();
  network.settle();
  network.propose(1, 'c');
  expect(stored(network)).toEqual([3, 2, 3]);
});

test.each([
  ['bytes', ['x'.repeat(settings.deferredBytesMax)]],
  ['entries', Array.from({ length: 33 }, () => 'x')],
])('many %s do not wait', (_, commands) => {
  const network = led();
  network.propose(1, ...commands);
  expect(stored(network)[2]).toBe(commands.length);
});

test('a spare follower takes over the leadership without a tick', () => {
  const network = led();
  network.propose(1, 'a');
  network.get(1).raft.transfer(replicaId(3));
  network.settle();
  expect(network.get(3).raft.status().role).toBe('leader');
  expect(network.get(3).state).toEqual(['a']);
});

describe('a shard whose followers are read', () => {
  function read(): Network {
    const network = new Network(3, { ...settings, commitToldAtOnce: true });
    network.elect(1);
    network.get(1).raft.propose(Buffer.from('a'), 'quorum');
    network.settle();
    return network;
  }
  const states = (network: Network) => [...network.replicas.values()].map(({ state }) => state.join(''));

  test('tells followers of an entry for the quorum only after heartbeats', () => {
    const network = read();
    expect(stored(network)).toEqual([1, 1, 0]);
    expect(states(network)).toEqual(['a', '', '']);
    network.tick(settings.heartbeatTicks);
    expect(states(network)).toEqual(['a', 'a', 'a']);
  });

  test('sends that entry at once before an entry for all', () => {
    const network = read();
    network.propose(1, 'b');
    expect(states(network)).toEqual(['ab', 'ab', 'ab']);
  });

  test('tells the commit of an entry for all, also if one for the quorum follows', () => {
    const network = read();
    const { raft } = network.get(1);
    raft.propose(Buffer.from('b'));
    raft.propose(Buffer.from('c'), 'quorum');
    network.settle();
    expect(states(network).map((state) => state.slice(0, 2))).toEqual(['ab', 'ab', 'ab']);
  });

  test('brings all followers up to date for a read', () => {
    const network = read();
    network.get(1).raft.read(1);
    network.settle();
    expect(states(network)).toEqual(['a', 'a', 'a']);
  });

  test('brings all followers up to date for a read, with what is proposed meanwhile', () => {
    const network = read();
    const { raft } = network.get(1);
    raft.read(1);
    raft.propose(Buffer.from('b'), 'quorum');
    network.settle();
    expect(states(network)).toEqual(['ab', 'ab', 'ab']);
  });
});
