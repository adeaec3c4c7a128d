import { expect, expectTypeOf, test } from 'vitest';
import { type Logger, openLog } from '../../src/runtime/log.ts';

test('the compiler refuses each key that a line has already', () => {
  const lines: string[] = [];
  const log = openLog('info', 1, { write: (line) => void lines.push(line) });
  log.child({}, { level: 'info' }).info({ peer: 2 }, 'event');
  // If lines get another key, add it to LogFields and to the list below.
  expect(Object.keys(JSON.parse(lines[0] ?? ''))).toEqual(['level', 'time', 'node', 'peer', 'msg']);
  type Fields = Parameters<Logger['info']>[0];
  expectTypeOf<{ peer: 2 }>().toExtend<Fields>();
  expectTypeOf<{ peer: 2; level: 2 }>().not.toExtend<Fields>();
  expectTypeOf<{ peer: 2; time: 2 }>().not.toExtend<Fields>();
  expectTypeOf<{ peer: 2; node: 2 }>().not.toExtend<Fields>();
  expectTypeOf<{ peer: 2; msg: 2 }>().not.toExtend<Fields>();
  expectTypeOf<{ shard: 2 }>().not.toExtend<Parameters<Logger['child']>[0]>();
});

test('a line has no raw control character, and stays JSON with the same text', () => {
  const lines: string[] = [];
  const group = 'a\u001b[2J\u009b2J\u007f\u202e\nb';
  openLog('info', 1, { write: (line) => void lines.push(line) }).info({ group }, 'event');
  expect(lines).toEqual([expect.stringMatching(/^[ -~]+\n$/)]);
  expect(JSON.parse(lines[0] ?? '')).toMatchObject({ group });
});
