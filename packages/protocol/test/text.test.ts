import { Buffer } from 'node:buffer';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ChunkDecoder, decodeText, readTextFile } from '../src/text.ts';

const TEXT = 'a,b\r\nMüller € 😀 \ufffd\n';
const raw = (text: string): Buffer => Buffer.from(text, 'latin1');
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

function byteByByte(bytes: Buffer, encoding?: string): { text: string; fault: string | null } {
  const decoder = new ChunkDecoder(bytes, encoding);
  let text = '';
  for (let at = 0; at <= bytes.length; at++) {
    const chunk = decoder.read(bytes.subarray(at, at + 1), at === bytes.length);
    text += chunk.text;
    if (chunk.fault !== null) return { text, fault: chunk.fault };
  }
  return { text, fault: null };
}

describe('text', () => {
  it.each<[string, Buffer, string | undefined, string]>([
    ['nothing', raw(''), undefined, ''],
    ['only a mark', raw('\xef\xbb\xbf'), undefined, ''],
    ['UTF-8', Buffer.from(TEXT), undefined, TEXT],
    ['UTF-8 with a mark', Buffer.from(`\ufeff${TEXT}`), undefined, TEXT],
    ['UTF-16 LE with a mark', utf16(`\ufeff${TEXT}`), undefined, TEXT],
    ['UTF-16 BE with a mark', utf16(`\ufeff${TEXT}`).swap16(), undefined, TEXT],
    ['UTF-16 LE by its name', utf16('客户'), 'utf16le', '客户'],
    ['UTF-16 BE by its name', utf16('客户').swap16(), 'utf-16be', '客户'],
    ['windows-1252', raw('M\xfcller \x80\nCAF\xc9\x92S'), 'windows-1252', 'Müller €\nCAFÉ’S'],
    ['windows-1250', raw('\xa3\xf3d\x9f'), 'windows-1250', 'Łódź'],
    ['windows-1251', raw('\xdf\xed;1\n\xc2\xb3;2'), 'windows-1251', 'Ян;1\nВі;2'],
    ['iso-8859-15', raw('\xa4\xbd'), 'iso-8859-15', '€œ'],
    ['macintosh', raw('M\x9fller'), 'macintosh', 'Müller'],
    ['gbk', raw('\x80\xa2\xe3\xc2\xa5'), 'gbk', '€€楼'],
    ['cp936', raw('\xd5\xc5\x81\x40'), 'cp936', '张丂'],
    ['shift_jis', raw('\x93\xfa\x96\x7b\x1a\x7f'), 'shift_jis', '日本\x1a\x7f'],
    ['cp932', raw('\x87\x40\xfb\xfc'), 'CP932', '①髙'],
    ['euc-kr', raw('\xb0\xa1\x8c\x63'), 'euc-kr', '가똠'],
    ['cp949', raw('\x81\x41\xa2\xe6'), 'cp949', '갂€'],
    ['cp950', raw('\xa4\x40\xa3\xe1'), 'cp950', '一€'],
    ['big5-hkscs', raw('\x9d\xef\x87\x45'), 'big5-hkscs', '嘅\u{27267}'],
    ['by the mark, whatever the caller says', Buffer.from(`\ufeff${TEXT}`), 'windows-1252', TEXT],
  ])('reads %s', (_, bytes, encoding, text) => {
    expect(decodeText(bytes, encoding)).toBe(text);
    expect(byteByByte(bytes, encoding)).toEqual({ text, fault: null });
  });

  it.each<[Buffer, string | undefined, number, string, string]>([
    [raw('a\r\nb\rM\xfcller\n'), undefined, 3, 'is not UTF-8', 'a\r\nb\rM'],
    [raw('abc\n\xef\xbf'), undefined, 2, 'is not UTF-8', 'abc\n'],
    [raw('abc\n\xef\xbfx'), undefined, 2, 'is not UTF-8', 'abc\n'],
    [raw('abc\n\xed\xa0\x80'), undefined, 2, 'is not UTF-8', 'abc\n'],
    [utf16('\ufeffab\n\ud800c'), undefined, 2, 'is not UTF-16LE', 'ab\n'],
    [utf16('\ufeffab\nc').subarray(0, -1), undefined, 2, 'is not UTF-16LE', 'ab\n'],
    [utf16('ab'), undefined, 1, 'is not UTF-8 text: it has a NUL character', 'a'],
    [raw('\xff\xfe\0\0a\0\0\0'), undefined, 1, 'is not UTF-16LE text: it has a NUL character', ''],
    [raw('a\nb\0'), 'latin1', 2, 'is not windows-1252 text: it has a NUL character', 'a\nb'],
    [raw('abc\n\x93'), 'shift_jis', 2, 'is not shift_jis', 'abc\n'],
    [raw('\x93\xfa\n\x93 x'), 'shift_jis', 2, 'is not shift_jis', '日\n'],
    [raw('a\r\r\nb\r\r\n\xfc'), undefined, 3, 'is not UTF-8', 'a\r\r\nb\r\r\n'],
  ])('refuses invalid bytes with their line (%#)', (bytes, encoding, line, fault, text) => {
    expect(() => decodeText(bytes, encoding)).toThrow(
      expect.objectContaining({ name: 'TextError', message: `line ${line} ${fault}` }),
    );
    expect(byteByByte(bytes, encoding)).toEqual({ text, fault });
  });

  it('names an unknown encoding', () => {
    expect(() => decodeText(raw('a'), 'ansi')).toThrow(/"ansi" is unknown.*windows-1252/);
  });

  it('names the file in its errors', () => {
    const folder = mkdtempSync(join(tmpdir(), 'seriatim-text-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'token');
    expect(() => readTextFile(path)).toThrow(path);
    expect(() => readTextFile(folder)).toThrow(folder);
    writeFileSync(path, raw('\xfc'));
    expect(() => readTextFile(path)).toThrow(`${path}: line 1 is not UTF-8`);
    writeFileSync(path, utf16('\ufeffsecret'));
    expect(readTextFile(path)).toBe('secret');
  });
});
