import {
  SETTLEMENT_KIND_POSTPONE_WHOLE,
  SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES,
  SETTLEMENT_KIND_RELEASE,
} from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { Postpone } from '../../../src/index.ts';
import { setUpSteps, stored } from './step-setup.ts';

const SPLIT = new Postpone('1s', '', { whole: false });
const FORGETTING = new Postpone('1h', '', { keepFailures: false });

/** The kinds of the rows that a step of two messages causes if it throws `error`. */
async function kindsAfter(error: Error): Promise<number[]> {
  const { consumer, deliver, requests } = setUpSteps();
  void consumer().run(() => Promise.reject(error), { messagesPerTask: 2 });
  await deliver(stored(), ['a', 'b']);
  return requests.flatMap(({ settleKinds }) => settleKinds);
}

it.each([
  ['without options', new Postpone('1s'), SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES],
  ['with whole off', SPLIT, SETTLEMENT_KIND_RELEASE],
  ['with whole off in a cause', new Error('outer', { cause: SPLIT }), SETTLEMENT_KIND_RELEASE],
  ['with keepFailures off', FORGETTING, SETTLEMENT_KIND_POSTPONE_WHOLE],
  [
    'with two errors',
    new AggregateError([FORGETTING, SPLIT]),
    SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES,
  ],
])('settles a step that is postponed %s', async (_name, error, kind) => {
  expect(await kindsAfter(error)).toEqual([kind]);
});
