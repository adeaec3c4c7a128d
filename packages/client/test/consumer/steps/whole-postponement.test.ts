import {
  CONSUME_EVENT_KIND_ATTACHED,
  SETTLEMENT_KIND_POSTPONE,
  SETTLEMENT_KIND_POSTPONE_WHOLE,
  SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES,
  SETTLEMENT_KIND_RELEASE,
} from '@seriatim/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Postpone } from '../../../src/index.ts';
import { setUpSteps, stored } from './step-setup.ts';

const WHOLE = new Postpone('1s', 'not full', { whole: true });
const KEEPING = new Postpone('1h', 'rate limit', { keepFailures: true });

/** The kinds of the rows that a step of two messages causes if it throws `error`. */
async function kindsAfter(error: Error, postponesWhole = true): Promise<number[]> {
  const { clock, consumer, deliver, requests, say } = setUpSteps();
  void consumer().run(() => Promise.reject(error), { messagesPerTask: 2 });
  await clock.pass(100);
  say({ events: [{ kind: CONSUME_EVENT_KIND_ATTACHED, fillsTasks: true, postponesWhole }] });
  await deliver(stored(), ['a', 'b']);
  return requests.flatMap(({ settleKinds }) => settleKinds);
}

it.each([
  ['without whole', new Postpone('1s'), SETTLEMENT_KIND_RELEASE],
  ['with whole', WHOLE, SETTLEMENT_KIND_POSTPONE_WHOLE],
  ['with whole in a cause', new Error('outer', { cause: WHOLE }), SETTLEMENT_KIND_POSTPONE_WHOLE],
  ['with two errors', new AggregateError([KEEPING, WHOLE]), SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES],
])('settles a step that is postponed %s', async (_name, error, kind) => {
  expect(await kindsAfter(error)).toEqual([kind]);
});

it('keeps the delay on a node that does not know whole, and warns', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  expect(await kindsAfter(WHOLE, false)).toEqual([SETTLEMENT_KIND_POSTPONE]);
  expect(warn.mock.calls).toMatchObject([[expect.any(String), { code: 'SERIATIM_TASK_NOT_WHOLE' }]]);
});
