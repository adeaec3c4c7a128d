/** Ways to store a send with an id twice, or to give its repeat a wrong answer. */
import { expect } from 'vitest';
import type { Mistake } from '../../../testkit/test/mutants/mistakes.ts';
import { ROUND, WINDOW } from '../partition/leader/ids/sending.ts';

type Library = typeof import('./library.ts');

const CHECKER = 'partition/leader/append/run-checker.ts';
const PLANNER = 'partition/leader/append/entry-planner.ts';
const TABLE = 'partition/state/ids/id-table.ts';
const MOVED = 'partition/leader/ids/moved-id-expiry.ts';
const TIMES = 'partition/leader/ids/review-times.ts';
const X = { id: 'x' };
const SLEEPY = { settings: { groupTtlMs: 2_000, cleanupIntervalMs: 1_000 } };

export const idMistakes: readonly Mistake<Library>[] = [
  {
    title: "a producer's retry is a duplicate, and another producer's repeat takes no sequence",
    check: async ({ idTopic }) => {
      const { send } = await idTopic();
      const first = { ...X, sequence: 1 };
      expect([await send(first, 7), await send(first, 7)]).toEqual(['stored 0/1', 'duplicate 0/1']);
      expect([await send(first, 8), await send({ sequence: 1 }, 8)]).toEqual(['repeat 0/1', 'stored 1/2']);
    },
    mutants: [
      {
        file: CHECKER,
        find: 'if (verdict !== VERDICT_TAKE) return verdict;',
        replace: 'if (verdict !== VERDICT_TAKE && !hasId(batch.ids, run)) return verdict;',
      },
    ],
  },
  {
    title: 'a repeat gets its receipt although its expected sequence is taken',
    check: async ({ idTopic }) => {
      const { send } = await idTopic();
      await send({ ...X, expected: 1 });
      expect(await send({ ...X, expected: 1 })).toBe('repeat 0/1');
      expect(await send({ id: 'y', expected: 1 })).toBe('SEQUENCE_CONFLICT');
    },
    mutants: [
      {
        file: CHECKER,
        find: 'return original === null ?',
        replace: 'return original === null || this.#checkExpectation(batch, run) !== VERDICT_TAKE ?',
      },
    ],
  },
  {
    title: 'a repeat finds an original in flight, and has no receipt if that gets lost',
    check: async ({ idTopic }) => {
      const { at, begin, done, send } = await idTopic();
      const { clock, shard } = at();
      expect(await done(Promise.all([begin([X]), begin([X])]))).toEqual(['stored 0/1', 'repeat 0/1']);
      const original = begin([{ id: 'y' }]);
      clock.turn();
      const repeat = begin([{ id: 'y' }]);
      clock.turn();
      shard.lose(shard.committed);
      expect(await done(Promise.all([original, repeat]))).toEqual(['NOT_LEADER', 'NOT_COMMITTED']);
      shard.leadConfirmed();
      expect(await send({ id: 'y' })).toBe('stored 1/2');
    },
    mutants: [
      { file: CHECKER, find: 'this.#pendingIds.find(this.group, ids, run)', replace: 'null' },
      { file: CHECKER, find: 'this.inFlight = pending !== null;', replace: 'this.inFlight = false;' },
    ],
  },
  {
    title: 'an entry that Raft refuses leaves no id behind',
    check: async ({ idTopic }) => {
      const { at, send } = await idTopic();
      await send({});
      at().shard.refuseWith = 'notLeader';
      expect(await send(X)).toBe('NOT_LEADER');
      at().shard.refuseWith = null;
      expect(await send(X)).toBe('stored 1/2');
    },
    mutants: [{ file: PLANNER, find: 'this.#ids.rollBack(this.#firstId);', replace: '' }],
  },
  {
    title: 'other values under an id are refused, and each group has its own ids',
    check: async ({ idTopic }) => {
      const { send } = await idTopic();
      await send(X);
      const runs = [
        { ...X, values: [':other'] },
        { ...X, group: 'b' },
      ];
      expect(await send(runs)).toBe('ID_REUSED, stored 1/1');
    },
    mutants: [{ file: CHECKER, find: 'if (original.rows[', replace: 'if (false && original.rows[' }],
  },
  {
    title: 'a repeat changes no timer',
    check: async ({ batchWithIds, idTopic, set }) => {
      const { at, done } = await idTopic();
      const { clock, partition } = at();
      for (const name of ['first', 'second']) {
        const timers = [{ timersOnly: false, changes: [set(name, WINDOW)] }];
        await done(partition.append({ ...batchWithIds([X]), timers }, clock.time + 1_000));
      }
      expect([partition.highWatermark, partition.timerFigures().pending]).toEqual([1, 1]);
    },
    mutants: [
      {
        file: PLANNER,
        find: 'verdict === VERDICT_TAKE && timers !== null',
        replace: '(verdict === VERDICT_TAKE || verdict === VERDICT_REPEAT) && timers !== null',
      },
    ],
  },
  {
    title: 'a full group or partition refuses new ids, and forgets none',
    check: async ({ idTopic }) => {
      const { begin, done, send } = await idTopic({ config: { groupIdsMax: 2, idsMax: 3, sharedIdsMax: 0 } });
      await send(X);
      const together = Promise.all([begin([{ id: 'y' }]), begin([{ id: 'z' }])]);
      expect(await done(together)).toEqual(['stored 1/2', 'TOO_MANY_IDS']);
      const others = ['b', 'c'].map((group) => ({ ...X, group }));
      expect(await send(others)).toBe('stored 2/1, TOO_MANY_IDS');
      expect([await send(X), await send({})]).toEqual(['repeat 0/1', 'stored 3/3']);
    },
    mutants: [
      { file: CHECKER, find: 'ids.size + this.#pendingIds.size', replace: 'ids.size' },
      { file: CHECKER, find: ' + this.#pendingIds.countOf(this.group)', replace: '' },
    ],
  },
  {
    title: 'an id lasts for its whole window, and then gives its memory back',
    check: async ({ idTopic }) => {
      const { at, counts, handle, pass, send } = await idTopic();
      const empty = at().partition.idFigures();
      await pass(900);
      await send(X);
      await handle();
      await pass(WINDOW - 100);
      expect(counts()).toEqual([1]);
      await pass(1_500);
      expect(at().partition.idFigures()).toEqual(empty);
      expect(await send(X)).toBe('stored 1/2');
    },
    mutants: [{ file: 'partition/state/ids/id-row.ts', find: 'Math.ceil(', replace: 'Math.floor(' }],
  },
  {
    title: 'an id outlasts its outstanding step by a window, and holds up no other id',
    check: async ({ idTopic }) => {
      const { counts, handle, pass, send } = await idTopic();
      await send([X, { ...X, group: 'b' }]);
      await handle('b');
      await pass(3 * WINDOW - 1_000);
      expect([counts(), await send(X)]).toEqual([[1], 'repeat 0/1']);
      await handle('a');
      await pass(WINDOW);
      expect(await send(X)).toBe('repeat 0/1');
      await pass(WINDOW);
      expect(counts()).toEqual([0]);
    },
    mutants: [
      { file: TABLE, find: 'hasMessage && isUnsettled(', replace: 'false && isUnsettled(' },
      { file: TABLE, find: 'wasHeld = isHeldIn(row) || ', replace: 'wasHeld = ' },
    ],
  },
  {
    title: 'an id outlasts a step that comes just before the end of its window',
    check: async ({ idTopic }) => {
      const { handle, move, pass, send } = await idTopic({ partitions: 2 });
      const moved = { ...X, group: 'b' };
      await send([X, moved]);
      await move('b', 1);
      await pass(WINDOW - 2_000);
      for (const group of 'ab') await handle(group);
      await pass(2 * ROUND);
      expect([await send(X), await send(moved)]).toEqual(['repeat 0/1', 'repeat 1/1 in 0@1']);
    },
    mutants: [
      { file: TABLE, find: 'fresh.check(lastSequenceIn(row) > 0', replace: 'fresh.check(false' },
      { file: MOVED, find: '(!isChecked && lastStamp < times.halfBefore)', replace: 'false' },
    ],
  },
  {
    title: 'an id gets a further window if no leader could look at it during an outage',
    check: async ({ idTopic }) => {
      const { at, counts, handle, pass, send } = await idTopic();
      await send(X);
      await handle();
      at().isCurrent = false;
      await pass(3 * WINDOW);
      at().isCurrent = true;
      await pass(WINDOW - 2_000);
      expect(counts()).toEqual([1]);
      await pass(5_000);
      expect(counts()).toEqual([0]);
    },
    mutants: [{ file: TABLE, find: ' || stamp < times.overdueBefore', replace: '' }],
  },
  {
    title: 'a clock that others dispute removes no id',
    check: async ({ idTopic }) => {
      const { at, handle, pass, send } = await idTopic();
      await send(X);
      await handle();
      at().clockTrusted = false;
      at().clock.wall += WINDOW;
      await pass(2 * ROUND);
      expect(await send(X)).toBe('repeat 0/1');
    },
    mutants: [{ file: TIMES, find: '!clockTrusted() || ', replace: '' }],
  },
  {
    title: 'a stamp from the future keeps no id for ever',
    check: async ({ idTopic }) => {
      const { at, counts, handle, pass, send } = await idTopic();
      at().clock.wall += 1_000 * WINDOW;
      await send(X);
      at().clock.wall -= 1_000 * WINDOW;
      await handle();
      await pass(WINDOW);
      expect(counts()).toEqual([1]);
      await pass(2 * ROUND);
      expect(counts()).toEqual([0]);
    },
    mutants: [
      { file: TABLE, find: 'times.dueBefore || isAhead(stamp, times)', replace: 'times.dueBefore' },
      { file: TABLE, find: ' && !isAhead(stamp, times)', replace: '' },
    ],
  },
  {
    title: 'a group with an id sleeps, and outlives its last message',
    check: async ({ idTopic, lasting }) => {
      const { at, handle, pass, send } = await idTopic(SLEEPY);
      await send(X);
      await handle();
      await pass(ROUND);
      expect(at().partition.groupCount()).toBe(0);
      lasting.removeMessages(at());
      expect(await send(X)).toBe('repeat 0/1');
    },
    mutants: [
      {
        file: 'partition/state/group-life.ts',
        find: 'if (ids.has(lasting.record.group)) return false;',
        replace: '',
      },
      {
        file: 'partition/state/lasting-parts.ts',
        find: 'if (state.ids.has(group)) return true;',
        replace: '',
      },
    ],
  },
  {
    title: 'a group without messages ends only after its ids',
    check: async ({ idTopic, lasting, sleeping }) => {
      const { at, handle, pass, send } = await idTopic(SLEEPY);
      await send(X);
      await handle();
      lasting.removeMessages(at());
      await pass(WINDOW - 1_000);
      expect(await sleeping.find(at(), 'a')).toBe('a1');
      await pass(ROUND);
      expect(await sleeping.find(at(), 'a')).toBe('');
    },
    mutants: [
      { file: 'partition/state/group-parts.ts', find: '(group) => ids.has(group)', replace: '() => false' },
    ],
  },
  {
    title: 'ids travel with their group, and name the stay that stored them',
    check: async ({ idTopic }) => {
      const { move, send } = await idTopic({ partitions: 2 });
      const pair = { id: 'y', values: [':1', ':2'] };
      await send([{ group: 'b' }, X]);
      await move('a', 1);
      await send(pair);
      await move('a', 0);
      expect([await send(X), await send(pair)]).toEqual(['repeat 1/1 in 0@1', 'repeat 0/2 in 1@2']);
      expect(await send({ id: 'y' })).toBe('ID_REUSED');
    },
    mutants: [{ file: 'partition/state/group-move.ts', find: 'leaving.push(known);', replace: '' }],
  },
  {
    title: 'a moved id outlasts its step in the old partition by a window',
    check: async ({ idTopic }) => {
      const { counts, handle, move, pass, send } = await idTopic({ partitions: 2 });
      await send(X);
      await move('a', 1);
      await pass(3 * WINDOW);
      expect(await send(X)).toBe('repeat 0/1 in 0@1');
      await handle('a', 0);
      await pass(WINDOW);
      expect(counts()).toEqual([1, 1]);
      await pass(WINDOW + 4 * ROUND);
      expect(counts()).toEqual([0, 0]);
    },
    mutants: [
      { file: MOVED, find: "answer === 'unsettled'", replace: 'false' },
      { file: MOVED, find: 'isOutstanding || isHeld || ', replace: 'isOutstanding || ' },
      { file: MOVED, find: '(question) => !kept.has(question)', replace: '() => true' },
    ],
  },
  {
    title: 'the youngest of the moved ids has its whole window',
    check: async ({ idTopic }) => {
      const { handle, move, pass, send } = await idTopic({ partitions: 2 });
      for (const id of ['old', 'young']) {
        await pass(WINDOW - ROUND);
        await send({ id });
        await handle();
      }
      await move('a', 1);
      await pass(WINDOW - 1_000);
      expect(await send({ id: 'young' })).toBe('repeat 1/2 in 0@1');
    },
    mutants: [{ file: MOVED, find: 'lastStamp < times.dueBefore ?', replace: 'true ?' }],
  },
  {
    title: 'a sealed stay keeps its ids until the route has changed',
    check: async ({ idTopic }) => {
      const { move, pass, send } = await idTopic({ partitions: 3 });
      await send(X);
      await move('a', 1, false);
      await pass(WINDOW + 2 * ROUND);
      await move('a', 2);
      expect(await send(X)).toBe('repeat 0/1 in 0@1');
    },
    mutants: [{ file: MOVED, find: 'epoch !== 0 && epoch <= ', replace: 'false && epoch <= ' }],
  },
  {
    title: 'a deleted group keeps its ids',
    check: async ({ idTopic }) => {
      const topic = await idTopic();
      const runs = [X, { ...X, group: 'b' }];
      await topic.send(runs);
      await topic.delete('a');
      expect(await topic.send(runs)).toBe('repeat 0/1, repeat 1/1');
    },
    mutants: [{ file: 'partition/state/delete-command.ts', find: 'if (!deletion.keepsIds) ', replace: '' }],
  },
];
