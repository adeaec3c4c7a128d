import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../test/support/random.mjs';
import { Raft } from '../src/index.ts';
import { initialRestored } from '../src/raft-config.ts';
import { exchange, work } from './mistakes.ts';
import { Network } from './network.ts';
import { bytes, config, configurationOf, replicaId } from './replica.ts';
import { append, diskOf, heartbeat, voteRequest } from './words.ts';

const three = configurationOf([1, 2, 3]);

describe('a leader whose node refuses connections', () => {
  test('is replaced long before the election timeout, whatever the seed', () => {
    const ticks: number[] = [];
    for (let seed = 1; seed <= 200; seed++) {
      const network = new Network(3, {
        random: seededRandom(seed),
        electionTimeoutTicks: 40,
        heartbeatTicks: 4,
        refusedCampaignTicks: { min: 2, max: 6 },
      });
      network.elect(1);
      network.tick(4);
      network.cut([1]);
      network.get(2).raft.nodeRefused(replicaId(1), true);
      network.get(3).raft.nodeRefused(replicaId(1), true);
      let count = 0;
      while (
        network.get(2).raft.status().role !== 'leader' &&
        network.get(3).raft.status().role !== 'leader'
      ) {
        network.tick(1, [2, 3]);
        count++;
      }
      ticks.push(count);
    }
    ticks.sort((a, b) => a - b);
    expect(ticks[100]).toBeLessThanOrEqual(6);
    expect(ticks[199]).toBeLessThan(40);
  });

  test('is left alone when it is heard again before the campaign', () => {
    const network = new Network(3, { refusedCampaignTicks: { min: 3, max: 3 } });
    network.elect(1);
    network.tick(2);
    network.get(2).raft.nodeRefused(replicaId(1), true);
    network.tick(2);
    network.get(2).raft.nodeRefused(replicaId(1), false);
    network.tick(6);
    expect(network.get(1).raft.status().role).toBe('leader');
  });

  test('is not disturbed by a follower that hears it all the same, and replaced when it falls silent', () => {
    const network = new Network(3, { heartbeatTicks: 4, electionTimeoutTicks: 40 });
    network.elect(1);
    network.tick(1);
    network.sent = [];
    for (const id of [2, 3]) {
      network.get(id).raft.nodeRefused(replicaId(1), true);
    }
    network.tick(400);
    expect(network.sent.filter(({ type }) => type === 'voteRequest')).toEqual([]);
    // A stranger to this leader finds no support either.
    const asked = voteRequest({ from: 2, to: 3, term: 2 }, [9, 1], { preVote: true });
    expect(exchange(network, network.get(3), asked)).toEqual([]);
    network.cut([1]);
    network.tick(20, [2, 3]);
    expect(network.leader()?.id).not.toBe(1);
  });

  test('a voter that still reaches the leader does not join in', () => {
    const network = new Network(3);
    network.elect(1);
    network.tick(2);
    const voter = network.get(3);
    const asked = voteRequest({ from: 2, to: 3, term: 2 }, [9, 1], { preVote: true });
    expect(exchange(network, voter, asked)).toEqual([]);
    voter.raft.nodeRefused(replicaId(1), true);
    expect(exchange(network, voter, asked)).toMatchObject([{ type: 'voteResponse', granted: true }]);
  });
});

describe('a pre-vote that came while the voters still trusted their leader', () => {
  /** The leader 1 falls silent. Only `ahead` have its last entry. The rest ignore their pre-votes. */
  function askedTooEarly(voters: number, ahead: number[], down: number[] = []): Network {
    const network = new Network(voters, { random: () => 0 });
    network.elect(1);
    network.tick(2);
    network.cut([1, ...ahead]);
    network.propose(1, 'a');
    network.cut([1, ...down]);
    network.tick(config.electionTimeoutTicks, ahead);
    expect(network.get(Math.max(...ahead)).raft.status().role).toBe('preCandidate');
    return network;
  }

  test.each([
    { voters: 3, ahead: [2], behind: [3], down: [], winner: 2 },
    { voters: 3, ahead: [3], behind: [2], down: [], winner: 3 },
    // With equal logs, 2 gives way to the higher id.
    { voters: 5, ahead: [2, 3], behind: [4], down: [5], winner: 3 },
    { voters: 5, ahead: [2], behind: [3, 4], down: [5], winner: 2 },
  ])('is repeated soon when the replicas $behind campaign with older logs ($voters voters)', (given) => {
    const network = askedTooEarly(given.voters, given.ahead, given.down);
    network.tick(config.electionTimeoutTicks, given.behind);
    network.tick(config.heartbeatTicks, [...given.ahead, ...given.behind]);
    expect(network.leader()?.id).toBe(given.winner);
  });

  /** Ticks only replica 2, and 3 asks it before each tick. Returns the ticks at which 2 asks 3. */
  function ticksWithRequests(network: Network, ticks: number): number[] {
    const replica = network.get(2);
    network.cut([2]);
    return Array.from({ length: ticks }, (_, at) => at + 1).filter(() => {
      const term = replica.raft.status().term + 1;
      exchange(network, replica, voteRequest({ from: 3, to: 2, term }, [1, 1], { preVote: true }));
      network.sent = [];
      network.tick(1, [2]);
      return network.sent.some(({ type }) => type === 'voteRequest');
    });
  }

  test('is repeated one heartbeat after the first refusal, and no sooner without one', () => {
    const network = askedTooEarly(3, [2]);
    const { heartbeatTicks, electionTimeoutTicks } = config;
    expect(heartbeatTicks).toBeGreaterThan(1);
    expect(ticksWithRequests(network, heartbeatTicks)).toEqual([heartbeatTicks]);
    network.sent = [];
    network.tick(electionTimeoutTicks - 1, [2]);
    expect(network.sent).toEqual([]);
  });

  test('does not shorten the wait of a candidate', () => {
    const network = askedTooEarly(3, [2]);
    const grant = { type: 'voteResponse', from: 3, to: 2, term: 2, preVote: true, granted: true };
    exchange(network, network.get(2), grant as never);
    expect(network.get(2).raft.status().role).toBe('candidate');
    expect(ticksWithRequests(network, config.electionTimeoutTicks)).toEqual([config.electionTimeoutTicks]);
  });

  test('is not repeated if the replica with the older log wins', () => {
    const network = askedTooEarly(5, [2]);
    network.tick(config.electionTimeoutTicks, [3, 4, 5]);
    network.sent = [];
    network.tick(config.electionTimeoutTicks, [2, 3, 4, 5]);
    expect(network.leader()?.raft.status().term).toBe(2);
    expect(network.sent.filter(({ type }) => type === 'voteRequest')).toEqual([]);
  });
});

describe('time', () => {
  test('a replica that comes back from a cut does not disturb the leader', () => {
    const network = new Network(3, { random: seededRandom(2) });
    network.elect(1);
    const { term } = network.get(1).raft.status();
    network.cut([3]);
    network.tick(100);
    network.heal();
    network.tick(20);
    expect(network.get(1).raft.status()).toMatchObject({ role: 'leader', term });
    expect(network.get(3).raft.status()).toMatchObject({ role: 'follower', leader: 1, term });
  });

  test('check-quorum deposes a leader that hears no majority, within 2 T', () => {
    const network = new Network(5);
    network.elect(1);
    network.cut([1, 2]);
    network.tick(20, [1, 2]);
    expect(network.get(1).raft.status().role).not.toBe('leader');
  });

  test('a leader cut off from its learners only stays', () => {
    const network = new Network(0);
    const members = configurationOf([1], [2, 3]);
    for (const id of [1, 2, 3]) {
      network.add(id, diskOf([], members));
    }
    network.tick(1);
    network.cut([1]);
    network.tick(50, [1]);
    expect(network.get(1).raft.status().role).toBe('leader');
  });

  test('confirmation is as old as the round that a quorum answered', () => {
    const network = new Network(3);
    const leader = network.elect(1);
    network.tick(2);
    expect(leader.raft.confirmedWithin(0)).toBe(true);
    network.cut([1]);
    network.tick(3, [1]);
    expect(leader.raft.confirmedWithin(2)).toBe(false);
    expect(leader.raft.confirmedWithin(3)).toBe(true);
    network.heal();
    network.tick(2);
    expect(leader.raft.confirmedWithin(1)).toBe(true);
  });

  test('a leader without other members stays confirmed while it is idle', () => {
    const network = new Network(1);
    const { raft } = network.elect(1);
    raft.paused();
    for (let tick = 0; tick < 20; tick++) raft.tick();
    expect(raft.confirmedWithin(2)).toBe(true);
  });

  test('a pause restarts a follower’s timer and a leader’s review of its members', () => {
    const network = new Network(3);
    network.elect(1);
    network.tick(2);
    for (let tick = 0; tick < 9; tick++) {
      network.get(2).raft.tick();
    }
    network.get(2).raft.paused();
    for (let tick = 0; tick < 9; tick++) {
      network.get(2).raft.tick();
    }
    expect(network.get(2).raft.status().role).toBe('follower');
  });

  test('ticks of an idle follower are cheap: a million in well under a second', () => {
    const network = new Network(3);
    network.elect(1);
    network.tick(2);
    const { raft } = network.get(2);
    const beat = heartbeat({ from: 1, to: 2, term: 1 }, 1);
    let ready = 0;
    for (let tick = 0; tick < 1_000_000; tick++) {
      raft.tick();
      ready += raft.hasReady() ? 1 : 0;
      if (tick % 8 === 7) {
        raft.step(beat);
        raft.ready();
      }
    }
    expect(ready).toBe(0);
  });
});

describe('transfer of leadership (dissertation 3.10)', () => {
  test('goes to a voter that is up to date, within a round trip, though the leader was just heard', () => {
    const network = new Network(5);
    const leader = network.elect(1);
    network.tick(2);
    expect(leader.raft.transfer(replicaId(4))).toBeNull();
    network.settle();
    expect(network.get(4).raft.status().role).toBe('leader');
    expect(leader.raft.status()).toMatchObject({ role: 'follower', leader: 4 });
  });

  test('a lagging target is caught up first', () => {
    const network = new Network(3);
    const leader = network.elect(1);
    network.tick(2);
    network.cut([2]);
    network.propose(1, 'a', 'b');
    network.heal();
    leader.raft.transfer(replicaId(2));
    network.tick(4);
    expect(network.get(2).raft.status().role).toBe('leader');
    expect(network.get(2).state).toEqual(['a', 'b']);
  });

  test('refuses learners, strangers and a second target', () => {
    const network = new Network(0);
    for (const id of [1, 2, 3, 4]) {
      network.add(id, diskOf([], configurationOf([1, 2, 3], [4])));
    }
    const leader = network.elect(1);
    network.tick(2);
    expect(leader.raft.transfer(replicaId(4))).toBe('invalidChange');
    expect(leader.raft.transfer(replicaId(9))).toBe('invalidChange');
    expect(leader.raft.transfer(replicaId(1))).toBe('alreadyLeader');
    network.cut([2]);
    expect(leader.raft.transfer(replicaId(2))).toBeNull();
    expect(leader.raft.transfer(replicaId(2))).toBeNull();
    expect(leader.raft.transfer(replicaId(3))).toBe('transferring');
    expect(network.get(2).raft.transfer(replicaId(3))).toBe('notLeader');
  });

  test('a target that may still follow its order makes confirmations worthless, also when others give them', () => {
    const network = new Network(3);
    const leader = network.elect(1);
    network.tick(2);
    network.cut([2]);
    leader.raft.transfer(replicaId(2));
    network.tick(4, [1, 3]);
    expect(leader.raft.confirmedWithin(5)).toBe(false);
    // Given up, and 3 answers every round. But 2 may have stood still, with the order before it,
    // and 3 would elect it at once.
    network.tick(10, [1, 3]);
    expect(leader.raft.propose(bytes('a'))).toMatchObject({ type: 'accepted' });
    expect(leader.raft.confirmedWithin(5)).toBe(false);
    network.heal();
    network.tick(4, [1, 3]);
    expect(leader.raft.confirmedWithin(5)).toBe(true);
  });

  test('an order of a replica that does not lead is not followed', () => {
    const network = new Network(3);
    network.elect(1);
    const follower = network.get(2);
    const order = { type: 'timeoutNow', from: replicaId(3), to: follower.id, term: 1 as never } as const;
    expect(exchange(network, follower, order)).toEqual([]);
    expect(follower.raft.status().role).toBe('follower');
  });
});

describe('what a peer or a caller may get wrong', () => {
  test('appends that no correct leader sends are dropped', () => {
    const network = new Network(0);
    const follower = network.add(2, diskOf([1, 1], three, 1));
    const good = append({ from: 1, to: 2, term: 1 }, [2, 1], [1]);
    const entry = good.entries[0];
    const bad = [
      { ...good, entries: [{ ...entry, index: 9 }] },
      { ...good, entries: [{ ...entry, term: 5 }] },
      { ...good, entries: [{ ...entry, type: 'configuration', data: bytes('?') }] },
      { ...good, to: 7 },
      { ...good, from: 2 },
    ] as never[];
    expect(exchange(network, follower, ...bad)).toEqual([]);
    expect(follower.raft.status().last).toBe(2);
  });

  test('a setting that makes no sense is refused by name', () => {
    const make = (settings: object): Raft =>
      new Raft({ ...config, replica: replicaId(1), random: () => 0, ...settings }, initialRestored(three));
    expect(() => make({ heartbeatTicks: 10 })).toThrow(/heartbeatTicks is 10/);
    expect(() => make({ appendBytesMax: 0 })).toThrow(/appendBytesMax is 0/);
    expect(() => make({ replica: 0 })).toThrow(/replica is 0/);
    expect(() => make({ refusedCampaignTicks: { min: 4, max: 3 } })).toThrow(/refusedCampaignTicks/);
  });

  test('reports that nobody waits for change nothing', () => {
    const network = new Network(3);
    const leader = network.elect(1);
    network.tick(2);
    leader.raft.snapshotReport(replicaId(2), false);
    leader.raft.snapshotReport(replicaId(9), true);
    leader.raft.entriesRead(5 as never, 1 as never, []);
    leader.raft.nodeRefused(replicaId(9), true);
    leader.raft.nodeRefused(replicaId(9), true);
    work(leader);
    network.propose(1, 'a');
    expect(network.get(2).state).toEqual(['a']);
  });
});

test.each(['before', 'after'])('a shard goes on soon if a transfer target dies %s it gets votes', (when) => {
  const network = new Network(3, { electionTimeoutTicks: 40, refusedCampaignTicks: { min: 2, max: 6 } });
  network.elect(1).raft.transfer(replicaId(2));
  network.cut([2]);
  for (const to of when === 'after' ? [1, 3] : [])
    exchange(network, network.get(to), voteRequest({ from: 2, to, term: 2 }, [1, 1], { transfer: true }));
  network.settle();
  expect(network.get(1).raft.status().role).toBe(when === 'after' ? 'follower' : 'leader');
  for (const id of [1, 3]) network.get(id).raft.nodeRefused(replicaId(2), true);
  network.tick(20, [1, 3]);
  expect(network.leader()?.raft.propose(bytes('x')).type).toBe('accepted');
});

describe('a transfer target that dies during its campaign', () => {
  const cases = [[1], [3], [1, 3]].flatMap((asked) =>
    [true, false].flatMap((knownDead) => [true, false].map((lags) => ({ asked, knownDead, lags }))),
  );

  /** 1 leads, and 2 is the target. If `lags`, 3 lacks the last entry. */
  test.each(cases)('is soon replaced: %j', ({ asked, knownDead, lags }) => {
    for (let seed = 1; seed <= 20; seed++) {
      const network = new Network(3, {
        random: seededRandom(seed),
        electionTimeoutTicks: 40,
        refusedCampaignTicks: { min: 2, max: 6 },
      });
      network.elect(1);
      if (lags) network.cut([3]);
      network.propose(1, 'a');
      network.cut([2]);
      const refuse = (): void => {
        for (const id of [1, 3]) network.get(id).raft.nodeRefused(replicaId(2), true);
      };
      if (knownDead) refuse();
      for (const to of asked) {
        const request = voteRequest({ from: 2, to, term: 2 }, [2, 1], { transfer: true });
        expect(exchange(network, network.get(to), request)).toMatchObject([{ granted: true }]);
      }
      if (!knownDead) refuse();
      network.tick(30, [1, 3]);
      expect(network.leader()?.raft.status().term).toBeGreaterThan(2);
    }
  });

  /** Requests to 3, which has no leader and no vote in term 2. Its log ends at index 1. */
  const older = { last: [0, 0], term: 3, preVote: true };
  const equal = { last: [1, 1], term: 3, preVote: true };
  test.each([
    { when: 'a dead target asks', requests: [{ ...older, from: 2, preVote: false, transfer: true }] },
    { when: 'an older log asks', requests: [{ ...older, from: 1 }] },
    { when: 'the others can elect it', requests: [{ ...older, from: 1 }], dead: [2], role: 'follower' },
    { when: 'it is no transfer', requests: [{ ...older, from: 2, preVote: false }], role: 'follower' },
    {
      when: 'it has given way',
      requests: [
        { ...equal, from: 4 },
        { ...older, from: 1 },
      ],
      role: 'follower',
    },
    {
      when: 'a dead target asks after it has given way',
      requests: [
        { ...equal, from: 4 },
        { ...equal, from: 2, term: 2, preVote: false, transfer: true },
      ],
      role: 'follower',
    },
    {
      when: 'it has voted for a live candidate',
      requests: [
        { ...equal, from: 4, preVote: false },
        { ...older, from: 1, term: 4 },
      ],
      role: 'follower',
    },
  ])('a voter campaigns early, or waits: $when', ({ requests, dead = [2, 5], role = 'preCandidate' }) => {
    const network = new Network(5, { electionTimeoutTicks: 40, refusedCampaignTicks: { min: 2, max: 6 } });
    network.elect(1);
    network.cut([3]);
    const voter = network.get(3);
    exchange(network, voter, voteRequest({ from: 1, to: 3, term: 2 }, [0, 0], { transfer: true }));
    for (const id of dead) voter.raft.nodeRefused(replicaId(id), true);
    for (const { from, term, last, ...kind } of requests) {
      exchange(network, voter, voteRequest({ from, to: 3, term }, last as [number, number], kind));
    }
    network.tick(7, [3]);
    expect(voter.raft.status().role).toBe(role);
  });

  test.each([
    { to: 4, dead: [2], role: 'follower' },
    { to: 2, dead: [2], role: 'preCandidate' },
    { to: 4, dead: [2, 4], role: 'preCandidate' },
    { to: 4, dead: [2, 4], back: 4, role: 'follower' },
  ])(
    'a voter that voted for 2 and gave way to $to is a $role: dead $dead, back $back',
    ({ to, dead, back, role }) => {
      const network = new Network(5, { electionTimeoutTicks: 40, refusedCampaignTicks: { min: 2, max: 6 } });
      network.elect(1);
      network.cut([3]);
      const voter = network.get(3);
      exchange(network, voter, voteRequest({ from: 2, to: 3, term: 2 }, [1, 1], { transfer: true }));
      exchange(network, voter, voteRequest({ from: to, to: 3, term: 3 }, [1, 1], { preVote: true }));
      for (const id of dead) voter.raft.nodeRefused(replicaId(id), true);
      if (back !== undefined) voter.raft.nodeRefused(replicaId(back), false);
      network.tick(7, [3]);
      expect(voter.raft.status().role).toBe(role);
    },
  );

  test('a voter drops its early campaign if the target accepts connections again', () => {
    const network = new Network(3, { electionTimeoutTicks: 40, refusedCampaignTicks: { min: 2, max: 6 } });
    network.elect(1);
    network.cut([3]);
    const voter = network.get(3);
    voter.raft.nodeRefused(replicaId(2), true);
    exchange(network, voter, voteRequest({ from: 2, to: 3, term: 2 }, [1, 1], { transfer: true }));
    voter.raft.nodeRefused(replicaId(2), false);
    network.tick(7, [3]);
    expect(voter.raft.status().role).toBe('follower');
  });
});
