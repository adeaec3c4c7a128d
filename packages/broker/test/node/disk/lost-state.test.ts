import { describe, expect, test } from 'vitest';
import type { ShardOwner } from '../../../src/meta/meta-tables.ts';
import { tellLostState } from '../../../src/node/disk/lost-state.ts';
import type { Logger } from '../../../src/runtime/log.ts';

function told(replicas: number): string[] {
  const lines: string[] = [];
  const add =
    (level: string) =>
    (_facts: object, text: string): number =>
      lines.push(`${level}: ${text}`);
  const log = { warn: add('warn'), error: add('error') } as unknown as Logger;
  const partition = { partition: 3, shard: 7, replicas: Array.from({ length: replicas }) };
  tellLostState(log, { topic: { name: 'orders' }, partition } as unknown as ShardOwner);
  return lines;
}

describe('the log of a node', () => {
  test('says that another replica sends a lost state', () => {
    expect(told(3)).toEqual([expect.stringMatching(/^warn: .* another replica sends it/)]);
  });

  test('names what is lost with the state of an only replica, and the command that fixes it', () => {
    const [line = '', ...more] = told(1);
    expect(more).toEqual([]);
    expect(line).toMatch(/^error: the only replica of this partition has lost its state/);
    expect(line).toContain('seriatim topic delete orders');
  });
});
