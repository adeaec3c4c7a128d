import { testMutants } from '../mutants/mutant-tests.ts';
import { edit, type OperationMutant } from '../operations/mutants.ts';

const LEADER = 'broker/src/partition/leader';

const mutants: readonly OperationMutant[] = [
  {
    name: 'a leader reads the state after its term',
    rule: 'late read',
    actions: 'handOver',
    seed: 2,
    edits: edit(
      `${LEADER}/leader.ts`,
      'this.term = term;',
      'this.term = term; term.onEnd(() => options.clock.soon(() => options.state.nextOffset));',
    ),
  },
  {
    name: 'a leader gives a state without confirming its term',
    rule: 'stale state',
    actions: 'readState,handOver',
    seed: 2,
    edits: edit(
      `${LEADER}/operator/group-administration.ts`,
      'Promise<{ stored: Uint8Array }> {\n    return this.#by(deadline, ',
      'Promise<{ stored: Uint8Array }> {\n    const { term } = this.#options;\n    return (term.isConfirmed ? Promise.resolve() : term.confirm()).then(',
    ),
  },
  {
    name: 'a leader denies a subscription of which its node has not heard',
    rule: 'denied',
    actions: 'subscribeBriefly,lagMeta,handOver',
    seed: 2,
    edits: edit(
      `${LEADER}/dispatch/partition-subscriptions.ts`,
      'if (state.subscriptions.get(id) === undefined || definitions.wasDeleted(id)) throw',
      'throw',
    ),
  },
];

testMutants(
  {
    name: 'the simulation of interruptions',
    program: 'testkit/src/bin/simulate-interruptions.ts',
    search: ({ seed, actions, rule }) => ({
      seed,
      count: 50,
      args: ['--actions', actions, '--first'],
      found: new RegExp(`^seed (\\d+): ${rule}:`, 'm'),
    }),
  },
  mutants,
);
