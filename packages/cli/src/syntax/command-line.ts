/**
 * The files of this folder declare the names, arguments, options and help of the commands. What a
 * command does is in commands/ or bench/. It is loaded only when the command runs, because loading
 * gRPC takes longer than everything else at the start.
 */
import type { Command, OptionValues } from 'commander';
import { UsageError, withCommonOptions } from '../options/usage.ts';
import type { Terminal } from '../output/terminal.ts';

/** What a file needs to declare its commands. */
export interface CommandLine {
  readonly root: Command;
  readonly terminal: Terminal;
  /** Adds a command with the common options to its parent. */
  leaf(parent: Command, usage: string, description: string): Command;
  /**
   * Makes an action that loads a module and calls its function `name`. That function gets one
   * object with the command's options, its arguments by their names, and what `derive` returns.
   */
  run<Module>(
    load: () => Promise<Module>,
    name: TaskName<Module>,
    derive?: (given: OptionValues) => object,
  ): (this: Command) => Promise<void>;
}

/** Does the work of a command. If it resolves with false, the command has failed. */
type Task<Options> = (terminal: Terminal, options: Options) => Promise<unknown>;

type TaskName<Module> = {
  [Name in keyof Module]: Module[Name] extends Task<never> ? Name : never;
}[keyof Module];

/** `onFailure` is called when a command resolves with false. */
export function commandLine(root: Command, terminal: Terminal, onFailure: () => void): CommandLine {
  return {
    root,
    terminal,
    leaf(parent, usage, description) {
      // A command inherits exitOverride and output only if its parent's `command` creates it.
      const command = withCommonOptions(parent.command(usage).description(description), terminal.env);
      return command.name() === 'list' ? command.alias('ls') : command;
    },
    run: (load, name, derive) =>
      async function () {
        refuseEmptyValues(this);
        refuseReplacedBytes(this);
        const named = this.registeredArguments.map((one, at) => [one.name(), this.processedArgs[at]]);
        const given = { ...this.opts(), ...Object.fromEntries(named) };
        const options = { ...given, ...derive?.(given) };
        const task = (await load())[name] as Task<object>;
        if ((await task(terminal, options)) === false) onFailure();
      },
  };
}

/** Options that take content or remove a setting, so an empty value is a value like any other. */
const EMPTY_OPTIONS: readonly string[] = ['--value', '--key', '--why', '--dead-letter-topic'];
/** In these commands, the empty group means the messages without a group. */
const EMPTY_GROUP_COMMANDS: readonly string[] = ['resolve', 'discard-sends'];

/** A shell variable that is not set gives an empty value, which must never mean "all" or "none". */
function refuseEmptyValues(command: Command): void {
  const isEmpty = (value: unknown): boolean => [value].flat().includes('');
  for (const option of command.options) {
    if (isEmpty(command.getOptionValue(option.attributeName())) && !EMPTY_OPTIONS.includes(option.long ?? ''))
      throw new UsageError(`${option.long} is empty; give it a value, or leave the option out`);
  }
  for (const [at, argument] of command.registeredArguments.entries()) {
    const mayBeEmpty = argument.name() === 'group' && EMPTY_GROUP_COMMANDS.includes(command.name());
    if (isEmpty(command.processedArgs[at]) && !mayBeEmpty)
      throw new UsageError(`the argument <${argument.name()}> is empty`);
  }
}

/** Node gives U+FFFD for each byte of an argument that is not UTF-8, so that content is lost. */
function refuseReplacedBytes(command: Command): void {
  for (const name of ['value', 'key']) {
    if (!String(command.getOptionValue(name)).includes('\ufffd')) continue;
    throw new UsageError(
      `--${name} is not UTF-8, or has U+FFFD; set the terminal to UTF-8, or write that character in JSON as \\ufffd`,
    );
  }
}

/** Commander would keep only the last value. Call it when all commands are declared. */
export function refuseRepeatedOptions(command: Command): void {
  for (const option of command.options.filter(({ required }) => required)) {
    let times = 0;
    command.on(`option:${option.name()}`, () => {
      const collects = typeof command.getOptionValue(option.attributeName()) === 'object';
      if (++times > 1 && !collects) throw new UsageError(`${option.long} is given twice; it takes one value`);
    });
  }
  command.commands.forEach(refuseRepeatedOptions);
}
