import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { askLine } from './output/confirmation.ts';
import { run } from './program.ts';

/**
 * Signals within this time count as one. Under `npx`, one Ctrl-C can arrive twice: from the
 * terminal, and from npm, which passes it on.
 */
const SIGNAL_ECHO_MILLISECONDS = 200;
/** A smaller young generation makes an import slower, and a larger one only takes memory. */
const YOUNG_BYTES_MAX = 12 * 1024 * 1024;
const HEAP_POLL_MILLISECONDS = 20;

/** The command `seriatim`. */
export async function main(): Promise<void> {
  // If the reader goes away (`… | head`), stdout emits an error. It is ignored here, because the
  // next write throws BrokenPipe.
  process.stdout.on('error', () => {});
  // A note that can't be written must not end a command, least of all a server such as `sqs`.
  process.stderr.on('error', () => {});
  if (process.argv[2] === 'produce') keepHeapSmall();
  // A script that runs in a terminal often redirects only one of the three.
  const canAsk = process.stdout.isTTY && process.stderr.isTTY && process.stdin.isTTY;
  process.exitCode = await run(process.argv.slice(2), {
    stdout: process.stdout,
    stderr: process.stderr,
    env: process.env,
    ask: canAsk ? (question) => askLine(question, process.stdin, process.stderr) : undefined,
    onInterrupt,
  });
}

/**
 * An import holds a limited number of lines, but V8 lets more garbage gather the longer a process
 * runs. These flags stop the young generation from growing, and collect the old one early. They
 * concern the whole process, so the command itself does not set them.
 */
function keepHeapSmall(): void {
  setFlagsFromString('--heap-growing-percent=30');
  // The maximum size is fixed when the process starts, but the rate of growth is not.
  const timer = setInterval(() => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
    if ((young?.space_size ?? 0) < YOUNG_BYTES_MAX) return;
    setFlagsFromString('--semi-space-growth-factor=1');
    clearInterval(timer);
  }, HEAP_POLL_MILLISECONDS).unref();
}

function onInterrupt(task: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const callOff = (): void => {
    process.off('SIGINT', listener);
    process.off('SIGTERM', listener);
  };
  const listener = (): void => {
    if (timer !== undefined) return;
    timer = setTimeout(callOff, SIGNAL_ECHO_MILLISECONDS).unref();
    task();
  };
  process.on('SIGINT', listener);
  process.on('SIGTERM', listener);
  // After a signal, the timer removes the listener.
  return () => (timer === undefined ? callOff() : undefined);
}
