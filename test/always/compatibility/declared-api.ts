/** Lists the parts of the public API that a checkout declares, one fact a line. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { Writable } from 'node:stream';
import { pathToFileURL } from 'node:url';
import type { settingNames } from '@seriatim/broker';
import type { run } from '@seriatim/cli';

/** The npm scripts for users. The others are for work on this repository. */
const SCRIPTS = ['start', 'demo', 'setup', 'test', 'check', 'pack', 'image'];

/** What this file reads of commander's commands. */
interface Command {
  name(): string;
  aliases(): readonly string[];
  readonly commands: readonly Command[];
  readonly registeredArguments: readonly { readonly required: boolean; readonly variadic: boolean }[];
  readonly options: readonly {
    readonly short?: string;
    readonly long?: string;
    readonly required: boolean;
    readonly mandatory: boolean;
    readonly description: string;
    readonly argChoices?: readonly string[];
  }[];
}

/** Loads the built code of a package in the checkout `root`. */
export const load = <Module>(root: string, name: string): Promise<Module> =>
  import(pathToFileURL(join(root, 'packages', name, 'dist/index.js')).href);

/** Runs the command `seriatim` of a checkout in this process. */
export async function runCommand(
  root: string,
  words: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<{ readonly code: number; readonly output: string }> {
  let output = '';
  const stdout = new Writable({
    write: (chunk, _encoding, done) => {
      output += chunk;
      done();
    },
  });
  const stderr = new Writable({ write: (_chunk, _encoding, done) => done() });
  const code = await (await load<{ run: typeof run }>(root, 'cli')).run(words, { stdout, stderr, env });
  return { code, output };
}

/** Calls, fields and enum values. Stubs depend on the numbers, and the HTTP API on the names. */
export function protoLines(root: string): string[] {
  const directory = join(root, 'proto/seriatim/v1');
  const text = readdirSync(directory).map((file) => readFileSync(join(directory, file), 'utf8'));
  let owner = '';
  return text
    .join('\n')
    .split('\n')
    .flatMap((whole) => {
      const line = whole.replace(/\/\/.*/, '').trim();
      owner = /^(?:message|enum|service) (\w+)/.exec(line)?.[1] ?? owner;
      if (line.startsWith('rpc ')) return [`proto ${owner} ${line.slice(0, -1)}`];
      const [, type = 'value', name, number] = /^(?:(.+) )?(\w+) = (\d+)/.exec(line) ?? [];
      if (name === undefined) return [];
      return [`proto ${owner} ${number}: ${type}`, `proto ${owner} ${number} is ${name}`];
    });
}

/** Commands, their arguments and options, hidden ones included. */
export async function commandLines(root: string): Promise<string[]> {
  // The package does not export its commands, so this takes them when it begins to parse.
  const manifest = createRequire(join(root, 'packages/cli/package.json')).resolve('commander');
  const { prototype } = (await import(pathToFileURL(join(dirname(manifest), 'esm.mjs')).href)).Command;
  const { parseAsync } = prototype;
  const lines: string[] = [];
  prototype.parseAsync = async function (this: Command) {
    lines.push(...linesOf(this, 'command'));
  };
  await runCommand(root, []).finally(() => Object.assign(prototype, { parseAsync }));
  return lines;
}

function linesOf(command: Command, parent: string): string[] {
  const path = `${parent} ${command.name()}`;
  const { options, registeredArguments: given } = command;
  const mandatory = options.filter((one) => one.mandatory).map((one) => one.long);
  const least = given.filter((one) => one.required).length;
  return [
    `${path} requires {${mandatory.sort()}}`,
    ...Array.from({ length: given.length - least + 1 }, (_, more) => `${path} takes ${least + more}`),
    ...command.aliases().map((alias) => `${path} is also ${alias}`),
    ...options.flatMap(({ short, long, required, description, argChoices }) => [
      ...[short, long].flatMap((flag) => (flag ? `${path} ${flag}${required ? ' VALUE' : ''}` : [])),
      ...(argChoices ?? []).map((choice) => `${path} ${long} ${choice}`),
      ...(description.match(/SERIATIM_\w+/g) ?? []).map((name) => `variable ${name} is ${long}`),
    ]),
    ...command.commands.flatMap((one) => linesOf(one, path)),
  ];
}

/** The settings of a node, each with its flag and variable. */
export async function settingLines(root: string): Promise<string[]> {
  const broker = await load<{ settingNames: typeof settingNames }>(root, 'broker');
  return broker.settingNames.map(({ setting, flag, variable }) => `setting ${setting} ${flag} ${variable}`);
}

/** The npm scripts for users, with the flags that their usage names. */
export function scriptLines(root: string): string[] {
  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  return SCRIPTS.filter((name) => name in scripts).flatMap((name) => {
    const file = join(root, 'scripts', `${name}.mjs`);
    const usage = existsSync(file) ? /usage = `[^`]*/.exec(readFileSync(file, 'utf8'))?.[0] : '';
    return [`script ${name}`, ...(usage?.match(/--\w[\w-]*/g) ?? []).map((flag) => `script ${name} ${flag}`)];
  });
}
