import { describe, expect, it, vi } from 'vitest';
import { hashBytes } from '../../src/tables/group-slots.ts';
import { KeyTable } from '../../src/tables/key-table.ts';

// The table draws its seed when the module loads. With about one seed in 200, a nearby key has the
// same tag, and the look-up compares that key too.
vi.mock('node:crypto', () => ({ randomInt: () => 0x5eed_1234 }));

const WORD_FACTOR = 0x9e3779b1;
/** `WORD_FACTOR * WORD_FACTOR_INVERSE` is 1 modulo 2^32. */
const WORD_FACTOR_INVERSE = 0x0e8b2f51;

/** Printable keys of 8 bytes with the same hash for the seed 0, as a hostile client finds them. */
function collidingKeys(count: number): Buffer[] {
  const keys: Buffer[] = [];
  for (let number = 0; keys.length < count; number++) {
    const key = Buffer.alloc(8);
    for (let at = 0, rest = number; at < 4; at++, rest = Math.floor(rest / 94)) key[at] = 33 + (rest % 94);
    const first = Math.imul(8 ^ Math.imul(key.readInt32LE(0), WORD_FACTOR), 0x85ebca6b);
    // The second word takes back whatever the first one made of the hash.
    key.writeInt32LE(Math.imul((first << 13) | (first >>> 19), WORD_FACTOR_INVERSE), 4);
    if (key.every((byte) => byte > 32 && byte < 127)) keys.push(key);
  }
  return keys;
}

describe('KeyTable', () => {
  it('finds a key at once, also among keys that somebody chose to collide', () => {
    const keys = collidingKeys(500);
    expect(new Set(keys.map((key) => hashBytes(key, 0, 8, 0))).size).toBe(1);
    const table = new KeyTable();
    for (const [number, key] of keys.entries()) table.add(number, key, 0, 8);
    let reads = 0;
    const counted = new Proxy(keys[499] as Buffer, {
      get: (key, at) => {
        reads++;
        return Reflect.get(key, at);
      },
    });
    expect(table.find(counted, 0, 8)).toBe(499);
    // Once for the hash, and once to compare the key.
    expect(reads).toBe(2 * 8);
  });
});
