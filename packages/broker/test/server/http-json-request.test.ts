import { expect, it } from 'vitest';
import { jsonRequestOf } from '../../src/server/http-json-request.ts';

const read = (name, json) =>
  jsonRequestOf(name, { url: '/', headers: {} }, Buffer.from(JSON.stringify(json)));

it.each([
  ['SetState', {}, { state: '' }],
  ['SetState', { state: null }, { state: 'eA==' }],
  ['ResetSubscription', {}, { start: 0 }],
  ['MoveGroups', {}, { toPartition: 0 }],
  ['PinGroup', {}, { unpin: true }],
  [
    'AlterTopic',
    { settings: [{ name: 'id_window_ms' }] },
    { settings: [{ name: 'id_window_ms', value: 0 }] },
  ],
])('%s refuses %j, whose missing value would count as 0 or empty, and takes %j', (name, missing, named) => {
  expect(() => read(name, missing)).toThrow('is missing');
  expect(() => read(name, named)).not.toThrow();
});
