import { expect, it } from 'vitest';
import { METHODS } from '../src/index.ts';

it('leaves the defaults out of an inner message, which an older node would refuse', () => {
  const subscription = { topic: 't', steps: false, emitsTo: [], leaseMs: 0 };
  expect([...METHODS.AlterSubscription.requestSerialize({ subscription })]).toEqual([0x0a, 3, 0x0a, 1, 116]);
});
