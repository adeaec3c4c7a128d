/** A question that a script on a terminal does not have to answer. */
import { readFileSync } from 'node:fs';
import type { Readable, Writable } from 'node:stream';

const COUNTDOWN_SECONDS = 10;

/**
 * Counts down before `question`, and reads one line. Without any input, the answer is `yes`. Text
 * that still lacks its Enter at the end counts as the answer. Ctrl-C and Ctrl-D give an empty one.
 */
export async function askWithCountdown(question: string, input: Readable, output: Writable): Promise<string> {
  const { createInterface } = await import('node:readline');
  const lines = createInterface({ input, output, terminal: true });
  let seconds = COUNTDOWN_SECONDS;
  let hasInput = false;
  let answer: string | undefined;
  const onInput = (): void => {
    hasInput = true;
  };
  const show = (): void => {
    lines.setPrompt(
      `Enter cancels. If you press no key, this goes on in ${String(seconds).padStart(2)} s. ${question}`,
    );
    lines.prompt(true);
  };
  const timer = setInterval(() => {
    if (--seconds > 0) return show();
    answer = hasInput ? lines.line : 'yes';
    output.write('\n');
    lines.close();
  }, 1_000);
  input.on('data', onInput);
  lines.once('line', (line) => {
    answer = line;
    lines.close();
  });
  return new Promise((resolve) => {
    lines.once('close', () => {
      clearInterval(timer);
      input.off('data', onInput);
      if (answer === undefined) output.write('\n');
      resolve(answer ?? '');
    });
    show();
  });
}

/**
 * True for a background job, such as a command under `timeout` in a script. The system stops such
 * a process when it takes over the keyboard. Only Linux tells; elsewhere the result is false.
 */
export function isBackgroundJob(): boolean {
  try {
    const stat = readFileSync('/proc/self/stat', 'utf8');
    const [, , ownGroup, , , foregroundGroup] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return Number(foregroundGroup) > 0 && foregroundGroup !== ownGroup;
  } catch {
    return false;
  }
}
