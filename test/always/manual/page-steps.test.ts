import { expect, it } from 'vitest';
import { stepsOf } from './page-steps.ts';
import { ALWAYS_VARIES, missingLine } from './shown-output.ts';

const block = (info: string, ...lines: string[]): string => `\`\`\`${info}\n${lines.join('\n')}\n\`\`\`\n`;

it('reads files, commands and notes in the order of the page', () => {
  const page = [
    block('js', '// a.mjs', 'run();'),
    block('csv b.csv', 'x,y'),
    block('console', '$ node \\', 'a.mjs # keeps running', 'ready', '$ false # exit code 1', '$ tail', '^C'),
    '<!-- Ctrl-C: a.mjs -->\n',
    `<!-- repeat -->\n${block('console', '$ ls', 'b.csv')}`,
  ].join('\n');
  expect(stepsOf(page)).toMatchObject([
    { type: 'file', name: 'a.mjs' },
    { type: 'file', name: 'b.csv', text: 'x,y\n' },
    { text: 'node a.mjs', output: ['ready'], end: 'never', mayRepeat: false },
    { text: 'false', end: 1 },
    { text: 'tail', output: [], end: 'interrupted' },
    { type: 'interrupt', command: 'a.mjs' },
    { text: 'ls', end: 0, mayRepeat: true },
  ]);
});

it.each([
  [block('sh', 'ls'), 'no test runs this block'],
  [block('console', 'ls'), 'does not begin with a command'],
  ['Run:\n\n    ls\n', 'needs a fence'],
  ['1. Run:\n   ```console\n   $ ls\n   ```\n', 'indented'],
  ['<!-- skip -->\n', 'unknown note'],
])('refuses code that it would not run: %j', (page, message) => {
  expect(() => stepsOf(page)).toThrow(message);
});

it.each([
  [['a 1', 'c 3'], undefined],
  [['c 3', 'a 1'], 'a 1'],
  [['a 1', 'a 1'], 'a 1'],
  [['a'], 'a'],
  [['a…', '…', '{"timestamp":5}'], undefined],
  [['{"sequence":5}'], '{"sequence":5}'],
])('finds the first of the lines %j that was not printed', (shown, missing) => {
  const printed = 'a\t1\nb 2\nc 3\n{"timestamp":9}\n{"sequence":9}\n';
  expect(missingLine(shown, printed, ALWAYS_VARIES)).toBe(missing);
});
