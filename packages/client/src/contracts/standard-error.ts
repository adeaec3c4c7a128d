/** All that the SDK prints goes through here, because it can hold text from strangers. */
import { escapeControls } from '@seriatim/protocol/words';

let isGuarded = false;

/**
 * If the device is full or the pipe is closed, stderr emits an error. Without a listener, a line of
 * the SDK would then end the application.
 */
function guardStandardError(): void {
  if (isGuarded) return;
  isGuarded = true;
  process.stderr.on('error', () => {});
}

/** Writes a line to stderr, or drops it if nothing takes it. */
export function writeLine(line: string): void {
  guardStandardError();
  console.error(escapeControls(line));
}

/** Like `process.emitWarning`, which also writes to stderr. */
export function emitWarning(text: string, options: string | NodeJS.EmitWarningOptions): void {
  guardStandardError();
  const escaped = escapeControls(text);
  if (typeof options === 'string') process.emitWarning(escaped, options);
  else process.emitWarning(escaped, options);
}
