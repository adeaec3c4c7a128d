import type { Command } from 'commander';
import { program, run } from '../src/program.ts';
import { Sink } from './sink.ts';

/** The program and all its commands that a user can see, each one before its subcommands. */
export function allCommands(): Command[] {
  const withSubcommands = (command: Command): Command[] => {
    const visible = command.createHelp().visibleCommands(command);
    return [command, ...command.commands.filter((one) => visible.includes(one)).flatMap(withSubcommands)];
  };
  return withSubcommands(program({ stdout: new Sink(), stderr: new Sink(), env: {} }, () => {}));
}

/** What `seriatim WORDS --help` prints. */
export async function helpOf(words: string, env: Record<string, string> = {}): Promise<string> {
  const stdout = new Sink();
  await run([...words.split(' ').filter(Boolean), '--help'], { stdout, stderr: new Sink(), env });
  return stdout.text;
}

/** The command lines at the end of a help text, as a shell reads them. */
export function examplesIn(help: string): string[] {
  const [, text = ''] = /\nExamples?:\n((?: {2}.*\n)+)$/.exec(help) ?? [];
  return text.replaceAll('\\\n', '').match(/(?<=^ {2})[^#].*/gm) ?? [];
}
