/** `seriatim dev`: a cluster of one node, for work on one machine or for a test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  ConfigError,
  keptData,
  plainOutput,
  serveNode,
  serveTestNode,
  temporaryData,
} from '@seriatim/broker';
import { UsageError } from '../options/usage.ts';
import { note, type Terminal } from '../output/terminal.ts';

/** Alone in its cluster, a node need not wait for others before it leads. */
const ELECTION_MILLISECONDS = 200;
const DEFAULT_PORT = 7101;

interface DevelopmentOptions {
  readonly port?: number;
  readonly data?: string;
  readonly testClock?: boolean;
}

/** Starts the node in this process, and resolves when it serves. It stops on SIGINT or SIGTERM. */
export async function runDevelopmentNode(terminal: Terminal, options: DevelopmentOptions): Promise<void> {
  await (options.testClock ? serveTests : serveDeveloper)(terminal, options).catch((error: unknown) => {
    throw error instanceof ConfigError ? new UsageError(error.message) : error;
  });
}

async function serveDeveloper(
  terminal: Terminal,
  { port = DEFAULT_PORT, data }: DevelopmentOptions,
): Promise<void> {
  const directory = data ?? mkdtempSync(join(tmpdir(), 'seriatim-dev-'));
  if (data === undefined) process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
  const portFlag = `--port (--port ${port} needs the ports ${port}, ${port + 100} and ${port + 200})`;
  const output = plainOutput(portFlag, (line) => note(terminal, line));
  await serveNode([...flagsOf(port, port + 100, port + 200), '--data-directory', directory], output);
  const [client, http] = [port, port + 200].map(loopback);
  note(terminal, `Ready: clients connect to ${client}. Ctrl-C ends it.\nConsole: http://${http}/`);
}

/** The pipe on stdin closes however the test's process ends. So no node is left behind. */
async function serveTests(terminal: Terminal, { port, data }: DevelopmentOptions): Promise<void> {
  const files = data === undefined ? temporaryData() : keptData(data);
  const ended = new AbortController();
  const end = (): void => ended.abort();
  process.on('SIGHUP', end);
  process.stdin.on('end', end).on('error', end).resume();
  const ports = port === undefined ? '' : ` (--port ${port} needs the ports ${port} and ${port + 200})`;
  const output = plainOutput(`--port${ports}`, (line) => note(terminal, line));
  const flags = port === undefined ? flagsOf(0, 0, 0) : flagsOf(port, 0, port + 200);
  terminal.stdout.write(`${await serveTestNode(flags, files, output, ended.signal)}\n`);
}

const loopback = (port: number): string => `127.0.0.1:${port}`;

function flagsOf(client: number, peer: number, http: number): string[] {
  const settings = {
    'node-id': 1,
    peers: `1=${loopback(peer)}`,
    'listen-client': loopback(client),
    'listen-peer': loopback(peer),
    'listen-http': loopback(http),
    'raft-election-timeout-milliseconds': ELECTION_MILLISECONDS,
    'raft-heartbeat-milliseconds': ELECTION_MILLISECONDS / 4,
  };
  return Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]);
}
