import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { parseCertificates } from '../../../broker/src/net/certificates.ts';
import { createAuthority, DAY_MILLISECONDS } from '../../src/commands/authority.ts';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';

const other = await createAuthority();
let out = '';
const read = (name: string): string => readFileSync(join(out, name), 'utf8');
const write = (name: string, text: string): void => writeFileSync(join(out, name), text);
const contents = () =>
  readdirSync(out, { withFileTypes: true }).map((item) => [item.name, item.isFile() && read(item.name)]);

async function create(...words: string[]) {
  const terminal = { stdout: new Sink(), stderr: new Sink(), env: {} };
  const code = await run(['certificates', 'create', '--out', out, ...words], terminal);
  return { code, text: terminal.stderr.text };
}

beforeEach(async () => {
  out = mkdtempSync(join(tmpdir(), 'seriatim-certificates-'));
  await create('--node', '1=a,b');
  return () => {
    vi.useRealTimers();
    rmSync(out, { recursive: true });
  };
});

it.each<[string, () => unknown]>([
  ['belongs to no authority', () => write('authority.pem', other.certificate)],
  ['authority.key is damaged', () => write('authority.key', other.key.slice(0, 80))],
  ['has expired', () => vi.setSystemTime(Date.now() + 4_000 * DAY_MILLISECONDS)],
  ['is a directory', () => mkdirSync(join(out, 'node-2.pem'))],
])('a renewal that fails with "%s" changes no file', async (message, prepare) => {
  prepare();
  const before = contents();
  const { code, text } = await create('--node', '1=a,b', '--node', '2=c');
  expect(contents()).toEqual(before);
  expect(code).not.toBe(0);
  expect(text).toContain(message);
});

it('signs as the authority that belongs to the key, also if it is the second one', async () => {
  appendFileSync(join(out, 'authority.pem'), other.certificate);
  write('authority.key', other.key);
  expect((await create('--node', '1=a,b')).code).toBe(0);
  const parsed = parseCertificates(
    1,
    [read('node-1.pem'), read('node-1.key'), other.certificate],
    Date.now(),
  );
  expect(parsed.authorityExpiresAt).toBeGreaterThan(parsed.expiresAt);
  expect(readdirSync(out).filter((name) => name.startsWith('.'))).toEqual([]);
});

it('warns of a lost host, and of the key of an older authority', async () => {
  vi.setSystemTime(Date.now() + DAY_MILLISECONDS);
  appendFileSync(join(out, 'authority.pem'), (await createAuthority()).certificate);
  const { text } = await create('--node', '1=a');
  expect(text).toContain('node-1.pem is no longer valid for b.');
  expect(text).toContain('authority.pem has a newer authority');
});
