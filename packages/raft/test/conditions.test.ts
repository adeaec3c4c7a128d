import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Condition, Entry } from '../src/index.ts';
import { Network } from './network.ts';
import { config, configurationOf, Replica, replicaId, text } from './replica.ts';

/** Replica 1 leads. A command without a condition in the map has none. */
function led(isKnown: () => boolean = () => true) {
  const conditions = new Map<string, Condition>([['if', 'open']]);
  let draws = 0;
  const network = new Network(3, {
    random: () => (++draws * 0.618) % 1,
    conditionOf: ({ data }) => {
      const condition = conditions.get(text(data));
      return condition === undefined ? 'met' : isKnown() ? condition : 'open';
    },
  });
  network.elect(1);
  const states = () => [...network.replicas.values()].map(({ state }) => state.join(' '));
  return { conditions, network, states };
}

test('a leader commits an entry and those after it when its condition is met', () => {
  const { conditions, network, states } = led();
  network.propose(1, 'a', 'if', 'b');
  network.tick(3);
  expect(states()).toEqual(['a', 'a', 'a']);
  conditions.set('if', 'met');
  network.get(1).raft.reviewCondition();
  network.settle();
  expect(states()).toEqual(['a if b', 'a if b', 'a if b']);
});

test('a leader drops an entry that all replicas have one tick after its condition fails', () => {
  const { conditions, network, states } = led();
  network.propose(1, 'a', 'if', 'b');
  conditions.set('if', 'failed');
  network.tick(1, [1]);
  network.propose(1, 'c');
  expect(states()).toEqual(['a c', 'a c', 'a c']);
});

test.each([
  ['met', 'if b'],
  ['failed', ''],
] as const)('a new leader commits nothing until an inherited condition is %s', (condition, state) => {
  const { conditions, network, states } = led();
  network.propose(1, 'if', 'b');
  const { raft } = network.elect(2);
  network.tick(3);
  expect(raft.status().commit).toBe(1);
  conditions.set('if', condition);
  network.tick(1, [2]);
  expect(raft.status()).toMatchObject({ role: 'leader', commit: raft.status().last });
  expect(states()).toEqual([state, state, state]);
});

test('a change of members is dropped with the entry before it', () => {
  const { conditions, network, states } = led();
  const { raft } = network.get(1);
  network.propose(1, 'if');
  expect(raft.proposeChange({ voters: [1, 2].map(replicaId), learners: [] }).type).toBe('accepted');
  network.settle();
  conditions.set('if', 'failed');
  network.tick(3);
  network.propose(1, 'a');
  expect(states()).toEqual(['a', 'a', 'a']);
  for (const replica of network.replicas.values())
    expect(replica.raft.status().configuration).toMatchObject({ voters: [1, 2, 3], outgoing: [] });
});

/** Replica 1 leads. Only the replicas in `knowing` know that the condition of `if` is met. */
function knownTo(knowing: ReadonlySet<number>): Network {
  const network = new Network(0);
  for (const id of [1, 2, 3]) {
    const conditionOf = ({ data }: Entry): Condition =>
      text(data) !== 'if' || knowing.has(id) ? 'met' : 'open';
    network.replicas.set(
      replicaId(id),
      new Replica(id, network, { conditionOf }, configurationOf([1, 2, 3])),
    );
  }
  network.elect(1);
  return network;
}

test('a leader that stays held hands over, and declines until it knows the condition', () => {
  const knowing = new Set([2, 3]);
  const network = knownTo(knowing);
  network.propose(1, 'if', 'b');
  network.tick(config.electionTimeoutTicks - 1);
  expect(network.leader()?.id).toBe(1);
  network.tick(1);
  expect(network.leader()?.id).toBe(2);
  expect(network.get(1).state).toEqual(['if', 'b']);
  network.tick(10 * config.electionTimeoutTicks);
  expect(network.get(2).raft.transfer(replicaId(1))).toBe('notConfirmed');
  const { term } = network.get(2).raft.status();
  network.get(1).raft.step({ type: 'timeoutNow', from: replicaId(2), to: replicaId(1), term });
  expect(network.get(1).raft.status().role).toBe('follower');
  knowing.add(1);
  network.tick(config.heartbeatTicks);
  expect(network.get(2).raft.transfer(replicaId(1))).toBeNull();
});

test('if no replica knows a condition, each leads once, and the first that learns it takes over', () => {
  const knowing = new Set<number>();
  const network = knownTo(knowing);
  const { term } = network.get(1).raft.status();
  network.propose(1, 'if');
  network.tick(10 * config.electionTimeoutTicks);
  expect(network.get(3).raft.status()).toMatchObject({ role: 'leader', term: term + 2 });
  knowing.add(2);
  network.tick(2 * config.heartbeatTicks);
  expect(network.leader()?.id).toBe(2);
  expect(network.get(3).state).toEqual(['if']);
});

test('a leader stays while one entry after the other holds it for a short time', () => {
  const { conditions, network } = led();
  const { term } = network.get(1).raft.status();
  for (let at = 0; at < 5; at++) {
    conditions.set(`c${at}`, 'open');
    network.propose(1, `c${at}`);
    conditions.set(`c${at - 1}`, 'met');
    network.tick(config.electionTimeoutTicks - 1);
  }
  expect(network.get(1).raft.status()).toMatchObject({ role: 'leader', term });
});

test.each(['open', 'failed'] as const)(
  'a forced change keeps an entry whose condition is %s',
  (condition) => {
    const { conditions, network } = led();
    network.propose(1, 'a', 'if', 'b');
    network.cut([2]);
    conditions.set('if', condition);
    network.get(2).raft.force([replicaId(2)]);
    network.settle();
    network.get(2).restart();
    network.tick(3, [2]);
    conditions.set('later', 'open');
    network.propose(2, 'c', 'later');
    expect(network.get(2).state).toEqual(['a', 'if', 'b', 'c']);
  },
);

test('survivors have equal logs after a forced change, though only one knew of a commit', () => {
  let condition: Condition = 'open';
  const network = new Network(5, { conditionOf: ({ data }) => (text(data) === 'if' ? condition : 'met') });
  network.elect(1);
  network.propose(1, 'if', 'b');
  network.cut([2]);
  condition = 'met';
  network.tick(1, [1]);
  const survivors = [network.get(2), network.get(3)];
  expect(survivors.map(({ state }) => state)).toEqual([[], ['if', 'b']]);
  network.cut([2, 3]);
  condition = 'failed';
  network.get(2).raft.force([2, 3].map(replicaId));
  network.tick(5 * config.electionTimeoutTicks, [2, 3]);
  network.propose(2, 'c');
  for (const { state, raft, disk } of survivors) {
    expect(state).toEqual(['if', 'b', 'c']);
    expect(raft.status().configuration.voters).toEqual([2, 3]);
    expect(disk.entries).toEqual(network.get(2).disk.entries);
  }
});

test('through any faults, replicas agree, and apply only entries whose conditions are met', () => {
  const actions = ['propose', 'proposeIf', 'meet', 'fail', 'tick', 'cut', 'heal', 'restart', 'hold'] as const;
  const steps = fc.array(fc.tuple(fc.constantFrom(...actions), fc.integer({ min: 1, max: 3 })), {
    minLength: 60,
    maxLength: 120,
  });
  const property = fc.property(steps, (all) => {
    let asked = 0;
    let isLagging = true;
    const { conditions, network, states } = led(() => !isLagging || ++asked % 5 > 0);
    const decide = (condition: Condition): void => {
      const [open] = [...conditions].filter(([, state]) => state === 'open').at(-1) ?? [];
      if (open !== undefined) conditions.set(open, condition);
    };
    let longest: readonly string[] = [];
    for (const [at, [action, id]] of all.entries()) {
      const replica = network.get(id);
      if (action === 'proposeIf') conditions.set(`c${at}`, 'open');
      if (action.startsWith('propose')) for (const one of [1, 2, 3]) network.propose(one, `c${at}`);
      if (action === 'meet' || action === 'fail') decide(action === 'meet' ? 'met' : 'failed');
      if (action === 'tick') network.tick(8 * id);
      if (action === 'cut') network.cut([id]);
      if (action === 'heal') network.heal();
      if (action === 'restart') replica.restart();
      replica.holdWrites = action === 'hold';
      if (!replica.holdWrites) replica.completeWrites();
      for (const { state } of network.replicas.values()) {
        expect(state.slice(0, longest.length)).toEqual(longest.slice(0, state.length));
        if (state.length > longest.length) longest = [...state];
      }
      expect(longest.filter((command) => (conditions.get(command) ?? 'met') !== 'met')).toEqual([]);
    }
    isLagging = false;
    network.heal();
    for (const replica of network.replicas.values()) {
      replica.holdWrites = false;
      replica.completeWrites();
    }
    for (const _ of conditions) decide('failed');
    network.tick(200);
    network.propose(network.leader()?.id ?? 0, 'end');
    expect(new Set(states()).size).toBe(1);
    expect(network.get(1).state.slice(0, longest.length)).toEqual(longest);
    expect(network.get(1).state.at(-1)).toBe('end');
  });
  fc.assert(property, { numRuns: 40, endOnFailure: true });
});
