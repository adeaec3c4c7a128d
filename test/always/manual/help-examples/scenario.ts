/** Runs examples of the help one after the other, on nodes that a scenario has started. */
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { run } from '../../../../packages/cli/src/program.ts';
import { wordsOf } from '../../../../packages/cli/src/syntax/help.ts';
import { allCommands, examplesIn, helpOf } from '../../../../packages/cli/test/all-commands.ts';
import { Sink } from '../../../../packages/cli/test/sink.ts';
import { repository } from '../../../support/source-files.ts';
import { ShellCommand } from '../shell-command.ts';

const PROGRAM = join(repository, 'dist/node_modules/@seriatim/cli/bin/seriatim.js');
const ERASE_REST_OF_LINE = '\u001b[K';

/** What the commands of a scenario need to reach its nodes. */
export interface Setting {
  readonly env: Readonly<Record<string, string>>;
}

/** How to try one example. */
export interface Trial<Nodes> {
  /** Brings about the situation that the example is for. */
  readonly before?: (nodes: Nodes) => unknown;
  /** Only for what the test can't choose, such as a port. Of two equal options, the last counts. */
  readonly adapt?: (line: string, nodes: Nodes) => string | Promise<string>;
  /** Runs in bash. Other examples run in the test's own process, which is much quicker. */
  readonly inShell?: boolean;
  /** The command serves until the test has seen its output, and presses Ctrl-C. */
  readonly keepsRunning?: boolean;
  /** Matches stdout and stderr together, without the progress that a terminal has erased. */
  readonly prints: RegExp;
  /** Default: 0. */
  readonly exitCode?: number;
  /** Must be true afterwards. It checks an effect that the output only claims. */
  readonly holds?: (nodes: Nodes, printed: string) => boolean | Promise<boolean>;
}

export interface Scenario<Nodes> {
  start(onEnd: TestContext['onTestFinished']): Promise<Nodes>;
  /** They run in order. `produce` tries that command's first example, `produce #2` its second. */
  readonly trials: Readonly<Record<string, Trial<Nodes>>>;
}

/** The examples of all commands, by the names of their trials. A command without one has ''. */
export async function printedExamples(): Promise<Map<string, string>> {
  const examples = new Map<string, string>();
  const leaves = allCommands().filter(({ commands }) => commands.length === 0);
  for (const words of leaves.map(wordsOf)) {
    const [first = '', ...others] = examplesIn(await helpOf(words));
    examples.set(words, first);
    for (const [at, line] of others.entries()) examples.set(`${words} #${at + 2}`, line);
  }
  return examples;
}

export async function runScenario<Nodes extends Setting>(
  { start, trials }: Scenario<Nodes>,
  examples: ReadonlyMap<string, string>,
  { expect, onTestFinished }: TestContext,
): Promise<void> {
  const nodes = await start(onTestFinished);
  for (const [name, trial] of Object.entries(trials)) {
    const written = examples.get(name);
    if (!written) throw new Error(`the help has no example "${name}"`);
    await trial.before?.(nodes);
    const line = (await trial.adapt?.(written, nodes)) ?? written;
    const command = trial.inShell ? inShell(line, nodes) : inProcess(line, nodes);
    if (trial.keepsRunning) {
      onTestFinished(async () => void (await command.interrupt()));
      await expect.poll(command.printed, { message: line }).toMatch(trial.prints);
    }
    const exitCode = await (trial.keepsRunning ? command.interrupt() : command.ended);
    const printed = command.printed();
    const message = `${line}\n${printed}`;
    expect.soft(exitCode, message).toBe(trial.exitCode ?? 0);
    expect.soft(withoutProgress(printed), message).toMatch(trial.prints);
    if (trial.holds) expect.soft(await trial.holds(nodes, printed), message).toBe(true);
  }
}

/** A command shows its progress only if it takes a while, so no trial may depend on it. */
function withoutProgress(printed: string): string {
  return printed
    .split(ERASE_REST_OF_LINE)
    .map((part) => part.replace(/\r.*$/, ''))
    .join('');
}

interface RunningCommand {
  printed(): string;
  /** Resolves with the exit code. */
  readonly ended: Promise<unknown>;
  /** Presses Ctrl-C, and resolves with the exit code. */
  interrupt(): Promise<unknown>;
}

function inProcess(line: string, { env }: Setting): RunningCommand {
  if (!/^seriatim(?: +(?:[\w.,:=/-]+|'[^']*'))*$/.test(line)) throw new Error(`${line} needs a shell`);
  const words = [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
  const stdout = new Sink();
  // On a terminal, commands also show their progress.
  const stderr = Object.assign(new Sink(), { isTTY: true });
  const listeners = new Set<() => void>();
  const onInterrupt = (task: () => void) => {
    listeners.add(task);
    return () => void listeners.delete(task);
  };
  const ended = run(words.slice(1), { stdout, stderr, env, onInterrupt });
  return {
    printed: () => stdout.text + stderr.text,
    ended,
    interrupt: () => {
      for (const listener of listeners) listener();
      return ended;
    },
  };
}

function inShell(line: string, { env }: Setting): RunningCommand {
  const script = `seriatim() { exec "$NODE" "$PROGRAM" "$@"; }; ${line}`;
  const variables = { PATH: process.env['PATH'], NODE: process.execPath, PROGRAM, ...env };
  const command = new ShellCommand(script, process.cwd(), variables);
  const ended = command.ended.then(() => command.exitCode);
  return { printed: () => command.printed, ended, interrupt: () => command.end('SIGINT').then(() => ended) };
}
