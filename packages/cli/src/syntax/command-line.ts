/**
 * The files of this folder declare the names, arguments, options and help of the commands. What a
 * command does is in commands/ or bench/. It is loaded only when the command runs, because loading
 * gRPC takes longer than everything else at the start.
 */
import type { Command, OptionValues } from 'commander';
import { withCommonOptions } from '../options/usage.ts';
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
        const named = this.registeredArguments.map((one, at) => [one.name(), this.processedArgs[at]]);
        const given = { ...this.opts(), ...Object.fromEntries(named) };
        const options = { ...given, ...derive?.(given) };
        const task = (await load())[name] as Task<object>;
        if ((await task(terminal, options)) === false) onFailure();
      },
  };
}
