/** Mistakes in ids and replies that need whole nodes. */
import { edit, type OperationMutant } from '../operations/mutants.ts';

const PARTITION = 'broker/src/partition';

export const mutants: readonly OperationMutant[] = [
  {
    name: 'a repeat does not see an original in flight',
    rule: 'id twice',
    actions: 'repeatAtOnce',
    seed: 1,
    edits: edit(`${PARTITION}/leader/append/run-checker.ts`, 'if (pending !== null) return pending;', ''),
  },
  {
    name: 'another value under an id gets the first receipt',
    rule: 'reused',
    actions: 'reuseId',
    seed: 1,
    edits: edit(
      `${PARTITION}/leader/append/run-checker.ts`,
      'original.rows[original.at + ID_CHECKSUM] !== sends.ids?.[at * RUN_ID_WORDS + ID_CHECKSUM]',
      'false',
    ),
  },
  {
    name: 'a repeat takes a sequence of its producer',
    rule: 'halted',
    actions: 'repeatAmidSends',
    seed: 4,
    edits: edit('client/src/producer/settlement.ts', 'run.lane.nextSequence = run.firstSequence;', ''),
  },
  {
    name: 'the id of a part names the end of its run',
    rule: 'first receipt',
    actions: 'shareRun',
    seed: 1,
    edits: edit(`${PARTITION}/state/ids/add-ids.ts`, 'end - following - 1', 'end - 1'),
  },
  {
    name: 'ids do not travel with a move',
    rule: 'id twice',
    actions: 'repeatMoved',
    seed: 1,
    edits: edit(
      `${PARTITION}/state/group-parts.ts`,
      'finish(readMovedIds(record))',
      'finish(readMovedIds(record)).slice(0, 0)',
    ),
  },
  {
    name: 'a group with a live id ends',
    rule: 'id twice',
    actions: 'repeatRemoved',
    seed: 1,
    edits: edit(`${PARTITION}/state/group-parts.ts`, '(group) => ids.has(group)', '() => false'),
  },
  {
    name: 'an id expires while its step is outstanding',
    rule: 'id twice',
    actions: 'repeatParked',
    seed: 1,
    edits: [
      ...edit(`${PARTITION}/state/ids/id-table.ts`, 'hasMessage && isUnsettled(', 'false && isUnsettled('),
      ...edit(
        `${PARTITION}/state/ids/id-table.ts`,
        'fresh.check(lastSequenceIn(row) > 0',
        'fresh.check(false',
      ),
    ],
  },
  {
    name: 'a moved id expires while its step is outstanding',
    rule: 'id twice',
    actions: 'repeatParked',
    seed: 1,
    edits: edit(`${PARTITION}/leader/ids/moved-id-expiry.ts`, "answer === 'unsettled'", 'false'),
  },
  {
    name: 'ids outlive their window',
    rule: 'left over',
    actions: 'call',
    seed: 1,
    edits: edit(`${PARTITION}/leader/leader.ts`, 'idExpiry.start();', ''),
  },
  {
    name: 'a deletion removes the ids',
    rule: 'id twice',
    actions: 'repeatDeleted',
    seed: 1,
    edits: edit(`${PARTITION}/state/delete-command.ts`, 'if (!deletion.keepsIds) ', ''),
  },
  {
    name: 'a deletion keeps the replies',
    rule: 'deleted',
    actions: 'repeatDeleted',
    seed: 1,
    edits: edit(`${PARTITION}/state/delete-command.ts`, 'state.replies.deleteGroup(', 'void ('),
  },
  {
    name: 'a replay replaces the first reply',
    rule: 'first reply',
    actions: 'repeatRewound',
    seed: 1,
    edits: edit(
      `${PARTITION}/state/replies/reply-table.ts`,
      'if (this.#index.find(subscription, offset) >= 0) continue;',
      'if (this.#index.find(subscription, offset) >= 0) this.#delete(this.#index.find(subscription, offset));',
    ),
  },
  {
    name: 'a caller waits for a parked group',
    rule: 'blocked',
    actions: 'repeatParked',
    seed: 1,
    edits: edit(
      `${PARTITION}/leader/replies/reply-verdict.ts`,
      "blockage === '' ? null : blocked(blockage)",
      'null',
    ),
  },
];
