import { readFileSync } from 'node:fs';
import { span } from '@seriatim/protocol/words';
import { type CommonOptions, usesTls } from '../options/usage.ts';
import { note, type Terminal } from '../output/terminal.ts';

const PATIENCE_MILLISECONDS = 2_000;
const PROBE_MILLISECONDS = 1_000;

/**
 * Says that no node can be reached, if a command still runs after 2 s and that is why. Returns a
 * function for the end of the command. `onObstacle` gets the reason if it is more than silence,
 * such as a node that needs TLS.
 */
export function noticeSilence(
  terminal: Terminal,
  options: CommonOptions,
  onObstacle: (reason: string) => void,
): () => void {
  const { endpoints, timeout } = options;
  let isOver = false;
  const timer = setTimeout(async () => {
    const obstacles: string[] = [];
    for (const endpoint of endpoints) {
      const obstacle = await obstacleAt(endpoint, options).catch(String);
      if (isOver || obstacle === null) return;
      obstacles.push(obstacle);
    }
    const found = obstacles.find((one) => one !== '');
    if (found !== undefined) onObstacle(found);
    const reason = found ?? `No answer from ${endpoints.join(', ')}.`;
    note(terminal, `${reason}\nTrying again until --timeout (${span(timeout)}).`);
  }, PATIENCE_MILLISECONDS);
  return () => {
    isOver = true;
    clearTimeout(timer);
  };
}

/** Why a command can't connect to `host:port`. Empty: nothing answers there. Null: it can. */
async function obstacleAt(endpoint: string, options: CommonOptions): Promise<string | null> {
  const { connect } = await import('node:tls');
  const { decodePem } = await import('@seriatim/protocol');
  const [, host = '', port] = /^\[?(.+?)\]?:(\d+)$/.exec(endpoint) ?? [];
  const ca = options.tlsAuthority === undefined ? undefined : decodePem(readFileSync(options.tlsAuthority));
  // The probe sends nothing, so it may talk to any server.
  const socket = connect({
    host,
    port: Number(port),
    ca,
    rejectUnauthorized: false,
    timeout: PROBE_MILLISECONDS,
  });
  let obstacle: string | null = '';
  socket.once('connect', () => {
    obstacle = usesTls(options) ? `${endpoint} does not answer with TLS.` : null;
  });
  socket.once('secureConnect', () => {
    const untrusted = `The certificate of ${endpoint} is not trusted: ${socket.authorizationError}.`;
    if (usesTls(options)) obstacle = socket.authorized ? null : untrusted;
    else obstacle = `${endpoint} needs TLS: give --tls-authority FILE, or --tls.`;
    socket.end();
  });
  socket.once('timeout', () => {
    // A slow handshake does not show that TLS is missing.
    if (obstacle?.endsWith('with TLS.') === true) obstacle = '';
    socket.destroy();
  });
  socket.on('error', () => socket.destroy());
  return new Promise((resolve) => socket.resume().once('close', () => resolve(obstacle)));
}
