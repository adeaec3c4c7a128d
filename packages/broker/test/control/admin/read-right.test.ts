import { allows } from '@seriatim/protocol/grants';
import { expect, it } from 'vitest';
import { CALL_TABLE } from '../../../src/api/call-table.ts';

it.each([
  ['read:t', ['Fetch', 'FindOffset', 'GetTimerMessages', 'GetState']],
  ['consume:t', ['Fetch', 'FindOffset', 'GetTimerMessages', 'GetState', 'Consume', 'Work']],
  ['admin:t', ['Fetch', 'FindOffset', 'GetTimerMessages', 'GetState', 'Consume', 'Work', 'SetState']],
  ['resolve:t', ['GetState', 'SetState']],
  ['produce:t', []],
  ['read:other', []],
])('the grant %s allows %j', (grant, allowed) => {
  const names = [
    'Fetch',
    'FindOffset',
    'GetTimerMessages',
    'GetState',
    'Consume',
    'Work',
    'SetState',
  ] as const;
  const needs = (name: (typeof names)[number]) =>
    CALL_TABLE[name].needs({ topic: 't' } as never, null as never);
  expect(names.filter((name) => needs(name).every((need) => allows([grant], need)))).toEqual(allowed);
});

it.each([
  [['consume:t'], true],
  [['read:t', 'resolve:t'], true],
  [['read:t'], false],
  [['resolve:t', 'produce:t'], false],
])('the grants %j allow the list of steps: %s', (grants, isAllowed) => {
  const needs = CALL_TABLE.ListSteps.needs({ topic: 't' } as never, null as never);
  expect(needs.every((need) => allows(grants, need))).toBe(isAllowed);
});

it.each([
  ['consume:t', true],
  ['resolve:t', true],
  ['admin:t', true],
  ['produce:*', false],
  ['read:*', false],
  ['backup:*', false],
])('the grant %s allows merges of states: %s', (grant, isAllowed) => {
  const needs = CALL_TABLE.MergeStates.needs({ merges: [] }, null as never);
  expect(needs.every((need) => allows([grant], need))).toBe(isAllowed);
});
