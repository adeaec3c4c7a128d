import { Buffer } from 'node:buffer';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { decodeText, readTextFile, Transcoder } from '../src/text.ts';

const TEXT = 'a,b\r\nMüller € 😀 \ufffd\n';
const raw = (text: string): Buffer => Buffer.from(text, 'latin1');
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

function byteByByte(bytes: Buffer, encoding?: string): { text: string; fault: string | null } {
  const transcoder = new Transcoder(encoding);
  let text = '';
  for (let at = 0; at <= bytes.length; at++) {
    const { utf8, fault } = transcoder.read(bytes.subarray(at, at + 1), at === bytes.length);
    text += utf8.toString();
    if (fault !== null) return { text, fault };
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
    ['UTF-16 LE without a mark', utf16(TEXT), undefined, TEXT],
    ['UTF-16 BE without a mark', utf16(TEXT).swap16(), undefined, TEXT],
    ['UTF-16 by its name', utf16('客户'), 'utf16le', '客户'],
    ['Windows-1252', raw('M\xfcller \x80\nCAF\xc9\x92S'), 'windows-1252', 'Müller €\nCAFÉ’S'],
    ['the euro sign of GBK', raw('id \xa2\xe3'), 'gbk', 'id €'],
    ['GBK that is valid UTF-8 too', raw('id \xc2\xa5'), 'gbk', 'id 楼'],
    ['Cyrillic that is valid UTF-8 too', raw('\xdf\xed;1\n\xc2\xb3;2'), 'windows-1251', 'Ян;1\nВі;2'],
    ['GBK that is Cyrillic in UTF-8', raw('\xd5\xc5\n\xd1\xa7\xd0\xa3'), 'gbk', '张\n学校'],
    ['Shift JIS', raw('id \x93\xfa\x96\x7b'), 'shift_jis', 'id 日本'],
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
    [utf16('ab\n\ud800c'), undefined, 2, 'is not UTF-16', 'ab\n'],
    [utf16('ab\nc').subarray(0, -1), undefined, 2, 'is not UTF-16', 'ab\n'],
    [raw('\xff\xfe\0\0a\0\0\0'), undefined, 1, 'is UTF-32, which is not supported', ''],
    [raw('\0\0\0a'), undefined, 1, 'is UTF-32, which is not supported', ''],
    [raw('\x01\0\x02\0'), undefined, 1, 'is not text: it has a zero byte', '\x01'],
    [raw('abc\nM\x81ller'), 'cp1252', 2, 'is not windows-1252', 'abc\nM'],
    [raw('abc\n\x93'), 'shift_jis', 2, 'is not shift_jis', 'abc\n'],
    [raw('abc\n\x93 x'), 'shift_jis', 2, 'is not shift_jis', 'abc\n'],
    [Buffer.from('abc\n张三'), 'gbk', 2, 'is UTF-8, and not gb18030', 'abc\n'],
    [Buffer.from('abc\n東京'), 'shift_jis', 2, 'is UTF-8, and not shift_jis', 'abc\n'],
    [
      Buffer.concat([raw('\xdf;1\n'), Buffer.from('Иван')]),
      'cp1251',
      2,
      'is UTF-8, and not windows-1251',
      'Я;1\n',
    ],
    [raw('\xde\xeb\xff\n\xd0\xae\xd0\xbb\xd1\x8f'), 'cp1251', 2, 'is UTF-8, and not windows-1251', 'Юля\n'],
    [raw('\xdf\xb8\nM\xc3\xbcller'), 'cp1251', 2, 'is UTF-8, and not windows-1251', 'Яё\n'],
    [raw('\xd5\xc5\xc8\xfd\n\xe5\xbc\xa0\xe4\xb8\x89'), 'gbk', 2, 'is UTF-8, and not gb18030', '张三\n'],
    [raw('a\r\r\nb\r\r\n\xfc'), undefined, 3, 'is not UTF-8', 'a\r\r\nb\r\r\n'],
    [raw('abc\n\x9d\xef'), 'big5', 2, 'has a character outside of plain big5', 'abc\n'],
    [raw('M\xfcller\nM\xc3\xbcller'), 'latin1', 2, 'is UTF-8, and not windows-1252', 'Müller\n'],
  ])('refuses invalid bytes with their line (%#)', (bytes, encoding, line, fault, text) => {
    expect(() => decodeText(bytes, encoding)).toThrow(
      expect.objectContaining({ name: 'TextError', line, message: `line ${line} ${fault}` }),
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
