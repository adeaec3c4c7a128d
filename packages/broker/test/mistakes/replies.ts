/** The rules of replies at a partition's leader, each with the mistakes that break it. */
import { expect } from 'vitest';
import type { Mistake } from '../../../testkit/test/mutants/mistakes.ts';

type Library = typeof import('./library.ts');

const VERDICT = 'partition/leader/replies/reply-verdict.ts';
const WAITS = 'partition/leader/replies/reply-waits.ts';
const FINDER = 'partition/leader/replies/message-finder.ts';
const EXPIRER = 'partition/leader/replies/reply-expirer.ts';
const PROGRESS = 'partition/leader/dispatch/uncommitted-progress.ts';

export const replyMistakes: readonly Mistake<Library>[] = [
  {
    title: 'a caller gets its reply without a timer, and only after the commit',
    check: async ({ calls, turn }) => {
      const { setup, one } = await calls.withCalls();
      const caller = calls.wait(setup, await calls.send(setup, 'a'));
      calls.reply(one, 'yes');
      setup.clock.turn();
      expect([caller.text, setup.shard.log.length - setup.shard.committed]).toEqual(['waits', 1]);
      await turn(setup);
      expect([caller.text, setup.source.commandReads]).toEqual(['yes', 0]);
    },
    mutants: [
      { file: PROGRESS, find: 'if (this.#isUrgent) this.#nextFlush.soon();\n    else this', replace: 'this' },
    ],
  },
  {
    title: 'replies gather behind a command in flight, and follow it at once',
    check: async ({ calls, turn }) => {
      const { setup, one } = await calls.withCalls();
      const callers = [];
      for (const group of 'abc') callers.push(calls.wait(setup, await calls.send(setup, group)));
      const before = setup.shard.proposed;
      for (const value of 'ABC') {
        calls.reply(one, value);
        setup.clock.turn();
      }
      await turn(setup);
      expect([callers.map(({ text }) => text), setup.shard.proposed - before]).toEqual([[...'ABC'], 2]);
    },
    mutants: [
      { file: PROGRESS, find: 'isAwaited && this.#flights.length === 0', replace: 'isAwaited' },
      { file: PROGRESS, find: 'else if (this.#isUrgent) this.#nextFlush.soon();', replace: '' },
    ],
  },
  {
    title: 'in a step of several messages, each caller gets the reply to its own',
    check: async ({ calls }) => {
      const { setup, one } = await calls.withCalls();
      const receipts = [];
      for (const group of 'abaa') receipts.push(await calls.send(setup, group));
      const callers = receipts.map((receipt) => calls.wait(setup, receipt));
      one.open.splice(1, 1);
      calls.reply(one, 'first', null, '');
      await calls.review(setup);
      expect(callers.map(({ text }) => text)).toEqual(['first', 'waits', 'NO_REPLY', '']);
    },
    mutants: [
      {
        file: 'partition/leader/dispatch/step-replies.ts',
        find: '(pool.offset[run] as number) + place',
        replace: 'pool.offset[inFlight.first] + sequence - pool.sequence[inFlight.first]',
      },
    ],
  },
  {
    title: 'the first reply wins after a rewind, and after a reset',
    check: async ({ calls, pin }) => {
      const { setup, one, call, attach } = await calls.withCalls();
      const receipt = await calls.send(setup, 'a');
      calls.reply(one, 'first');
      await calls.review(setup);
      await call('act', 1, 'a', { ...calls.ACTOR, type: 'rewind', sequence: 1 });
      await calls.review(setup);
      calls.reply(one, 'second');
      await calls.review(setup);
      expect([(await calls.ask(setup, receipt)).text, setup.partition.replies.count]).toEqual(['first', 1]);
      setup.definitions.change(1, { generation: 2 });
      await pin(setup, 1, 2, { kind: 0, offset: 0, time: 0, clearsState: true });
      calls.reply(await attach(), 'third');
      await calls.review(setup);
      expect((await calls.ask(setup, receipt)).text).toBe('first');
    },
    mutants: [
      {
        file: 'partition/state/replies/reply-table.ts',
        find: 'if (this.#index.find(subscription, offset) >= 0) continue;',
        replace: '',
      },
      {
        file: 'partition/state/apply-subscription.ts',
        find: "if (position.type === 'drop') state.replies",
        replace: 'state.replies',
      },
    ],
  },
  {
    title: 'an acknowledgement that is not committed gives no NO_REPLY',
    check: async ({ calls, nextLeader, pass, turn }) => {
      const { setup, one, attach } = await calls.withCalls();
      const receipt = await calls.send(setup, 'a');
      const caller = calls.wait(setup, receipt);
      setup.shard.commit = () => {};
      calls.reply(one, null);
      await calls.review(setup);
      expect(caller.text).toBe('waits');
      delete setup.shard.commit;
      setup.shard.lose(setup.shard.committed);
      await nextLeader(setup);
      const again = calls.wait(setup, receipt);
      const next = await attach();
      await pass(setup, 2_000);
      calls.reply(next, 'late');
      await turn(setup);
      expect([caller.text, again.text]).toEqual(['lost', 'late']);
    },
    mutants: [
      {
        file: VERDICT,
        find: 'if (offset < firstUnsettled(applied, key)) {',
        replace: 'if (offset < dispatcher.window.floor) {',
      },
    ],
  },
  {
    title: 'a paused group blocks its callers with the reason, although the floor has passed it',
    check: async ({ calls }) => {
      const { setup, one, call } = await calls.withCalls();
      await calls.send(setup, 'a');
      calls.reply(one, null);
      await calls.review(setup);
      await call('act', 1, 'a', { ...calls.ACTOR, type: 'pause' });
      const receipt = await calls.send(setup, 'a');
      await calls.send(setup, 'b');
      calls.reply(one, null);
      await calls.review(setup);
      expect(setup.partition.state.subscriptions.get(1)?.floor).toBe(3);
      expect(await calls.ask(setup, receipt)).toMatchObject({
        text: 'GROUP_BLOCKED',
        message: 'the group is paused. The message will still be handled.',
        reason: 'a test',
      });
    },
    mutants: [
      {
        file: 'partition/state/subscription-progress.ts',
        find: '!== 0 ? rows.next(row) :',
        replace: '!== 0 ? floor :',
      },
      {
        file: 'partition/leader/operator/group-standing.ts',
        find: '(flags & (FLAG_PARKED | FLAG_PAUSED))',
        replace: '(flags & FLAG_PARKED)',
      },
    ],
  },
  {
    title: 'a wrong receipt gets an error, and never the reply of another message',
    check: async ({ calls }) => {
      const { setup, one } = await calls.withCalls();
      const [a, b, c] = [
        await calls.send(setup, 'a'),
        await calls.send(setup, 'b'),
        await calls.send(setup, 'c'),
      ];
      calls.reply(one, 'secret');
      calls.reply(one, null);
      await calls.review(setup);
      const wrong = [a, b, c].flatMap((receipt) => [
        { ...receipt, group: receipt === a ? 'b' : 'a' },
        { ...receipt, group: 'nobody' },
        { ...receipt, sequence: 2 },
        { ...receipt, routeEpoch: 2 },
        { ...receipt, offset: 3 },
      ]);
      for (const receipt of wrong) expect((await calls.ask(setup, receipt)).text).toBe('INVALID_REQUEST');
    },
    mutants: [
      { file: FINDER, find: ' && Buffer.from(group).equals(reply.name)', replace: '' },
      { file: FINDER, find: ' && stored.key === found?.key', replace: '' },
      {
        file: FINDER,
        find: 'if (records.lastSequence(group) !== message.sequence) return undefined;',
        replace: '',
      },
    ],
  },
  {
    title: 'a leader that may have been replaced gives no verdict',
    check: async ({ calls }) => {
      const { setup } = await calls.withCalls();
      Object.assign(setup.shard, { leadsForSure: () => false, confirmReads: () => {} });
      const newer = { group: 'a', routeEpoch: 1, offset: 0, sequence: 1 };
      expect((await calls.ask(setup, newer)).text).toBe('waits');
    },
    mutants: [{ file: WAITS, find: ' || !(await succeeds(term.confirm()))', replace: '' }],
  },
  {
    title: 'a leader that may have been replaced gives a reply only after it has confirmed',
    check: async ({ calls }) => {
      const { setup, one } = await calls.withCalls();
      const receipt = await calls.send(setup, 'a');
      calls.reply(one, 'A');
      await calls.review(setup);
      expect(calls.wait(setup, receipt).text).toBe('A');
      Object.assign(setup.shard, { leadsForSure: () => false, confirmReads: () => {} });
      const caller = calls.wait(setup, receipt);
      await calls.review(setup);
      expect(caller.text).toBe('waits');
      delete setup.shard.confirmReads;
      await calls.review(setup);
      expect(caller.text).toBe('A');
    },
    mutants: [
      { file: WAITS, find: ' && term.leadsForSure() && ', replace: ' && ' },
      { file: WAITS, find: 'await term.confirm();', replace: '' },
    ],
  },
  {
    title: 'a reply leaves after its window, but not while its id lives',
    check: async ({ calls, pin }) => {
      const { setup, one } = await calls.withCalls();
      // A second subscription never handles the messages, so it keeps the id alive.
      setup.definitions.change(2, { steps: true });
      await pin(setup, 2);
      const [plain, withId] = [await calls.send(setup, 'a'), await calls.send(setup, 'b', 7)];
      calls.reply(one, 'A');
      calls.reply(one, 'B');
      await calls.passRounds(setup, calls.WINDOW_MILLISECONDS - 5_000);
      expect((await calls.ask(setup, plain)).text).toBe('A');
      await calls.passRounds(setup, 2 * calls.WINDOW_MILLISECONDS);
      expect((await calls.ask(setup, withId)).text).toBe('B');
      const expired = { text: 'NO_REPLY', message: expect.stringContaining('or its reply has expired') };
      expect(await calls.ask(setup, plain)).toMatchObject(expired);
    },
    mutants: [
      { file: EXPIRER, find: 'state.ids.mayBeRepeated(group, offset)', replace: 'false' },
      { file: EXPIRER, find: 'time < since', replace: 'time > 0' },
      { file: VERDICT, find: 'offset < state.replies.expiredBelow', replace: 'false' },
    ],
  },
  {
    title: 'no reply expires while the clocks disagree',
    check: async ({ calls }) => {
      const { setup, one } = await calls.withCalls();
      const receipt = await calls.send(setup, 'a');
      calls.reply(one, 'A');
      await calls.passRounds(setup, 20_000);
      setup.clockTrusted = false;
      setup.clock.wall += 86_400_000;
      await calls.passRounds(setup, 20_000);
      expect((await calls.ask(setup, receipt)).text).toBe('A');
    },
    mutants: [{ file: EXPIRER, find: 'if (!clockTrusted()) return 0;', replace: '' }],
  },
  {
    title: 'deleting a group drops its replies, and no others',
    check: async ({ calls }) => {
      const { setup, one, call } = await calls.withCalls();
      const [a, b] = [await calls.send(setup, 'a'), await calls.send(setup, 'b')];
      calls.reply(one, 'A');
      calls.reply(one, 'B');
      await calls.review(setup);
      await call('deleteStay', { ...calls.ACTOR, group: 'a', routeEpoch: 1, isPresent: true, refused: [] });
      const texts = [(await calls.ask(setup, a)).text, (await calls.ask(setup, b)).text];
      expect(texts).toEqual(['NO_REPLY', 'B']);
    },
    mutants: [
      {
        file: 'partition/state/delete-command.ts',
        find: 'state.replies.deleteGroup(group, names.view(group), state.lowWatermark);',
        replace: '',
      },
    ],
  },
  {
    title: 'retention copies a live reply before it removes the segment',
    check: async ({ calls, nextLeader, pass, turn }) => {
      const { setup, one } = await calls.withCalls();
      const receipt = await calls.send(setup, 'a');
      calls.reply(one, 'A');
      await calls.review(setup);
      const lastIndex = setup.shard.committed;
      const segment = { nextOffset: 1, lastTimestamp: 0, bytes: 1_000, endOfOlder: () => -1 };
      setup.source.list = [
        { ...segment, lastIndex, closed: true },
        { ...segment, lastIndex: 99, closed: false },
      ];
      setup.settings = { ...setup.settings, retentionBytes: 1 };
      await pass(setup, 10_000);
      await turn(setup);
      expect(setup.partition.state).toMatchObject({ lowWatermark: 1, firstIndex: 0 });
      await calls.passRounds(setup, 20_000);
      expect(setup.partition.state.firstIndex).toBe(lastIndex + 1);
      setup.source.command = async (index) => (index > lastIndex ? setup.shard.log[index - 1].data : null);
      await nextLeader(setup);
      expect((await calls.ask(setup, receipt)).text).toBe('A');
    },
    mutants: [
      {
        file: 'partition/leader/retention/state-carrier.ts',
        find: 'values(), replies]',
        replace: 'values()]',
      },
      {
        file: 'partition/leader/retention/state-carrier.ts',
        find: 'state.replies.eachBefore(after, add);',
        replace: '',
      },
    ],
  },
];
