/** The log of a node: one JSON line on stderr for each event worth knowing. */
import { type DestinationStream, destination, pino } from 'pino';

/** The facts of an event. They can't have the keys that the log itself puts into every line. */
export type LogFields = Readonly<Record<string, unknown>> & {
  readonly [Key in 'level' | 'time' | 'node' | 'msg']?: never;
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

/** Opens the log. Lines are written at once, so that the last ones before a crash are there. */
export function openLog(
  level: string,
  node: number,
  stream: DestinationStream = destination({ dest: 2, sync: true }),
): Logger {
  return pino({ level, base: { node }, timestamp: () => `,"time":"${new Date().toISOString()}"` }, stream);
}
