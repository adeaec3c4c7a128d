/**
 * Mistakes in seals, installations, stays and expiry, put in on purpose: the model of moves must
 * notice each of them.
 */
import type { Mutant } from '../mutants/mutants.ts';

export const moveMutants: readonly Mutant[] = [
  {
    name: 'a sealed group takes messages',
    edits: [{ file: 'broker/src/partition/state/group-move.ts', find: 'names.unlist(known);', replace: '' }],
  },
  {
    name: 'a new group may begin in a partition that sealed it without messages',
    edits: [
      {
        file: 'broker/src/partition/state/group-move.ts',
        find: 'if (groupAt(state, name, routeEpoch) < 0)',
        replace: 'if (groupAt(state, name, routeEpoch) < -1)',
      },
    ],
  },
  {
    name: 'the new partition does not learn of the last stay',
    edits: [
      {
        file: 'broker/src/partition/state/group-records.ts',
        find: 'isNeeded || here.lastSequence >= here.firstSequence ? [...stays, here] : stays',
        replace: 'stays',
      },
    ],
  },
  {
    name: 'a subscription waits for the first stay only',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/earlier-partitions.ts',
        find: 'if (left.length > 0) {',
        replace: 'if (left.length > before.length) {',
      },
    ],
  },
  {
    name: 'what the subscription settled before a reset counts',
    edits: [
      {
        file: 'broker/src/partition/leader/moves/remainders.ts',
        find: 'progress.generation !== subscription?.generation',
        replace: 'false',
      },
    ],
  },
  {
    name: 'the last message of a stay does not count',
    edits: [
      {
        file: 'broker/src/partition/leader/moves/remainders.ts',
        find: 'return next > lastOffset',
        replace: 'return next >= lastOffset',
      },
    ],
  },
  {
    name: 'writers stay behind',
    edits: [
      {
        file: 'broker/src/partition/state/group-records.ts',
        find: 'writer.varint(page[inline + field] as number);',
        replace: 'writer.varint(0 * (page[inline + field] as number));',
      },
    ],
  },
  {
    name: 'an installation that comes late brings a group back',
    edits: [
      {
        file: 'broker/src/partition/state/group-move.ts',
        find: 'if (hasLeft) continue;',
        replace: 'void hasLeft;',
      },
    ],
  },
  {
    name: 'a repeated installation keeps the record of the first',
    edits: [
      {
        file: 'broker/src/partition/state/group-move.ts',
        find: 'if (isUnused) read(known, new ByteReader(record));',
        replace: 'if (isUnused) records.beginEpoch(known, routeEpoch);',
      },
    ],
  },
  {
    name: 'a group ends while an earlier partition stores its messages',
    edits: [
      {
        file: 'broker/src/partition/leader/expiry/group-expiry.ts',
        find: 'answers.every(isGone)',
        replace: 'true',
      },
    ],
  },
  {
    name: 'the old partition forgets a group before its route has changed',
    edits: [
      {
        file: 'broker/src/partition/leader/expiry/group-expiry.ts',
        find: 'return epoch === 0 || epoch > state.records.routeEpoch(group);',
        replace: 'return epoch >= 0;',
      },
    ],
  },
  {
    name: 'an ended group may go on with its old route',
    edits: [
      {
        file: 'broker/src/partition/state/group-life.ts',
        find: 'state.highestForgotten = Math.max(state.highestForgotten, state.records.routeEpoch(group));',
        replace: '',
      },
    ],
  },
  {
    name: 'an image loses which groups have left',
    edits: [
      {
        file: 'broker/src/partition/state/partition-state.ts',
        find: 'Object.assign(this, numbers, tables);',
        replace: 'Object.assign(this, numbers, tables); this.former = new FormerGroups();',
      },
    ],
  },
];
