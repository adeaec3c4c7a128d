/** A first look. simulation.proof.ts runs many seeds. */
import { expect, it } from 'vitest';
import { simulate } from '../../src/simulation/simulation.ts';

it('a simulation holds, repeats itself event by event for the same seed, and differs for another', async () => {
  const [one, again, other] = [
    await simulate({ seed: 7, seconds: 20 }),
    await simulate({ seed: 7, seconds: 20 }),
    await simulate({ seed: 8, seconds: 20 }),
  ];
  expect([one.violation, other.violation]).toEqual([null, null]);
  expect(again).toEqual(one);
  expect(other.trace).not.toBe(one.trace);
}, 60_000);
