/** What commands need to call the cluster. */
import { userInfo } from 'node:os';
import { Cluster, type ClusterAdmin, type ClusterOptions, type TokenSupplier } from '@seriatim/client';
import { note, type Terminal, writeJson } from '../output/terminal.ts';
import { type CommonOptions, usesTls } from './usage.ts';

/** Runs `task` with a new client and the options for its calls. Closes the client afterwards. */
type WithClient<Client> = <T>(
  options: CommonOptions,
  task: (client: Client, call: Call) => Promise<T>,
) => Promise<T>;

/** Options of a call. */
export type Call = { readonly timeout: number };

/** Makes a {@link WithClient} for a class of the SDK. */
export function withClient<Client extends { close(): void }>(
  Kind: new (options: LastingOptions) => Client,
): WithClient<Client> {
  return async (options, task) => {
    const client = new Kind(lastingClusterOf(options));
    try {
      return await task(client, callOf(options));
    } finally {
      client.close();
    }
  };
}

/** Runs `task` with the administrative calls of a new cluster connection. */
export const withAdmin: WithClient<ClusterAdmin> = (options, task) =>
  withClient(Cluster)(options, (cluster, call) => task(cluster.admin, call));

/** Options of a connection. The program itself says when no node answers. */
export function clusterOf(options: CommonOptions): ClusterOptions {
  const {
    endpoints,
    tlsAuthority: authorityFile,
    tlsCertificate: certificateFile,
    tlsKey: keyFile,
  } = options;
  return {
    endpoints,
    token: options.tokenFile?.() ?? options.token,
    tls: usesTls(options) && { authorityFile, certificateFile, keyFile },
    quiet: true,
  };
}

type LastingOptions = Omit<ClusterOptions, 'token'> & { readonly token: string | TokenSupplier | undefined };

/** Like {@link clusterOf}, for a connection that follows the changes of `--token-file`. */
export const lastingClusterOf = (options: CommonOptions): LastingOptions => ({
  ...clusterOf(options),
  token: options.tokenFile ?? options.token,
});

/** Options of a call. */
export const callOf = (options: CommonOptions): Call => ({ timeout: options.timeout });

/** Time for a detail that a command can do without, so that an outage does not delay its answer. */
const DETAIL_MILLISECONDS_MAX = 3_000;

/** Options of a call for such a detail. */
export const detailCallOf = (options: CommonOptions): Call => ({
  timeout: Math.min(options.timeout, DETAIL_MILLISECONDS_MAX),
});

/** Options of commands that change something. The broker stores who did it and why. */
export interface ActorCommandOptions extends CommonOptions {
  readonly why?: string;
}

/** Options of a call that changes something. `who` is the current user of this machine. */
export function actorOf(
  terminal: Terminal,
  options: ActorCommandOptions,
): { readonly timeout: number; readonly who: string; readonly why: string } {
  return { timeout: options.timeout, who: userName(terminal.env), why: options.why ?? '' };
}

/**
 * Gives the user name from the environment or, because services and containers often have none
 * there, from the system.
 */
function userName(env: Terminal['env']): string {
  const given = env['USER'] || env['LOGNAME'];
  if (given !== undefined && given !== '') return given;
  try {
    return userInfo().username;
  } catch {
    // The system has no name for this user id.
    return '';
  }
}

/** Reports a result: as JSON on stdout, or as text on stderr. */
export async function say(
  terminal: Terminal,
  options: CommonOptions,
  value: object,
  text: string,
): Promise<void> {
  if (options.json) await writeJson(terminal, value);
  else note(terminal, text);
}
