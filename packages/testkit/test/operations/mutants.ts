/** Faults that arise where features meet, put into the broker on purpose. */
import type { Edit, Mutant } from '../mutants/mutants.ts';

interface OperationMutant extends Mutant {
  /** The rule that it breaks. */
  readonly rule: string;
  /** The simulation draws only from these, so that a few seeds are enough. */
  readonly actions: string;
  /** The search begins here. A seed that finds the fault saves time. */
  readonly seed: number;
}

const edit = (file: string, find: string, replace: string): readonly Edit[] => [{ file, find, replace }];

export const mutants: readonly OperationMutant[] = [
  {
    name: 'a clock that is ahead removes fresh messages',
    rule: 'too early',
    actions: 'send,clockJump',
    seed: 1,
    edits: edit(
      'broker/src/node/clock/node-clock.ts',
      'ago(milliseconds: number): number {',
      'ago(milliseconds: number): number { return this.#machine.wallTime() - milliseconds;',
    ),
  },
  {
    name: 'a leader whose clock is behind stamps new messages as old',
    rule: 'too early',
    actions: 'send,clockJump',
    seed: 1,
    edits: edit(
      'broker/src/node/clock/node-clock.ts',
      '? shown : Math.round(time);',
      '? shown : Math.min(shown, Math.round(time));',
    ),
  },
  {
    name: 'a single node believes its clock after a restart',
    rule: 'too early',
    actions: 'send,clockJump,kill',
    seed: 1,
    edits: edit('broker/src/node/clock/node-clock.ts', 'this.#gaps.step(last, time);', ''),
  },
  {
    name: 'messages with stamps from the future stay until then',
    rule: 'left over',
    actions: 'send,clockJump,kill',
    seed: 1,
    edits: edit('broker/src/partition/append/future-stamps.ts', 'return old?.offset ?? 0;', 'return 0;'),
  },
  {
    name: 'a single node counts a long jump as age',
    rule: 'too early',
    actions: 'send,clockJump,kill',
    seed: 1,
    edits: edit('broker/src/node/clock/time-gaps.ts', 'if (to > from) gaps.push([from, to]);', ''),
  },
  {
    name: 'age removes the messages of a parked group',
    rule: 'retention',
    actions: 'poison,explain,retentionByAge,wait',
    seed: 1,
    edits: edit('broker/src/partition/admin/retention/retention-check.ts', 'needed, waiting);', 'needed);'),
  },
  {
    name: 'age removes the later messages of a parked group that has moved',
    rule: 'retention',
    actions: 'poison,explain,move,retentionByAge,wait',
    seed: 2,
    edits: edit(
      'broker/src/partition/admin/retention/waiting-groups.ts',
      'if (!isFree) yield*',
      'if (false) yield*',
    ),
  },
  {
    name: 'age removes the messages of a paused subscription',
    rule: 'retention',
    actions: 'send,pauseAll,retentionByAge,wait',
    seed: 1,
    edits: edit('broker/src/partition/admin/retention/waiting-groups.ts', 'settings().paused || ', ''),
  },
  {
    name: 'age removes waiting messages as soon as their group may go on',
    rule: 'retention',
    actions: 'poison,explain,retry,retentionByAge,wait,killConsumer',
    seed: 1,
    edits: edit(
      'broker/src/partition/admin/remainders.ts',
      'return noted.continuedAt >= since;',
      'return false;',
    ),
  },
  {
    name: 'a removed message is delivered again after a skip',
    rule: 'removed',
    actions: 'poison,send,retentionBySize,skip,wait',
    seed: 1,
    edits: edit(
      'broker/src/partition/dispatch/group-intake.ts',
      '    cutBefore(run, state.lowWatermark);',
      'if (!state.isDense(run.key)) cutBefore(run, state.lowWatermark);',
    ),
  },
  {
    name: 'removed messages are delivered from the read-ahead',
    rule: 'removed',
    actions: 'send,retentionByAge,consumersAway',
    seed: 1,
    edits: edit(
      'broker/src/partition/dispatch/record-scan.ts',
      'if (this.#droppedTo < lowWatermark) groups.dropRemoved();',
      '',
    ),
  },
  {
    name: 'an explanation shows a later message as the failed one',
    rule: 'explain',
    actions: 'poison,retentionBySize,explain',
    seed: 2,
    edits: edit(
      'broker/src/partition/admin/group-explanation.ts',
      'first === undefined || !isHeadGone(key, row, first, state.lowWatermark)',
      'true',
    ),
  },
  {
    name: 'a group that had a dead letter never ends',
    rule: 'left over',
    actions: 'poison,deadLetters',
    seed: 1,
    edits: edit(
      'broker/src/partition/open-partition.ts',
      'leader, unusedRoutes, inUse }',
      'leader, unusedRoutes, inUse, hasSafeguards: () => false }',
    ),
  },
  {
    name: 'routes stay after a crash during the clean-up',
    rule: 'left over',
    actions: 'send,retentionByAge,groupExpiry,killAfterGroupEnd,wait',
    seed: 1,
    edits: edit(
      'broker/src/partition/append/group-expiry.ts',
      'if (!this.#isRemoving) await this.#options.unusedRoutes.search();',
      '',
    ),
  },
  {
    name: 'the route of a refused first send stays',
    rule: 'left over',
    actions: 'refusedFirstSend',
    seed: 1,
    edits: edit(
      'broker/src/partition/append/unused-routes.ts',
      'Math.max(this.#seenEpoch, state.highestForgotten)',
      'state.highestForgotten',
    ),
  },
  {
    name: 'a dead letter is stored twice if its topic has forgotten the group',
    rule: 'stored once',
    actions: 'poison,deadLetters,letterRetention,groupExpiry,killAfterLetter,wait',
    seed: 6,
    edits: edit(
      'broker/src/partition/dispatch/dead-letter-sender.ts',
      "{ result: { type: 'recount' }, sequence: sequence - 1 }",
      '{ result: await this.#send({ ...letter, producerSequence: sequence }), sequence }',
    ),
  },
  {
    name: 'a move ends a pause',
    rule: 'paused',
    actions: 'send,move,move,pause,resume',
    seed: 1,
    edits: edit('broker/src/partition/state/group-move.ts', 'record, isPaused(number))', 'record, false)'),
  },
  {
    name: 'a discard drops only a part of a moved group',
    rule: 'settled',
    actions: 'poison,move,discard',
    seed: 1,
    edits: edit(
      'broker/src/partition/admin/group-operator.ts',
      "action.type === 'discard' && later.has(key)",
      'false',
    ),
  },
  {
    name: "moves take entries from a group's list of actions",
    rule: 'action list',
    actions: 'poison,move,skip,listActions',
    seed: 1,
    edits: edit(
      'broker/src/partition/admin/group-administration.ts',
      'group === null || name === group',
      'group === null || key === keyOf(dispatcher, group)',
    ),
  },
];
