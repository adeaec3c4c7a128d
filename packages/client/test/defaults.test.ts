import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { DEFAULT_CONSUMER_CONFIG } from '../src/consumer/consumer-config.ts';
import { DEFAULT_PRODUCER_CONFIG } from '../src/producer/producer-config.ts';

describe('the comment of an option', () => {
  it.each([
    ['producer/producer-config.ts', DEFAULT_PRODUCER_CONFIG],
    ['consumer/consumer-config.ts', DEFAULT_CONSUMER_CONFIG],
  ])('says its default: %s', (file, defaults) => {
    const source = readFileSync(new URL(`../src/${file}`, import.meta.url), 'utf8');
    const options = source.matchAll(/@defaultValue `?([\w,]+)[^/]*?\*\/\n {2}readonly (\w+):/g);
    const said = [...options].map(([, value = '', name]) => [name, value.replace(/,$/, '')]);
    const text = (value: unknown): string =>
      typeof value === 'number' ? value.toLocaleString('en-US') : String(value);
    const expected = Object.entries(defaults).map(([name, value]) => [name, text(value)]);
    expect(said).toEqual(expected);
  });
});
