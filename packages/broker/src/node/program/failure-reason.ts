import { resolve, sep } from 'node:path';
import { StorageError } from '@seriatim/storage';
import { type NodeConfig, splitAddress } from '../config/config.ts';

/** One of the three ports of a node. */
export type Port = keyof NodeConfig['listen'];

/** What Node.js adds to the error of a system call. */
type SystemError = NodeJS.ErrnoException & { readonly port?: number; readonly hostname?: string };

const NO_RIGHT = 'the user of this process has no permission for';
const FILE_FAULTS: Readonly<Record<string, string>> = {
  EACCES: NO_RIGHT,
  EPERM: NO_RIGHT,
  EROFS: 'the file system is read-only at',
  ENOSPC: 'the disk is full at',
  ENOTDIR: 'a file is in the place of a directory in',
  EEXIST: 'a file exists already at',
};

/**
 * Says in one line why a node ends, with the setting that can correct it. `flagOf` names the flag
 * with which the user chooses a port.
 */
export function failureReason(error: Error, config: NodeConfig, flagOf: (port: Port) => string): string {
  const chain = withCauses(error);
  const root = chain.at(-1) ?? error;
  const known = portFault(root, config, flagOf) ?? dataFault(root, config);
  if (known !== undefined) return known;
  // The message of a StorageError is complete. Its causes are the internals of a library.
  const complete = chain.findIndex((one) => one instanceof StorageError);
  const told = complete < 0 ? chain : chain.slice(0, complete + 1);
  return told.reduce(
    (text, { message }) => (text.includes(message) ? text : `${text}: ${message}`),
    error.message,
  );
}

/**
 * Removes the stack traces if a port or the data directory can't be used. They don't help the user,
 * and they hide the reason.
 */
export function dropNeedlessTraces(error: Error, config: NodeConfig): void {
  const chain = withCauses(error);
  const root: SystemError = chain.at(-1) ?? error;
  if (!isPortError(root) && dataFault(root, config) === undefined) return;
  for (const one of chain) one.stack = String(one);
}

function withCauses(error: Error): SystemError[] {
  const chain: SystemError[] = [];
  for (let at: unknown = error; at instanceof Error && !chain.includes(at); at = at.cause) chain.push(at);
  return chain;
}

const isPortError = ({ syscall }: SystemError): boolean => syscall === 'listen' || syscall === 'getaddrinfo';

function portFault(
  error: SystemError,
  { listen }: NodeConfig,
  flagOf: (port: Port) => string,
): string | undefined {
  if (!isPortError(error)) return undefined;
  const ports = (Object.keys(listen) as Port[]).filter((name) => {
    const { host, port } = splitAddress(listen[name]);
    return port === error.port || host === error.hostname;
  });
  const [port] = ports;
  if (port === undefined) return undefined;
  const [address, flag] = [listen[port], flagOf(port)];
  if (error.code === 'EACCES')
    return `${NO_RIGHT} the port of ${address}; choose one above 1023 with ${flag}`;
  if (error.code !== 'EADDRINUSE') {
    return `${address} is not an address of this machine (${error.code}); choose another one with ${flag}`;
  }
  if (ports.length > 1)
    return `${ports.map(flagOf).join(' and ')} have the same port ${error.port}; each needs its own`;
  return `port ${error.port} of ${splitAddress(address).host} is in use; stop the process that uses it, or choose another port with ${flag}`;
}

function dataFault({ code = '', path }: SystemError, { dataDirectory }: NodeConfig): string | undefined {
  const [fault, directory] = [FILE_FAULTS[code], resolve(dataDirectory)];
  if (fault === undefined || path === undefined) return undefined;
  const inside = `${resolve(path)}${sep}`.startsWith(`${directory}${sep}`);
  const above = `${directory}${sep}`.startsWith(`${resolve(path)}${sep}`);
  return inside || above ? `the data directory ${directory} can't be used: ${fault} ${path}` : undefined;
}
