import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { openClusterSecret } from '../../src/peer/cluster-secret.ts';

const directory = mkdtempSync(join(tmpdir(), 'seriatim-secret-'));
afterAll(() => rmSync(directory, { recursive: true }));

describe('the cluster secret', () => {
  test('is made once when many start at the same time, and only its owner can read it', async () => {
    const file = join(directory, 'shared', 'cluster-secret');
    // A few turns apart, so that some read while others write.
    const starts: ReturnType<typeof openClusterSecret>[] = [];
    for (let count = 0; count < 60; count++) {
      starts.push(openClusterSecret(file));
      await new Promise((resolve) => setImmediate(resolve));
    }
    const secrets = await Promise.all(starts);
    const keys = new Set(secrets.map(({ key }) => Buffer.from(key).toString()));
    expect([...keys]).toEqual([readFileSync(file, 'utf8').trim()]);
    expect([...keys][0]).toMatch(/^[0-9a-f]{64}$/);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(readdirSync(join(directory, 'shared'))).toEqual(['cluster-secret']);
  });

  test('is read as it was given, without the end of its line', async () => {
    const file = join(directory, 'given');
    writeFileSync(file, `${'geheim'.repeat(6)}\r\n`);
    expect(Buffer.from((await openClusterSecret(file)).key).toString()).toBe('geheim'.repeat(6));
  });

  const text = 's'.repeat(32);
  test.each([
    ['a byte order mark', Buffer.from(`\ufeff${text}\r\n`), text, false],
    ['bytes that are not UTF-8', Buffer.from(`\xfc${text}\0`, 'latin1'), `\ufffd${text}\0`, false],
    ['UTF-16', Buffer.from(`\ufeff${text}\n`, 'utf16le'), `\ufffd\ufffd${'s\0'.repeat(32)}\n\0`, true],
  ])('with %s gives the key that the releases derive', async (_name, bytes, key, isRemarked) => {
    const file = join(directory, 'released');
    writeFileSync(file, bytes);
    const secret = await openClusterSecret(file);
    expect(secret.key).toEqual(Buffer.from(key));
    expect(secret.file.includes('a file in UTF-16')).toBe(isRemarked);
  });

  test('names the setting and the path if that is a directory', async () => {
    await expect(openClusterSecret(directory)).rejects.toMatchObject({
      message: `clusterSecretFile: can't use ${directory}`,
      cause: { code: 'EISDIR' },
    });
  });

  test('is refused when it is too short, and left as it is', async () => {
    const file = join(directory, 'short');
    writeFileSync(file, 'secret\n');
    await expect(openClusterSecret(file)).rejects.toThrow(/has 6 characters, it needs 32/);
    expect(readFileSync(file, 'utf8')).toBe('secret\n');
  });
});
