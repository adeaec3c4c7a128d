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

const edit = (file: string, find: string, replace: string): readonly Edit[] => [
  { file: `broker/src/${file}.ts`, find, replace },
];
const SUBSCRIPTION = 'partition/subscription';

export const mutants: readonly OperationMutant[] = [
  {
    name: 'a clock that is ahead removes fresh messages',
    rule: 'too early',
    actions: 'send,clockJump',
    seed: 1,
    edits: edit(
      'node/node-clock',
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
      'node/node-clock',
      '? shown : Math.round(time);',
      '? shown : Math.min(shown, Math.round(time));',
    ),
  },
  {
    name: 'a single node believes its clock after a restart',
    rule: 'too early',
    actions: 'send,clockJump,kill',
    seed: 1,
    edits: edit('node/node-clock', 'this.#gaps.step(last, time);', ''),
  },
  {
    name: 'messages with stamps from the future stay until then',
    rule: 'left over',
    actions: 'send,clockJump,kill',
    seed: 1,
    edits: edit('partition/future-stamps', 'return old?.offset ?? 0;', 'return 0;'),
  },
  {
    name: 'a single node counts a long jump as age',
    rule: 'too early',
    actions: 'send,clockJump,kill',
    seed: 1,
    edits: edit('node/time-gaps', 'if (to > from) gaps.push([from, to]);', ''),
  },
  {
    name: 'age removes the messages of a parked group',
    rule: 'retention',
    actions: 'poison,explain,retentionByAge,wait',
    seed: 1,
    edits: edit('partition/retention-check', 'needed, waiting);', 'needed);'),
  },
  {
    name: 'age removes the later messages of a parked group that has moved',
    rule: 'retention',
    actions: 'poison,explain,move,retentionByAge,wait',
    seed: 2,
    edits: edit(`${SUBSCRIPTION}/waiting-groups`, 'if (!isFree) yield*', 'if (false) yield*'),
  },
  {
    name: 'age removes the messages of a paused subscription',
    rule: 'retention',
    actions: 'send,pauseAll,retentionByAge,wait',
    seed: 1,
    edits: edit(`${SUBSCRIPTION}/waiting-groups`, 'settings().paused || ', ''),
  },
  {
    name: 'age removes waiting messages as soon as their group may go on',
    rule: 'retention',
    actions: 'poison,explain,retry,retentionByAge,wait,killConsumer',
    seed: 1,
    edits: edit(`${SUBSCRIPTION}/needed-records`, 'return noted.continuedAt >= since;', 'return false;'),
  },
  {
    name: 'a removed message is delivered again after a skip',
    rule: 'removed',
    actions: 'poison,send,retentionBySize,skip,wait',
    seed: 1,
    edits: edit(
      `${SUBSCRIPTION}/group-intake`,
      '    cutBefore(run, state.lowWatermark);',
      'if (!isDense(this.#groups, run.key)) cutBefore(run, state.lowWatermark);',
    ),
  },
  {
    name: 'removed messages are delivered from the read-ahead',
    rule: 'removed',
    actions: 'send,retentionByAge,consumersAway',
    seed: 1,
    edits: edit(
      `${SUBSCRIPTION}/record-scan`,
      'if (this.#droppedTo < lowWatermark) dropRemoved(groups);',
      '',
    ),
  },
  {
    name: 'an explanation shows a later message as the failed one',
    rule: 'explain',
    actions: 'poison,retentionBySize,explain',
    seed: 2,
    edits: edit(
      `${SUBSCRIPTION}/group-explanation`,
      'first === undefined || !isHeadGone(key, row, first, state.lowWatermark)',
      'true',
    ),
  },
  {
    name: 'a group that had a dead letter never ends',
    rule: 'left over',
    actions: 'poison,deadLetters',
    seed: 1,
    edits: edit('partition/open-partition', 'knowsEnd: hasSafeguards,', 'knowsEnd: () => false,'),
  },
  {
    name: 'routes stay after a crash during the clean-up',
    rule: 'left over',
    actions: 'send,retentionByAge,groupExpiry,killAfterGroupEnd,wait',
    seed: 1,
    edits: edit(
      'partition/group-expiry',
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
      'partition/unused-routes',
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
      `${SUBSCRIPTION}/dead-letter-sender`,
      "{ result: { type: 'recount' }, sequence: sequence - 1 }",
      '{ result: await this.#send({ ...letter, producerSequence: sequence }), sequence }',
    ),
  },
  {
    name: 'a move ends a pause',
    rule: 'paused',
    actions: 'send,move,move,pause,resume',
    seed: 1,
    edits: edit('partition/group-move', 'record, isPaused(number))', 'record, false)'),
  },
  {
    name: 'a discard drops only a part of a moved group',
    rule: 'settled',
    actions: 'poison,move,discard',
    seed: 1,
    edits: edit(`${SUBSCRIPTION}/group-operator`, "action.type === 'discard' && later.has(key)", 'false'),
  },
  {
    name: "moves take entries from a group's list of actions",
    rule: 'action list',
    actions: 'poison,move,skip,listActions',
    seed: 1,
    edits: edit(
      `${SUBSCRIPTION}/group-administration`,
      'group === null || name === group',
      'group === null || key === keyOf(dispatcher, group)',
    ),
  },
];
