/** Which process has a port. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

/** @typedef {{ readonly pid: number, readonly command: string }} PortOwner */

/** The state LISTEN in /proc/net/tcp. */
const listening = '0A';

/**
 * @param {number} port
 * @returns {PortOwner | undefined} the process that listens there; undefined: it belongs to another
 *   user, or this system does not tell
 */
export function ownerOf(port) {
  try {
    return process.platform === 'linux' ? fromProc(port) : fromTools(port);
  } catch {
    return undefined;
  }
}

/**
 * Linux only.
 * @param {{ readonly localPort?: number | undefined, readonly remotePort?: number | undefined }} accepted
 *   a connection on loopback
 * @param {readonly number[]} pids
 * @returns {number | undefined} which of these processes has dialed it
 */
export function dialerOf({ localPort = 0, remotePort = 0 }, pids) {
  const sockets = socketsAt(remotePort, (remote) => remote.endsWith(suffixOf(localPort)));
  return pids.find((pid) => hasOpen(`${pid}`, sockets));
}

/** @param {number} port */
const suffixOf = (port) => `:${port.toString(16).toUpperCase().padStart(4, '0')}`;

/**
 * @param {number} port
 * @param {(remote: string, state: string) => boolean} isWanted
 * @returns {string[]} the sockets with this local port, as /proc/PID/fd names them
 */
function socketsAt(port, isWanted) {
  const rows = ['/proc/net/tcp', '/proc/net/tcp6'].flatMap((file) => readFileSync(file, 'utf8').split('\n'));
  return rows
    .map((row) => row.trim().split(/\s+/))
    .filter(
      ([, local = '', remote = '', state = '']) => local.endsWith(suffixOf(port)) && isWanted(remote, state),
    )
    .map((columns) => `socket:[${columns[9]}]`);
}

/** @param {number} port */
function fromProc(port) {
  const sockets = socketsAt(port, (_remote, state) => state === listening);
  const pid = readdirSync('/proc').find((name) => /^\d+$/.test(name) && hasOpen(name, sockets));
  if (pid === undefined) return undefined;
  const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').join(' ').trim();
  return { pid: Number(pid), command };
}

/**
 * @param {string} pid
 * @param {readonly string[]} sockets
 */
function hasOpen(pid, sockets) {
  try {
    const directory = `/proc/${pid}/fd`;
    return readdirSync(directory).some((file) => sockets.includes(readlinkSync(`${directory}/${file}`)));
  } catch {
    return false; // another user's process, or one that has just ended
  }
}

/** @param {number} port */
function fromTools(port) {
  const tool = (/** @type {string} */ name, /** @type {string[]} */ ...args) =>
    spawnSync(name, args, { encoding: 'utf8' }).stdout.trim();
  const pid = Number(tool('lsof', '-nP', '-t', `-iTCP:${port}`, '-sTCP:LISTEN').split('\n')[0]);
  return pid > 0 ? { pid, command: tool('ps', '-o', 'args=', '-p', `${pid}`) } : undefined;
}
