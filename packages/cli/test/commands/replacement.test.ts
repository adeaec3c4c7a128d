import { Buffer } from 'node:buffer';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { type ReplacementOptions, readReplacement } from '../../src/commands/replacement.ts';
import { Sink } from '../sink.ts';

const TEXT = '{\r\n"name":"Müller"}\r\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const latin = (text: string): Buffer => Buffer.from(text, 'latin1');

async function read(bytes: Uint8Array, options: ReplacementOptions = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-replacement-'));
  const stderr = new Sink();
  try {
    writeFileSync(join(directory, 'new'), bytes);
    const value = await readReplacement(
      { stdout: new Sink(), stderr, env: {} },
      join(directory, 'new'),
      options,
    );
    return { value, said: stderr.text };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

it.each([
  ['UTF-8', Buffer.from(TEXT), TEXT, /^$/],
  ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${TEXT}`), TEXT, /^Converted/],
  ['UTF-16', utf16(`\ufeff${TEXT}`), TEXT, /^Converted/],
  ['big-endian UTF-16', utf16(`\ufeff${TEXT}`).swap16(), TEXT, /^Converted/],
  ['Cyrillic text in UTF-16', utf16('\ufeffПривет'), 'Привет', /^Converted/],
  ['Japanese text in UTF-16', utf16('\ufeff東京'), '東京', /^Converted/],
])('gives %s as UTF-8, and with --raw as it is', async (_, bytes, text, said) => {
  expect(await read(bytes)).toEqual({ value: Buffer.from(text), said: expect.stringMatching(said) });
  expect(await read(bytes, { raw: true })).toEqual({ value: bytes, said: '' });
});

it.each([
  ['gzip', gzipSync(TEXT)],
  ['Protobuf', Buffer.from('089601', 'hex')],
  ['UTF-16 without a mark', utf16(TEXT)],
  ['binary data that begins like UTF-8', Buffer.from('efbbbf0001', 'hex')],
  ['bytes that might be text', latin('Müller')],
])('passes %s only with --raw', async (_, bytes) => {
  await expect(read(bytes)).rejects.toThrow(/line 1 is not UTF-8.*--encoding.*--raw/);
  expect(await read(bytes, { raw: true })).toEqual({ value: bytes, said: '' });
});

it('reads the Korean characters that Windows has added', async () => {
  const { value } = await read(Buffer.from('8c63b9e6', 'hex'), { encoding: 'euc-kr' });
  expect(value).toEqual(Buffer.from('똠방'));
});

it('refuses JSON that is not UTF-8, and reads it with --encoding', async () => {
  await expect(read(latin(TEXT))).rejects.toThrow(/line 2 is not UTF-8.*--encoding.*--raw/);
  expect(await read(latin(TEXT), { encoding: 'windows-1252' })).toEqual({
    value: Buffer.from(TEXT),
    said: expect.stringContaining('to UTF-8'),
  });
  await expect(read(latin(TEXT), { encoding: 'klingon' })).rejects.toThrow('"klingon" is unknown');
});

it.each(['', 'efbbbf', 'fffe'])('refuses the empty file "%s" unless --raw is given', async (hex) => {
  const bytes = Buffer.from(hex, 'hex');
  await expect(read(bytes)).rejects.toThrow(/is empty.*--skip.*--raw/);
  expect((await read(bytes, { raw: true })).value).toEqual(bytes);
});
