/** Completes commands and options in shells. */
import { Argument, type Command } from 'commander';
import type { CommandLine } from './command-line.ts';

/**
 * What each shell does when somebody presses the tabulator. It passes the words that are typed, the
 * last one incomplete, and gets one possible word a line.
 */
const SCRIPTS = {
  bash: `_seriatim() {
  mapfile -t COMPREPLY < <(seriatim complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _seriatim seriatim
`,
  zsh: `_seriatim() {
  compadd -- \${(f)"$(seriatim complete -- "\${words[@]:1:$((CURRENT - 1))}" 2>/dev/null)"}
}
compdef _seriatim seriatim
`,
  fish: `complete -c seriatim -f -a '(seriatim complete -- (commandline -opc)[2..] (commandline -ct))'
`,
} as const;

/** Adds `completion`, which prints a shell's script, and `complete`, which that script calls. */
export function addCompletion({ root, terminal }: CommandLine): void {
  const usage = 'Print a completion script for your shell. The script needs `seriatim` on your path.';
  root
    .command('completion')
    .description(usage)
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(SCRIPTS)))
    .action((shell: keyof typeof SCRIPTS) => {
      terminal.stdout.write(SCRIPTS[shell]);
    });
  root
    .command('complete [words...]', { hidden: true })
    .allowUnknownOption()
    .action((words: readonly string[]) => {
      terminal.stdout.write(
        completions(root, words)
          .map((word) => `${word}\n`)
          .join(''),
      );
    });
}

/** The words that can complete the last one. */
function completions(root: Command, words: readonly string[]): readonly string[] {
  const begun = words.at(-1) ?? '';
  let command = root;
  for (const word of words.slice(0, -1)) {
    command = command.commands.find((one) => one.name() === word || one.aliases().includes(word)) ?? command;
  }
  const help = command.createHelp();
  const names = begun.startsWith('-')
    ? help.visibleOptions(command).map((option) => option.long ?? option.short ?? '')
    : help.visibleCommands(command).map((one) => one.name());
  return names.filter((name) => name !== '' && name.startsWith(begun));
}
