import { describe, expect, it } from 'vitest';
import { run } from '../../src/program.ts';
import { EXAMPLES } from '../../src/syntax/examples.ts';
import { wordsOf } from '../../src/syntax/help.ts';
import { allCommands, examplesIn, helpOf } from '../all-commands.ts';
import { Sink } from '../sink.ts';

const [root, ...commands] = allCommands();
const CONNECTION = [
  '--endpoints <',
  '--timeout <',
  '--token <',
  '--tls ',
  '--tls-authority <',
  '--tls-key <',
];

describe('the top help', () => {
  it('lists each command once, under a task, and dev first', async () => {
    const [lists = ''] = (await helpOf('')).split('Connection options');
    const listed = lists.match(/(?<=^ {2})\w+/gm) ?? [];
    expect(lists).toMatch(/\n\nDevelop on this machine:\n {2}dev /);
    expect(listed[0]).toBe('dev');
    const names = commands.filter(({ parent }) => parent === root).map(wordsOf);
    expect(listed.sort()).toEqual(names.sort());
  });

  it('describes the connection options, and shows no token', async () => {
    const help = await helpOf('', { SERIATIM_TOKEN: 'secret' });
    for (const flag of CONNECTION) expect(help).toContain(`\n  ${flag}`);
    expect(help).not.toMatch(/secret|.{81}/);
  });
});

it('the help of each command fits 80 columns, and ends with one or two examples of it', async () => {
  expect(commands.map(wordsOf)).toContain('group resolve');
  for (const words of commands.map(wordsOf)) {
    const help = await helpOf(words);
    expect.soft(help, words).not.toMatch(/.{81}|default:\s+false/);
    for (const flag of CONNECTION) expect.soft(help, words).not.toContain(`\n  ${flag}`);
    const examples = examplesIn(help);
    expect.soft([1, 2], `add an example of "${words}" to examples.ts`).toContain(examples.length);
    for (const line of examples) expect.soft(line).toContain(`seriatim ${words}`);
  }
});

it('has no example of a command that does not exist', () => {
  expect(commands.map(wordsOf)).toEqual(expect.arrayContaining(Object.keys(EXAMPLES)));
});

it('still completes and suggests the connection options of a command', async () => {
  const terminal = { stdout: new Sink(), stderr: new Sink(), env: {} };
  await run(['complete', '--', 'topic', 'list', '--end'], terminal);
  expect(terminal.stdout.text).toBe('--endpoints\n');
  expect(await run(['topic', 'list', '--endpoint', 'x'], terminal)).toBe(2);
  expect(terminal.stderr.text).toContain('Did you mean --endpoints?');
});

it('says that a pause lets no further handler begin, and that it waits for the consumers', async () => {
  const help = (await helpOf('subscription pause')).replace(/\s+/g, ' ');
  expect(help).toMatch(/no other handler begins.*give back.*2\.5 s/);
});
