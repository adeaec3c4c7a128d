import { describe, expect, it } from 'vitest';
import { byteCount } from '../../../src/options/usage.ts';
import { run } from '../../../src/program.ts';
import { Sink } from '../../sink.ts';

/** Runs a command where nobody answers. */
async function seriatim(...argv: string[]) {
  const stdout = new Sink();
  const stderr = new Sink();
  const code = await run(argv, { stdout, stderr, env: { SERIATIM_ENDPOINTS: '127.0.0.1:1' } });
  return { code, out: stdout.text, err: stderr.text };
}

describe('without a cluster', () => {
  it('says after 2 s where nobody answers', async () => {
    const { code, err } = await seriatim('topics', '--timeout', '3s');
    expect(code).toBe(1);
    expect(err).toMatch(/^No answer from 127.0.0.1:1.\nTrying again until --timeout \(3 s\)/);
    expect(err).not.toMatch(/.{81}/);
  });
});

it('reads sizes with and without a unit', () => {
  expect(['0', '4096', '500MB', '2 GiB', '1kb'].map(byteCount)).toEqual([0, 4096, 5e8, 2 ** 31, 1000]);
  for (const text of ['', '1.5GB', '3 apples', '99999TB'])
    expect(() => byteCount(text)).toThrow('not a size');
});

describe('wrong usage', () => {
  it.each([
    [[]],
    [['nonsense']],
    [['topic', 'create']],
    [['topic', 'create', 't', '--partitions', 'many']],
    [['read', 't', '--from', 'yesterday']],
    [['read', 't', '--from', '5']],
    [['read', 't', '--last', '5']],
    [['read', 't', '--group', 'g', '--after', '1:']],
    [['read', 't', '--group', 'g', '--after', '1', '--last', '5']],
    [['read', 't', '--group', 'g', '--last', '5', '--from', 'latest']],
    [['produce', 't']],
    [['produce', 't', '--group', 'g']],
    [['produce', 't', '--group', 'g', '--value', 'v', '--file', 'f']],
    [['produce', 't', '--group', 'g', '--value', 'v', '--dry-run']],
    [['produce', 't', '--file', 'f', '--group-field', 'g', '--key', 'k']],
    [['consume', 't']],
    [['consume', 't', 's', '--subscription', 'other']],
    [['bench', '--size', '4']],
    [['cluster', 'status', '--endpoints', 'nonsense']],
  ])('%j ends with 2 and an explanation', async (argv) => {
    const { code, err, out } = await seriatim(...argv);
    expect(code).toBe(2);
    expect(err).not.toBe('');
    expect(out).toBe('');
  });

  it('shows help with 0', async () => {
    const help = await seriatim('produce', '--help');
    expect(help.code).toBe(0);
    expect(help.out).toContain('--group-field');
  });
});
