/** The log of a node: one JSON line on stderr for each event worth knowing. */
import { escapeControls } from '@seriatim/protocol/words';
import { type DestinationStream, pino } from 'pino';
import { standardError } from './line-output.ts';

/** The facts of an event. They can't have the keys that the log itself puts into every line. */
export type LogFields = Readonly<Record<string, unknown>> & {
  readonly [Key in 'level' | 'time' | 'node' | 'msg' | 'linesLost']?: never;
};

type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal';

interface WriteLine {
  (event: string): void;
  (fields: LogFields, event: string): void;
}

/** The part of pino that a node uses. pino would write a key twice; these types prevent that. */
export interface Logger extends Readonly<Record<LogLevel, WriteLine>> {
  /** The same log with another level. It adds no keys, which a line could repeat. */
  child(bindings: Record<string, never>, options: { readonly level: LogLevel }): Logger;
}

/**
 * Opens the log. Lines are written at once, so that the last ones before a crash are there. If the
 * stream has dropped lines, the next line gives their number as `linesLost`.
 */
export function openLog(
  level: string,
  node: number,
  stream: DestinationStream & { readonly dropped?: number } = standardError,
): Logger {
  const timestamp = (): string => `,"time":"${new Date().toISOString()}"`;
  const mixin = (): object => (stream.dropped ? { linesLost: stream.dropped } : {});
  // JSON escapes only the control characters below U+0020.
  const streamWrite = (line: string): string => `${escapeControls(line.trimEnd())}\n`;
  return pino({ level, base: { node }, timestamp, mixin, hooks: { streamWrite } }, stream);
}
