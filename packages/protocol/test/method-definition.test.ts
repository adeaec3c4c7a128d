import { expect, it } from 'vitest';
import { METHODS } from '../src/index.ts';

it('leaves the defaults out of an inner message, because a node refuses a field that it does not know', () => {
  const subscription = { topic: 't', steps: false, emitsTo: [], leaseMs: 0 };
  expect([...METHODS.AlterSubscription.requestSerialize({ subscription })]).toEqual([0x0a, 3, 0x0a, 1, 116]);
});
