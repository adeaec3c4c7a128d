import { expect, it } from 'vitest';
import { lagOf } from '../../src/commands/topic-command.ts';

it.each([
  [0, 'unreachable', 'node 2 unreachable'],
  [1_200, 'catching up', 'node 2 behind by 1,200 (catching up)'],
  [3, '', ''],
])('describes a replica that lacks %i entries for the reason "%s"', (behind, reason, text) => {
  expect(lagOf({ replicaStates: [{ node: 2, behind, reason }] })).toBe(text);
});
