/**
 * Writes the commands, options and examples of cli.md from the syntax of the program. After a
 * change of the help, run `npx vitest run test/quick/docs --update`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { EXAMPLES } from '../../../packages/cli/src/syntax/examples.ts';
import { exampleLines, isConnectionOption, TASKS, wordsOf } from '../../../packages/cli/src/syntax/help.ts';
import { allCommands } from '../../../packages/cli/test/all-commands.ts';
import { repository } from '../../support/source-files.ts';

const PAGE = join(repository, 'docs/reference/cli.md');
const commands = allCommands();
type Command = (typeof commands)[number];

/** Puts options and variables into code spans. */
const markdown = (text: string): string =>
  text.replace(/`[^`]*`|(--[a-z][a-z-]*|\$?\b(?:SERIATIM_[A-Z_]*(?:=1)?|TMPDIR))/g, (all, name) =>
    name === undefined ? all : `\`${name}\``,
  );

const wrapped = (text: string): string => text.replace(/(?=.{101})(.{1,100}) /g, '$1\n');

function table(head: string, rows: readonly (readonly [string, string])[]): string[] {
  const lines = rows.map(([term, text]) => `| ${term} | ${markdown(text)} |`);
  return rows.length === 0 ? [] : [[`| ${head} |`, '|---|---|', ...lines].join('\n')];
}

function optionRows(command: Command, options: Command['options']): [string, string][] {
  return options.map((option) => [`\`${option.flags}\``, command.createHelp().optionDescription(option)]);
}

function sectionOf(command: Command): string {
  const help = command.createHelp();
  const own = command.options.filter(
    (option) => !option.hidden && !isConnectionOption(option) && option.long !== '--json',
  );
  const plain = own.filter(({ helpGroupHeading }) => helpGroupHeading === undefined);
  const headings = new Set(own.flatMap(({ helpGroupHeading }) => helpGroupHeading ?? []));
  const names = help
    .visibleArguments(command)
    .filter(({ description }) => description !== '')
    .map((one) => [`\`<${one.name()}>\``, help.argumentDescription(one)] as const);
  const usage = `${wordsOf(command)} ${command.usage()}`.replace(' [options]', '');
  const examples = (EXAMPLES[wordsOf(command)] ?? []).flatMap(exampleLines);
  return [
    `### \`${usage}\``,
    wrapped(markdown(command.description())),
    ['```sh', ...examples, '```'].join('\n'),
    ...table(`${names.length > 0 ? 'Argument or option' : 'Option'} | Meaning`, [
      ...names,
      ...optionRows(command, plain),
    ]),
    ...[...headings].flatMap((heading) => [
      heading,
      ...table(
        'Option | Meaning',
        optionRows(
          command,
          own.filter(({ helpGroupHeading }) => helpGroupHeading === heading),
        ),
      ),
    ]),
  ].join('\n\n');
}

/** The generated parts of the page, by the names in their comments. */
function generatedParts(): Record<string, readonly string[]> {
  const leavesOf = (name: string): Command[] =>
    commands.filter((one) => one.commands.length === 0 && wordsOf(one).split(' ')[0] === name);
  const tasks = Object.entries(TASKS);
  const index = tasks.map(([task, names]) => {
    const link = `[${task}](#${task.toLowerCase().replaceAll(' ', '-')})`;
    return [link, names.map((name) => `\`${name}\``).join(', ')] as const;
  });
  const connection = leavesOf('status').flatMap((one) =>
    optionRows(one, one.options.filter(isConnectionOption)),
  );
  return {
    tasks: table('Task | Commands', index),
    connection: table('Option | Meaning', connection),
    commands: tasks.flatMap(([task, names]) => [`## ${task}`, ...names.flatMap(leavesOf).map(sectionOf)]),
  };
}

it('cli.md has the commands, options and examples of the help', async () => {
  let page = readFileSync(PAGE, 'utf8');
  for (const [name, blocks] of Object.entries(generatedParts())) {
    const part = new RegExp(`(<!-- generated: ${name} -->\n).*?(<!-- end of generated text -->)`, 's');
    expect(page).toMatch(part);
    page = page.replace(part, (_, start, end) => `${start}\n${blocks.join('\n\n')}\n\n${end}`);
  }
  await expect(page).toMatchFileSnapshot(PAGE);
});
