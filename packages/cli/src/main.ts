import { run } from './program.ts';

/** The command `seriatim`. */
export async function main(): Promise<void> {
  // If the reader goes away (`… | head`), stdout emits an error. It is ignored here, because the
  // next write throws BrokenPipe.
  process.stdout.on('error', () => {});
  process.exitCode = await run(process.argv.slice(2), {
    stdout: process.stdout,
    stderr: process.stderr,
    env: process.env,
    // A script that runs in a terminal often redirects only one of the three.
    ask: process.stdout.isTTY && process.stderr.isTTY && process.stdin.isTTY ? ask : undefined,
    onInterrupt: (task) => {
      process.once('SIGINT', task);
      process.once('SIGTERM', task);
      return () => {
        process.off('SIGINT', task);
        process.off('SIGTERM', task);
      };
    },
  });
}

/** Reads one line. Ctrl-C and Ctrl-D give an empty answer. */
async function ask(question: string): Promise<string> {
  const { createInterface } = await import('node:readline');
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  return new Promise<string>((resolve) => {
    lines.once('close', () => resolve(''));
    lines.question(question, resolve);
  }).finally(() => lines.close());
}
