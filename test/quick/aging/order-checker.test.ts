import { expect, it } from 'vitest';
import { ORDER_STEPS, OrderChecker, receiptFor } from '../../long/aging/shop/order-checker.ts';

/** Handles the events of one order, a digit each. */
function check(events: string): { problems: string[]; checker: OrderChecker } {
  const problems: string[] = [];
  const checker = new OrderChecker((problem) => problems.push(problem));
  const order = checker.begin();
  let handled = 0;
  for (const event of [...events].map(Number)) {
    const receipt = receiptFor(handled, event);
    if (receipt !== undefined) checker.receive(order, receipt);
    handled = event === ORDER_STEPS ? 0 : handled + 1;
  }
  checker.finish();
  return { problems, checker };
}

it('the checker counts a complete order, and forgets it', () => {
  const { problems, checker } = check('12345678');
  expect([problems, checker.completed, checker.open]).toEqual([[], 1, 0]);
});

it.each([
  ['swapped events', '13245678', 'order-1 got event 3 after 1 events'],
  ['a lost event', '1235678', 'order-1 got event 5 after 3 events'],
  ['a repeated event', '122345678', 'order-1 got event 2 after 2 events'],
  ['a timer that fires twice', '123456788', 'order-1 got event 8 after 0 events'],
  ['a timer that never fires', '1234567', 'orders without a receipt: 1, first order-1'],
  ['a repeated order', '1234567812345678', 'order-1 has a receipt too many'],
])('the checker finds %s', (_name, events, problem) => {
  expect(check(events).problems[0]).toBe(problem);
});
