/** What keeps the comparisons of the benchmarks fair. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { jsonMessages } from '../../../bench/peers/clients/payloads.ts';
import { CounterLoads } from '../../../bench/peers/counters/counter-loads.ts';
import { growthOf } from '../../../bench/peers/file-sizes.ts';
import { randomValues } from '../../../bench/support/values.ts';

function fileWith(name: string, content: string | Buffer): string {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-loads-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

it('a codec cannot shrink a batch of random values', () => {
  const batch = Buffer.concat(Array.from({ length: 250 }, randomValues(1024)));
  expect(gzipSync(batch).length).toBeGreaterThanOrEqual(250 * 1024);
});

it('each line of a gzipped file is a message of its group', () => {
  const messages = jsonMessages(fileWith('a.gz', gzipSync('{"group":"a"}\n{"group": "b"}\n')));
  expect(messages.map(({ group, value }) => `${group} ${value}`)).toEqual([
    'a {"group":"a"}',
    'b {"group": "b"}',
  ]);
});

it.each(['{}', '{"group":1}', 'null', 'text'])('the line %s is refused with its number', (line) => {
  expect(() => jsonMessages(fileWith('a', `{"group":"a"}\n${line}`))).toThrow('Line 2 of');
});

it('a system that counts a repeated id fails the check', async () => {
  let total = 0;
  await expect(new CounterLoads({ SDK: async () => ++total }).check('SDK')).rejects.toThrow('1,2,3');
});

it("the removal of an earlier topic's files does not lower the stored bytes", () => {
  const before = new Map(Object.entries({ removed: 900, open: 10 }));
  expect(growthOf(new Map(Object.entries({ open: 30, added: 5 })), before)).toBe(25);
});
