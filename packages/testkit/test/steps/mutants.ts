/** Mistakes in steps that need whole nodes. broker/test/mistakes has more. */
import { edit, type OperationMutant } from '../operations/mutants.ts';

export const mutants: readonly OperationMutant[] = [
  {
    name: 'marks do not travel with a move',
    rule: 'stored once',
    actions: 'moveAndKill',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/group-parts.ts',
      'steps.marks.writeGroup(group, record)',
      'undefined',
    ),
  },
  {
    name: 'retention ignores live states',
    rule: 'no loss',
    actions: 'retention,powerCut',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/retention/state-carrier.ts',
      'first = Math.min(first, index);',
      '',
    ),
  },
  {
    name: 'the state does not follow a move',
    rule: 'state',
    actions: 'move',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/steps/moved-states.ts',
      'return second?.stored ?? NO_STATE;',
      'return NO_STATE;',
    ),
  },
];
