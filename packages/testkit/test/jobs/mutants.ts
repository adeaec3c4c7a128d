/** Mistakes in the rules for suspects, closing and cancel: the simulation of jobs must notice each. */
import type { Mutant } from '../mutants/mutants.ts';

const DISPATCH = 'broker/src/partition/leader/dispatch';
const OPERATOR = 'broker/src/partition/leader/operator';
const CANCEL_RULES = ['never again', 'abort', 'no step', 'count'];

interface JobMutant extends Mutant {
  readonly scenario: string;
  /** One of these must be reported. */
  readonly rules: readonly string[];
}

export const jobMutants: readonly JobMutant[] = [
  {
    name: 'only the seventh death parks a message',
    scenario: 'killer',
    rules: ['sixth death'],
    edits: [{ file: `${DISPATCH}/suspects.ts`, find: 'DEATHS_MAX = 6;', replace: 'DEATHS_MAX = 7;' }],
  },
  {
    name: 'deaths end at maxDeliveries',
    scenario: 'killer',
    rules: ['sixth death', 'only the killer'],
    edits: [{ file: `${DISPATCH}/settlements.ts`, find: 'isLast = isCrash', replace: 'isLast = false' }],
  },
  {
    name: 'a suspect stays one after an attempt that its worker survives',
    scenario: 'killer',
    rules: ['sixth death'],
    edits: [
      {
        file: `${DISPATCH}/settlements.ts`,
        find: 'if (!(isUnhandled && asksToKeep))',
        replace: 'if (false)',
      },
    ],
  },
  {
    name: 'a suspect that only waited for room counts a death',
    scenario: 'killer',
    rules: ['only the killer'],
    edits: [
      {
        file: `${DISPATCH}/settlements.ts`,
        find: "if (suspect === 'begun') {",
        replace: "if (suspect !== 'no') {",
      },
    ],
  },
  {
    name: 'a worker has a room for each partition',
    scenario: 'killer',
    rules: ['room'],
    edits: [
      {
        file: 'client/src/consumer/suspect-gate.ts',
        find: '#room = SUSPECT_ROOM;',
        replace: '#room = 3 * SUSPECT_ROOM;',
      },
    ],
  },
  {
    name: 'a suspect takes too much room after two deaths',
    scenario: 'closing',
    rules: ['together'],
    edits: [{ file: `${DISPATCH}/suspects.ts`, find: 'WEIGHT_GROWTH = 4;', replace: 'WEIGHT_GROWTH = 8;' }],
  },
  {
    name: 'the end of a closing consumer counts as a death',
    scenario: 'closing',
    rules: ['blame'],
    edits: [{ file: `${DISPATCH}/lease-recovery.ts`, find: '!consumer.sink.isClosing && ', replace: '' }],
  },
  {
    name: 'a consumer does not say on a new stream that it closes',
    scenario: 'closing',
    rules: ['blame'],
    edits: [
      {
        file: 'client/src/consumer/consumer-streams.ts',
        find: 'open, this.#isClosing)',
        replace: 'open, false)',
      },
    ],
  },
  {
    name: 'a cancel leaves out the partitions that a group has left',
    scenario: 'cancel',
    rules: CANCEL_RULES,
    edits: [
      {
        file: 'broker/src/api/admin/cancel-messages.ts',
        find: 'stays.toReversed()',
        replace: 'stays.slice(-1)',
      },
    ],
  },
  {
    name: 'a cancel does not tell the holder',
    scenario: 'cancel',
    rules: ['abort', 'never again'],
    edits: [{ file: `${OPERATOR}/cancelled-lease.ts`, find: 'holder.event(', replace: 'void (' }],
  },
  {
    name: 'a cancel returns before it is committed',
    scenario: 'cancel',
    rules: CANCEL_RULES,
    edits: [
      {
        file: `${OPERATOR}/group-operator.ts`,
        find: 'return whenApplied.finally(() => this.#proposed.delete(operation));',
        replace:
          'whenApplied.finally(() => this.#proposed.delete(operation)).catch(() => {}); return Promise.resolve();',
      },
    ],
  },
];
