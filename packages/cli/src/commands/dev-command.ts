/** `seriatim dev`: a cluster of one node, for work on one machine. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ConfigError, plainOutput, serveNode } from '@seriatim/broker';
import { UsageError } from '../options/usage.ts';
import { note, type Terminal } from '../output/terminal.ts';

/** Alone in its cluster, a node need not wait for others before it leads. */
const ELECTION_MILLISECONDS = 200;

/** Starts the node in this process, and resolves when it serves. It stops on SIGINT or SIGTERM. */
export async function runDevelopmentNode(
  terminal: Terminal,
  { port, data }: { readonly port: number; readonly data?: string },
): Promise<void> {
  const directory = data ?? mkdtempSync(join(tmpdir(), 'seriatim-dev-'));
  if (data === undefined) process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
  const [client, peer, http] = [port, port + 100, port + 200].map((number) => `127.0.0.1:${number}`);
  const settings = {
    'node-id': 1,
    peers: `1=${peer}`,
    'data-directory': directory,
    'listen-client': client,
    'listen-peer': peer,
    'listen-http': http,
    'raft-election-timeout-milliseconds': ELECTION_MILLISECONDS,
    'raft-heartbeat-milliseconds': ELECTION_MILLISECONDS / 4,
  };
  const flags = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const portFlag = `--port (--port ${port} needs the ports ${port}, ${port + 100} and ${port + 200})`;
  const output = plainOutput(portFlag, (line) => note(terminal, line));
  await serveNode(flags, output).catch((error: unknown) => {
    throw error instanceof ConfigError ? new UsageError(error.message) : error;
  });
  note(terminal, `Ready: clients connect to ${client}. Ctrl-C ends it.\nConsole: http://${http}/`);
}
