/** How a node's process tells what happens: as JSON for collectors of logs, or as plain lines. */
import { escapeControls } from '@seriatim/protocol/words';
import { standardError } from '../../runtime/line-output.ts';
import { type Logger, openLog } from '../../runtime/log.ts';
import type { NodeConfig } from '../config/config.ts';
import type { Port } from './failure-reason.ts';

/** What differs between `seriatim-node` and `seriatim dev`. */
export interface NodeOutput {
  readonly openLog: (config: NodeConfig) => Logger;
  /** Writes a line about a setting that is probably a mistake. */
  readonly warn: (warning: string) => void;
  /** Writes the last line. The process ends right afterwards. */
  readonly fail: (reason: string) => void;
  /** The flag with which the user chooses this port. */
  readonly flagOf: (port: Port) => string;
}

/** The output of `seriatim-node`: a log in JSON, and plain lines before and after it. */
export const programOutput: NodeOutput = {
  openLog: ({ logLevel, nodeId }) => openLog(logLevel, nodeId),
  warn: (warning) => writeLine(`seriatim-node: warning: ${warning}`),
  fail: (reason) => writeLine(`seriatim-node: ${reason}`),
  flagOf: (port) => `--listen-${port}`,
};

/** The event in the log when an error that nobody expects ends the process. */
export const BUG_EVENT = 'a bug: the process ends';

/** pino's numbers for levels. */
const WARN_LEVEL = 40;
const FATAL_LEVEL = 60;

/** Plain lines for a person at a terminal. The audit is left out; `seriatim audit` shows it. */
export function plainOutput(portFlag: string, say: (line: string) => void): NodeOutput {
  const write = (json: string): void => {
    const { level, time: _time, node: _node, msg, err, ...fields } = JSON.parse(json);
    // The last line gives the reason of a fatal event. Only the report of a bug needs more.
    if (level === FATAL_LEVEL && msg === BUG_EVENT)
      say(String(err?.stack).split('\n').map(escapeControls).join('\n'));
    if (level < WARN_LEVEL || level === FATAL_LEVEL) return;
    const facts = Object.entries(fields).map(([name, value]) => `${name}: ${textOf(value)}`);
    const line = [msg, err?.message, facts.join(', ')].filter(Boolean).join('; ');
    say(oneLine(`${level === WARN_LEVEL ? 'warning' : 'error'}: ${line}`));
  };
  return {
    openLog: ({ nodeId }) => openLog('warn', nodeId, { write }),
    warn: (warning) => say(oneLine(`warning: ${warning}`)),
    fail: (reason) => say(oneLine(`error: ${reason}`)),
    flagOf: () => portFlag,
  };
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));

/** Paths and names come from the user, and can have line breaks or control characters. */
const oneLine = (text: string): string => escapeControls(text.replace(/[\t\n\r]+/g, ' '));

function writeLine(line: string): void {
  standardError.write(`${oneLine(line)}\n`);
}
