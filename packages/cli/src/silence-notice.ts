import { connect } from 'node:net';
import { note, type Terminal } from './terminal.ts';
import type { CommonOptions } from './usage.ts';
import { span } from './words.ts';

const PATIENCE_MILLISECONDS = 2_000;
const PROBE_MILLISECONDS = 1_000;

/**
 * Says that no node answers, if a command still runs after 2 s and that is why. Returns a function
 * for the end of the command.
 */
export function noticeSilence(terminal: Terminal, { endpoints, timeout }: CommonOptions): () => void {
  let isOver = false;
  const timer = setTimeout(async () => {
    const answers = await Promise.all(endpoints.map(answersAt));
    if (isOver || answers.includes(true)) return;
    note(
      terminal,
      `No answer from ${endpoints.join(', ')}.\nTrying again until --timeout (${span(timeout)}).`,
    );
  }, PATIENCE_MILLISECONDS);
  return () => {
    isOver = true;
    clearTimeout(timer);
  };
}

/** Whether something accepts connections at `host:port`. */
function answersAt(endpoint: string): Promise<boolean> {
  const [, host = '', port] = /^\[?(.+?)\]?:(\d+)$/.exec(endpoint) ?? [];
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port), timeout: PROBE_MILLISECONDS });
    const settle = (answers: boolean): void => {
      socket.destroy();
      resolve(answers);
    };
    socket.once('connect', () => settle(true));
    socket.once('timeout', () => settle(false));
    socket.once('error', () => settle(false));
  });
}
