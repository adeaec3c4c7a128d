/**
 * Mistakes that need a small limit, a lie or a moment that the simulation seldom meets: the
 * partition's random model must notice each of them.
 */
import type { Mutant } from '../mutants/mutants.ts';

export const modelMutants: readonly Mutant[] = [
  {
    name: 'a group that catches up is taken for ordinary one message early',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/active-group.ts',
        find: 'this.readFrom >= scanPosition ?',
        replace: 'this.readFrom >= scanPosition - 1 ?',
      },
    ],
  },
  {
    name: 'a token is looked up by its counter alone',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/settlements.ts',
        find: 'if (lease === undefined || !valid) return',
        replace: 'void valid; if (lease === undefined) return',
      },
    ],
  },
  {
    name: 'what was delivered to a former holder is not given to the one that takes over',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/lease-recovery.ts',
        find: 'this.#deliverAgain(group, named.lastSequence);',
        replace: 'if (named.tokenEpoch === tokenEpoch) this.#deliverAgain(group, named.lastSequence);',
      },
    ],
  },
  {
    name: 'what was dropped from the read-ahead is not read again',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/group-queues.ts',
        find: 'group.readAgainFrom(pool.offset[group.readAhead.first] as number);',
        replace: 'group.leaveScan(); group.cancelRead();',
      },
    ],
  },
  {
    name: 'a parked group is delivered',
    edits: [
      {
        file: 'broker/src/partition/state/subscription-rows.ts',
        find: 'export const FLAGS_BLOCKING: number = FLAG_PARKED | FLAG_PAUSED',
        replace: 'export const FLAGS_BLOCKING: number = FLAG_PAUSED',
      },
    ],
  },
  {
    name: 'failures are forgotten when the leader changes',
    edits: [
      {
        file: 'broker/src/partition/state/subscription-state.ts',
        find: 'rows.setFailures(row, reader.varint(), reader.varint());',
        replace: 'reader.varint(); rows.setFailures(row, 0, reader.varint());',
      },
    ],
  },
  {
    name: 'a turn that found more to read does not lead to a reading',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/subscription-dispatcher.ts',
        find: ' && !this.#scan.canReadGroups',
        replace: '',
      },
    ],
  },
  {
    name: 'a read that was overtaken is taken all the same',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/record-scan.ts',
        find: 'group.readRestarts === readRestarts',
        replace: 'group.readRestarts >= 0 * readRestarts',
      },
    ],
  },
  {
    name: 'the floor stays behind a slow holder',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/group-intake.ts',
        find: 'while (window.end - window.floor > limits.floorDistanceMax) {',
        replace: 'while (window.end < 0 && limits.floorDistanceMax > 0) {',
      },
    ],
  },
  {
    name: 'a group reads by its index past the scan',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/group-positions.ts',
        find: 'if (!group.empty && (group.next < window.floor || group.readFrom > window.end)) return;',
        replace: 'if (!group.empty && group.next < window.floor) return;',
      },
      {
        file: 'broker/src/partition/leader/dispatch/group-intake.ts',
        find: 'cutFrom(run, window.end);',
        replace: 'void window;',
      },
      {
        file: 'broker/src/partition/leader/dispatch/record-scan.ts',
        find: 'if (run.offset >= window.end) break;',
        replace: 'if (run.offset >= this.#options.state.nextOffset) break;',
      },
      {
        file: 'broker/src/partition/leader/dispatch/record-scan.ts',
        find: ' || reached >= window.end',
        replace: '',
      },
    ],
  },
  {
    name: 'settled messages are counted twice',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/group-positions.ts',
        find: 'progress.done += settled;',
        replace: 'progress.done += settled + (settled > 2 ? 1 : 0);',
      },
    ],
  },
  {
    name: 'a cursor that says nothing is believed by the next leader',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/uncommitted-progress.ts',
        find: 'this.rows.sweep(applied.floor);',
        replace: '',
      },
    ],
  },
  {
    name: 'what a read brings is delivered although the group was paused meanwhile',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/record-scan.ts',
        find: 'known.catchUp && !groups.isBlocked(key) ? known',
        replace: 'known.catchUp ? known',
      },
    ],
  },
  {
    name: 'a group takes what was read for another one, although messages lie between',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/record-scan.ts',
        find: 'if (isFull || !intake.continues(group, run)) {',
        replace: 'if (isFull) {',
      },
    ],
  },
  {
    name: 'a group takes a kept run, although an earlier one is missing',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/record-scan.ts',
        find: 'if (run === undefined || !intake.continues(group, run)) return false;',
        replace: 'if (run === undefined) return false;',
      },
    ],
  },
  {
    name: 'a group that took a part of what an entry has for it goes on behind the entry',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/record-scan.ts',
        find: 'sharing.delete(group);\n      return;',
        replace: 'return;',
      },
    ],
  },
  {
    name: 'what is stored after a pause goes to the holder',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/group-intake.ts',
        find: 'if (isFull || group.lease?.paused === true ||',
        replace: 'if (isFull ||',
      },
      {
        file: 'broker/src/partition/leader/dispatch/subscription-dispatcher.ts',
        find: 'group.readAgainFrom(group.readFrom);',
        replace: '',
      },
    ],
  },
  {
    name: "an operator's command counts what is not told",
    edits: [
      {
        file: 'broker/src/partition/leader/operator/group-operator.ts',
        find: 'progress.flushAll();',
        replace: '',
      },
      {
        file: 'broker/src/partition/leader/operator/group-operator.ts',
        find: 'const { floor, done, lost } = progress.totalsTold;',
        replace: 'const { done, lost } = progress; const { floor } = progress.totalsTold;',
      },
    ],
  },
  {
    name: 'a pause is answered as done while it may still be lost',
    edits: [
      {
        file: 'broker/src/partition/leader/operator/group-operator.ts',
        find: 'const stored = dispatcher.applied.rows.flagsOf(key) & FLAG_PAUSED;',
        replace: 'void dispatcher; void key; const stored = before.flags & FLAG_PAUSED;',
      },
    ],
  },
  {
    name: 'a lease from before a rewind goes on after it',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/lease-recovery.ts',
        find: 'if (rewound || (settled >= 0',
        replace: 'void rewound; if ((settled >= 0',
      },
    ],
  },
  {
    name: 'a lease from before a reset goes on at the next leader',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/lease-recovery.ts',
        find: "if (named.tokenEpoch < applied.tokenEpochMin) return lost('GENERATION_CHANGED');",
        replace: 'void applied;',
      },
    ],
  },
  {
    name: "a token serves whoever names it, also one that is another's",
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/settlements.ts',
        find: ' && lease?.holder === consumer',
        replace: '',
      },
    ],
  },
  {
    name: 'every group that a dead consumer had counts a failure',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/settlements.ts',
        find: "if (suspect === 'begun') {",
        replace: 'if (key >= 0) {',
      },
    ],
  },
  {
    name: 'a suspect is handed out with what lies behind it',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/group-queues.ts',
        find: '= alone ? 1 : ',
        replace: '= alone ? 3 : ',
      },
    ],
  },
  {
    name: 'the first death of a head counts twice for its weight',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/suspects.ts',
        find: 'WEIGHT_GROWTH ** (deaths - 1)',
        replace: 'WEIGHT_GROWTH ** deaths',
      },
    ],
  },
  {
    name: 'a cancel of only the head does nothing',
    edits: [
      {
        file: 'broker/src/partition/leader/operator/group-outcome.ts',
        find: 'return cancelled(operation, action.upTo, before);',
        replace:
          'return action.upTo > before.settled + 1 ? cancelled(operation, action.upTo, before) : { row: before, settled: 0, reopened: 0 };',
      },
    ],
  },
  {
    name: 'a suspect is offered to nobody',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/group-queues.ts',
        find: 'this.suspects.push(key, weightOf(rows.row(rows.find(key))));',
        replace: 'void 0;',
      },
    ],
  },
];
