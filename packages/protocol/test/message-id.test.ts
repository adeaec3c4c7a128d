import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { messageIdOf } from '../src/message-id.ts';

interface Vector extends Omit<Parameters<typeof messageIdOf>[0], 'headers' | 'value'> {
  readonly value: string;
  readonly headers: readonly [name: string, value: string][];
  readonly messageId: string;
}

const vectors: Vector[] = JSON.parse(
  readFileSync(new URL('../../../proto/message-ids.json', import.meta.url), 'utf8'),
);

it.each(vectors)('gives the id of the test vector $case', (vector) => {
  const headers = vector.headers.map(([name, value]) => ({ name, value: Buffer.from(value) }));
  expect(messageIdOf({ ...vector, headers, value: Buffer.from(vector.value) })).toBe(vector.messageId);
});
