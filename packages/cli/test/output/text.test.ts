import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { commandText, quoted, splitAtCommand, visible, withoutStack } from '../../src/output/text.ts';

it.each([
  'Müller & Söhne',
  '山田\u3000太郎',
  '👩🏽\u200d💻 ❤\ufe0f 1\ufe0f\u20e3',
  '🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}',
  'می\u200cخواهم',
  'क्\u200dष',
])('leaves %s readable', (text) => {
  expect(visible(text)).toBe(text);
});

it('shows characters that change nothing in how a text looks', () => {
  expect(visible('a\u200db\u00a0c\ufe0f\u{e0041}😀\u200d')).toBe(
    'a\\u200db\\u00a0c\\ufe0f\\u{e0041}😀\\u200d',
  );
});

it('quotes names so that a shell passes them on unchanged', () => {
  const names = ['', ' a ', "it's $HOME", '~', '*', 'a\u200bb', "é\\'\n\u001b1", '\u{e0041}%', '日本'];
  const script = `printf '%s\\0' ${names.map(quoted).join(' ')}`;
  const output = execFileSync('bash', ['-c', script], { env: { ...process.env, LC_ALL: 'C' } });
  expect(output.toString().split('\0')).toEqual([...names, '']);
});

it('keeps a command whole, even if a name in it looks like another command', () => {
  const command = commandText('group explain', ['t', 's', 'a: npx b']);
  expect(splitAtCommand(`To check: ${command}`)).toEqual(['To check:', command]);
});

it.each([
  [
    'Validation failed:\n  - name is missing\n    at f (a.js:1:2)\n    a',
    'Validation failed: - name is missing',
  ],
  ['Traceback:\n  File "a.py", line 1\n    f()\nKeyError: 7', 'Traceback: KeyError: 7'],
  ['bad\r\n\tat A.b(A.java:1)\r\n\t... 3 more', 'bad'],
])('leaves only the stack frames out of %j', (reason, text) => {
  expect(withoutStack(reason)).toBe(text);
});
