import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Condition } from '../src/index.ts';
import { Network } from './network.ts';
import { replicaId, text } from './replica.ts';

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

test('a forced change of the voters outlasts an entry whose condition has failed', () => {
  const { conditions, network } = led();
  network.propose(1, 'a', 'if');
  network.cut([2]);
  conditions.set('if', 'failed');
  network.get(2).raft.force([replicaId(2)]);
  network.tick(3, [2]);
  network.propose(2, 'b');
  expect(network.get(2).state).toEqual(['a', 'b']);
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
