/** Ways in which retention could lose messages, miscount them, or refuse wrongly. */
import { edit, type OperationMutant } from '../operations/mutants.ts';

const HOLDS = 'broker/src/partition/leader/retention/holds.ts';
const FIRST_UNSETTLED = 'broker/src/partition/leader/retention/first-unsettled.ts';
const RETENTION = 'broker/src/partition/leader/retention/retention.ts';
const GATE = 'broker/src/partition/leader/retention/backlog-gate.ts';

export const mutants: readonly OperationMutant[] = [
  {
    name: 'retention ignores a subscription without a consumer',
    rule: 'retention',
    actions: 'outage',
    seed: 1,
    edits: edit(HOLDS, '({ id }) => !definitions.wasDeleted(id)', '(one) => one.sessions.size > 0'),
  },
  {
    name: "the size limit removes a parked group's messages",
    rule: 'retention',
    actions: 'limit',
    seed: 1,
    edits: edit(
      RETENTION,
      '|| segment.nextOffset > neededFrom',
      '|| (!tooMuch && segment.nextOffset > neededFrom)',
    ),
  },
  {
    name: 'retention waits only for groups that are not behind',
    rule: 'retention',
    actions: 'limit',
    seed: 1,
    edits: edit(FIRST_UNSETTLED, 'offset <= Math.min(end, state.lastOffsetOf(key))', 'false'),
  },
  {
    name: 'messages expire too early',
    rule: 'retention',
    actions: 'expiry',
    seed: 1,
    edits: edit(HOLDS, 'expiryOf(view, retentionMs)', 'expiryOf(view, retentionMs) * 0.7'),
  },
  {
    name: 'messages never expire',
    rule: 'left over',
    actions: 'expiry',
    seed: 1,
    edits: edit(HOLDS, 'expiryOf(view, retentionMs)', 'Infinity'),
  },
  {
    name: 'a lost message is not counted',
    rule: 'lost',
    actions: 'expiry',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/dispatch/uncommitted-progress.ts',
      'this.lost += messages;',
      'this.lost += Math.max(0, messages - 1);',
    ),
  },
  {
    name: 'a partition at its size limit refuses nobody',
    rule: 'not refused',
    actions: 'limit',
    seed: 1,
    edits: edit(HOLDS, 'sizeRatio >= 1 && hasExpiryLevel()', 'false'),
  },
  {
    name: 'a partition refuses far below its size limit',
    rule: 'refused',
    actions: 'limit',
    seed: 1,
    edits: edit(HOLDS, 'sizeRatio >= 1 && hasExpiryLevel()', 'sizeRatio >= 0.25'),
  },
  {
    name: 'a partition goes on refusing after the repair',
    rule: 'refused',
    actions: 'limit',
    seed: 1,
    edits: edit(GATE, 'const CLOSED_MILLISECONDS = 20;', 'const CLOSED_MILLISECONDS = 60_000;'),
  },
];
