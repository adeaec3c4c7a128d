/** Faults that arise where features meet, put into the broker on purpose. */
import type { Edit, Mutant } from '../mutants/mutants.ts';

export interface OperationMutant extends Mutant {
  /** The rule that it breaks, as a regular expression. */
  readonly rule: string;
  /** The simulation draws only from these, so that a few seeds are enough. */
  readonly actions: string;
  /** The search begins here. A seed that finds the fault saves time. */
  readonly seed: number;
}

export const edit = (file: string, find: string, replace: string): readonly Edit[] => [
  { file, find, replace },
];

/** A send or a look-up can be the first to meet a sleeping group that was lost. */
const ORDER_OR_FOUND = '(?:order|found)';

export const mutants: readonly OperationMutant[] = [
  {
    name: 'the timers of a leader outlive its term',
    rule: 'old term',
    actions: 'send,cutOff',
    seed: 1,
    edits: edit('broker/src/runtime/tasks/scope.ts', 'for (const cancel of this.#pending) cancel();', ''),
  },
  {
    name: 'a part of the leader listens past its term',
    rule: 'old term',
    actions: 'send,cutOff',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/sleep/group-sleep.ts',
      'options.term.listen',
      'options.state.listen',
    ),
  },
  {
    name: 'a leader proposes a last command after its step-down',
    rule: 'old term',
    actions: 'send,cutOff',
    seed: 1,
    edits: [
      ...edit('broker/src/partition/leader/term/term.ts', 'if (!this.isConfirmed) return NOT_LEADER;', ''),
      ...edit(
        'broker/src/partition/leader/leader.ts',
        'this.term = term;',
        'this.term = term; term.onEnd(() => options.clock.soon(() => term.propose(new Uint8Array(2))));',
      ),
    ],
  },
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
    edits: edit('broker/src/partition/leader/term/future-stamps.ts', 'return old?.offset ?? 0;', 'return 0;'),
  },
  {
    name: 'a single node counts a long jump as age',
    rule: 'too early',
    actions: 'send,clockJump,kill',
    seed: 1,
    edits: edit('broker/src/node/clock/time-gaps.ts', 'if (to > from) gaps.push([from, to]);', ''),
  },
  {
    name: 'retention does not wait for a paused subscription',
    rule: 'retention',
    actions: 'send,pauseAll,retentionByAge,wait',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/retention/holds.ts',
      '!definitions.wasDeleted(id))',
      '!definitions.wasDeleted(id) && !definitions.subscriptionById(id)?.paused)',
    ),
  },
  {
    name: 'a removed message is delivered again after a skip',
    // The message is both removed and settled, and either rule can see it first.
    rule: '(?:removed|settled)',
    actions: 'poison,send,expiry,retentionByAge,skip,wait',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/dispatch/group-intake.ts',
      '    cutBefore(run, state.lowWatermark);',
      'if (!state.isDense(run.key)) cutBefore(run, state.lowWatermark);',
    ),
  },
  {
    name: 'removed messages are delivered from the read-ahead',
    rule: 'removed',
    actions: 'send,expiry,retentionByAge,consumersAway',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/dispatch/record-scan.ts',
      'if (this.#droppedTo < lowWatermark) groups.dropRemoved();',
      '',
    ),
  },
  {
    name: 'an explanation shows a later message as the failed one',
    rule: 'explain',
    actions: 'poison,expiry,retentionByAge,explain,wait',
    seed: 2,
    edits: edit(
      'broker/src/partition/leader/operator/group-explanation.ts',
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
      'broker/src/partition/leader/expiry/group-expiry.ts',
      "leaderKeepReasons(this.#options, 'end')",
      "leaderKeepReasons(this.#options, 'forget')",
    ),
  },
  {
    name: 'routes stay after a crash during the clean-up',
    rule: 'left over',
    actions: 'send,retentionByAge,groupExpiry,killAfterGroupEnd,wait',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/expiry/group-expiry.ts',
      'if (this.#options.remover.isIdle) await this.#options.unusedRoutes.search();',
      '',
    ),
  },
  {
    name: 'the route of a refused first send stays',
    rule: 'left over',
    actions: 'refusedFirstSend',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/routes/unused-routes.ts',
      'Math.max(acrossTerms.unusedRouteEpoch, state.highestForgotten)',
      'state.highestForgotten',
    ),
  },
  {
    name: 'a dead letter is stored twice if its topic has forgotten the group',
    rule: 'stored once',
    actions: 'poison,deadLetters,letterRetention,groupExpiry,killAfterLetter,wait',
    seed: 6,
    edits: edit(
      'broker/src/partition/leader/dispatch/dead-letter-sender.ts',
      "{ result: { type: 'recount' }, sequence: sequence - 1 }",
      '{ result: await this.#send({ ...letter, producerSequence: sequence }), sequence }',
    ),
  },
  {
    name: 'a move ends a pause',
    rule: 'paused',
    actions: 'send,move,move,pause,resume',
    seed: 1,
    edits: edit('broker/src/partition/state/group-move.ts', 'number >= 0 && isNeeded(number)', 'false'),
  },
  {
    name: 'a discard drops only a part of a moved group',
    rule: 'settled',
    actions: 'poison,move,discard',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/operator/group-operator.ts',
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
      'broker/src/partition/leader/operator/group-administration.ts',
      'group === null || name === group',
      'group === null || key === keyOf(dispatcher, group)',
    ),
  },
  {
    name: 'a woken group uses its last sequence again',
    rule: 'order',
    actions: 'send,send,idle',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/group-life.ts',
      'group, record.lastSequence,',
      'group, record.lastSequence - 1,',
    ),
  },
  {
    name: 'a search takes the oldest record of a sleeping group',
    rule: 'order',
    actions: 'send,send,idle',
    seed: 1,
    edits: edit(
      'broker/src/partition/sleep/record-search.ts',
      'Math.max(highest, index)',
      '(read.size > 0 ? 0 : Math.min(highest || index, index))',
    ),
  },
  {
    name: 'a cached record outlives the next sleep of its group',
    rule: 'order',
    actions: 'send,send,idle',
    seed: 1,
    edits: edit(
      'broker/src/partition/sleep/sleeping-groups.ts',
      'slept: (command) => {\n        this.#recent.outdate(command);',
      'slept: (command) => {',
    ),
  },
  {
    name: 'a group that changed while it was awake sleeps with its old record',
    rule: 'order',
    actions: 'send,send,idle',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/sleep/group-sleep.ts',
      'this.woken.get(group) === this.#options.state.records.lastOffset(group)',
      'this.woken.has(group)',
    ),
  },
  {
    name: "a new group gets a sleeping group's number",
    rule: ORDER_OR_FOUND,
    actions: 'send,idle,getRoute',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/sleep-summary.ts',
      'group < this.numbersEnd &&',
      'group < this.numbersEnd - 1 &&',
    ),
  },
  {
    name: 'a missing value of the index counts as an empty one',
    rule: ORDER_OR_FOUND,
    actions: 'send,idle,damageIndex,getRoute',
    seed: 1,
    edits: edit(
      'broker/src/partition/sleep/index-table.ts',
      'const bytes = stored.get(this.last);',
      'const bytes = stored.get(this.last); if (bytes === undefined) return;',
    ),
  },
  {
    name: 'the filters do not learn of groups that go to sleep',
    rule: ORDER_OR_FOUND,
    actions: 'send,idle,getRoute',
    seed: 1,
    edits: edit('broker/src/partition/sleep/index-table.ts', 'filter.add(bucket, hash);', ''),
  },
  {
    name: 'the index answers while it is being built',
    rule: ORDER_OR_FOUND,
    actions: 'send,idle,damageIndex,killAfterWake,getRoute',
    seed: 1,
    edits: edit(
      'broker/src/partition/sleep/sleep-index.ts',
      "this.#phase !== 'building' || undefined",
      'true',
    ),
  },
  {
    name: 'a sleeping group gets its route back with a new epoch',
    rule: 'order',
    actions: 'send,send,idle',
    seed: 1,
    edits: edit('broker/src/meta/commands/routes.ts', 'old?.[1] ?? index', 'index'),
  },
  {
    name: 'a pin or the load decides where a sleeping group wakes',
    rule: 'order',
    actions: 'send,send,idle',
    seed: 1,
    edits: edit('broker/src/meta/commands/routes.ts', 'old?.[0] ?? place', 'place'),
  },
  {
    name: "meta forgets the other partitions' sleeping groups",
    rule: ORDER_OR_FOUND,
    actions: 'send,idle,getRoute',
    seed: 1,
    edits: edit('broker/src/meta/commands/routes.ts', 'Math.max(indexes[at] ?? 0,', 'Math.max(0,'),
  },
  {
    name: 'a read takes a sleeping group for one without messages',
    rule: 'found',
    actions: 'send,idle,readGroup',
    seed: 1,
    edits: edit('broker/src/partition/read/log-reader.ts', 'names.has(groupOfKey(key)) &&', 'key > 0 &&'),
  },
  {
    name: "meta's image loses that groups sleep",
    rule: ORDER_OR_FOUND,
    actions: 'send,idle,powerCut,getRoute',
    seed: 1,
    edits: edit('broker/src/meta/image.ts', 'routes.sleepProgress = content.sleepMarks?.[topic.id];', ''),
  },
  {
    name: 'a group that has moved here sleeps without its earlier stays',
    rule: 'order',
    actions: 'send,idle,move,reset',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/group-life.ts',
      'state.records.setStays(group, parts.earlier);',
      '',
    ),
  },
  {
    name: 'the index believes a value with a wrong checksum',
    rule: ORDER_OR_FOUND,
    actions: 'send,idle,damageIndex,getRoute',
    seed: 1,
    edits: edit(
      'broker/src/partition/sleep/index-table.ts',
      ' || checksumOf(bytes) !== this.#checksums[bucket]',
      '',
    ),
  },
  {
    name: 'a timer fires behind a cancel that is in flight',
    rule: 'timer cancelled',
    actions: 'payOrder',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/timers/timer-firing.ts',
      'appender.timers.of(group)',
      'state.timers.of(group)',
    ),
  },
  {
    name: "a leader fires timers by its machine's clock",
    rule: 'timer early',
    actions: 'leaveTimer,clockJump',
    seed: 1,
    edits: [
      ...edit(
        'broker/src/node/clock/node-clock.ts',
        'majorityTime(): number | null {',
        'shown() { return this.#machine.wallTime(); } majorityTime() {',
      ),
      ...edit(
        'broker/src/partition/leader/timers/timer-firing.ts',
        'null : agreedTime(clock)',
        'null : clock.shown()',
      ),
    ],
  },
  {
    name: 'a move leaves timers behind',
    rule: 'timer lost',
    actions: 'leaveTimer,move',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/group-parts.ts',
      'writeTimers(record, timers.of(group))',
      'writeTimers(record, [])',
    ),
  },
  {
    name: "a partition's image has no timers",
    rule: '(?:timer lost|restore)',
    actions: 'leaveTimer,powerCut,backup',
    seed: 1,
    edits: edit('broker/src/partition/state/image-sections.ts', 'write = timers.image();', 'write = null;'),
  },
  {
    name: "firing removes only the first of a group's due timers",
    rule: 'timer twice',
    actions: 'leaveTimer,kill',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/timers/timer-batch.ts',
      'removalOf(name, origin)',
      'removalOf(timers[0].name, timers[0].origin)',
    ),
  },
  {
    name: 'postponing counts a failure',
    rule: 'postponed',
    actions: 'leaveTimer',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/dispatch/settlements.ts',
      'rows.setFailures(row, keepsFailures ? rows.failures(row) : 0, milliseconds);',
      'rows.setFailures(row, rows.failures(row) + 1, milliseconds);',
    ),
  },
  {
    name: 'a group ends although it has a state',
    rule: 'state',
    actions: 'transfer,idle,retentionByAge,wait',
    seed: 1,
    edits: edit('broker/src/partition/state/group-parts.ts', 'state.steps.hasState(group)', 'false'),
  },
  {
    name: 'an account wakes without its state',
    rule: 'state',
    actions: 'transferAsleep,transfer',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/group-life.ts',
      'for (const pointer of state.sleep.lasting.validStates(lasting))',
      'for (const pointer of [])',
    ),
  },
  {
    name: 'an account whose state was set sleeps with its old state',
    rule: '(?:state|operator)',
    actions: 'setStateAsleep,transfer',
    seed: 5,
    edits: [
      ...edit(
        'broker/src/partition/state/group-life.ts',
        'restoreGroup(state, record, parts.isFormer);',
        'restoreGroup(state, record, parts.isFormer); (state.woke ??= new Map()).set(group, lasting);',
      ),
      ...edit(
        'broker/src/partition/state/lasting-parts.ts',
        'steps.pointer(id, group) as StatePointer;',
        `(state.woke?.get(group)?.record.lastOffset === records.lastOffset(group) &&
          state.woke.get(group).parts.states[0]) || steps.pointer(id, group);`,
      ),
    ],
  },
  {
    name: 'the old record of a closed account brings its state back',
    rule: '(?:state|order)',
    actions: 'closeAsleep,retentionByAge,wait',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/group-life.ts',
      'state.sleep.lasting.isLive(record) && !hasEnded',
      '!state.names.has(record.group) && !hasEnded',
    ),
  },
  {
    name: 'a reset with clear misses sleeping states',
    rule: 'operator',
    actions: 'resetClearAsleep,transfer',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/apply-subscription.ts',
      'state.sleep.lasting.clearStates(',
      "if (position.type === 'drop') state.sleep.lasting.clearStates(",
    ),
  },
  {
    name: 'the sleeping states of a deleted subscription stay',
    rule: 'left over',
    actions: 'unsubscribeAsleep,transfer',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/apply-subscription.ts',
      'state.sleep.lasting.clearStates(',
      "if (position.type !== 'drop') state.sleep.lasting.clearStates(",
    ),
  },
  {
    name: 'retention ignores sleeping states',
    rule: 'lasting',
    actions: 'retentionAsleep,transfer',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/retention/state-carrier.ts',
      ", sleep.lasting.first('firstIndex'))",
      ')',
    ),
  },
  {
    name: 'sleeping states are never copied forward',
    rule: 'freed',
    actions: 'retentionAsleep,transfer,transfer,transfer,transfer',
    seed: 1,
    edits: edit('broker/src/partition/leader/retention/state-carrier.ts', ', this.#carrySleeping(end)]', ']'),
  },
  {
    name: 'the number of a group that sleeps with a state becomes free',
    rule: 'lasting',
    actions: 'transferAsleep,transfer',
    seed: 1,
    edits: edit('broker/src/partition/state/sleep-summary.ts', ' || this.#lastingCounts.has(range)', ''),
  },
  {
    name: 'a sleeping group does not wake for its timer',
    rule: 'timer lost',
    actions: 'farTimer',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/sleep/scheduled-wakes.ts',
      'repeat(LOOK_MILLISECONDS, () => this.wakeForTimers()),',
      '',
    ),
  },
  {
    name: 'the sleeping stays of a moved group never end',
    rule: 'left over',
    actions: 'send,idle,move',
    seed: 1,
    edits: edit('broker/src/partition/leader/sleep/scheduled-wakes.ts', 'await this.reviewMoved();', ''),
  },
  {
    name: 'the list of states leaves out sleeping groups',
    rule: 'list',
    actions: 'transfer,idle',
    seed: 2,
    edits: edit(
      'broker/src/partition/leader/steps/state-page.ts',
      'record === undefined && !state.names.has(number)',
      '!state.names.has(number)',
    ),
  },
  {
    name: 'a reset gives a consumer deleted messages',
    rule: 'deleted',
    actions: 'deleteUser,resetUsers',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/dispatch/group-intake.ts',
      'if (!progress.isDeleted(run)) return false;',
      'return false;',
    ),
  },
  {
    name: 'a restored node forgets deletions',
    rule: 'deleted',
    actions: 'deleteUser,sendToUser,backup',
    seed: 1,
    edits: edit('broker/src/partition/state/image-sections.ts', 'tables.deleted = yield*', 'yield*'),
  },
  {
    name: 'a resumed follower misses one message',
    rule: 'follower',
    actions: 'follow,send',
    seed: 1,
    edits: edit(
      'client/src/reader/read-start.ts',
      'position: String(after)',
      "position: position.routeEpoch + ':' + (position.passed + 1)",
    ),
  },
  {
    name: 'the old partition of a moved group keeps its state for ever',
    rule: 'left over',
    actions: 'transfer,move',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/steps/step-cleaner.ts',
      'if (isUnused) await',
      'if (false) await',
    ),
  },
  {
    name: "a partition's image has no states",
    rule: 'state',
    actions: 'transfer,backup',
    seed: 1,
    edits: edit(
      'broker/src/partition/state/steps/steps-state.ts',
      'for (const [id, table] of tables) yield* table.write(writer.varint(id));',
      '',
    ),
  },
];
