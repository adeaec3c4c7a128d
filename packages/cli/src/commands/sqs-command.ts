/** `seriatim sqs`: the SQS endpoint as its own process. */
import { readFileSync } from 'node:fs';
import { Admin, Cluster, SeriatimError } from '@seriatim/client';
import { decodePem } from '@seriatim/protocol';
import { readTextFile } from '@seriatim/protocol/text';
import { type SqsEndpointOptions, type SqsLimits, startSqsEndpoint } from '@seriatim/sqs';
import { callOf, clusterOf, say } from '../options/clients.ts';
import { type CommonOptions, UsageError } from '../options/usage.ts';
import type { Terminal } from '../output/terminal.ts';

/** Options of `seriatim sqs`. */
export interface SqsOptions extends CommonOptions {
  readonly port: number;
  readonly host: string;
  readonly accessKeys?: string;
  readonly httpsCertificate?: string;
  readonly httpsKey?: string;
  readonly insecure?: boolean;
  /** Milliseconds. */
  readonly drain?: number;
  readonly limit?: Partial<SqsLimits>;
}

/** Serves until the user interrupts, and then closes the endpoint in order. */
export async function runSqsEndpoint(terminal: Terminal, options: SqsOptions): Promise<void> {
  const { port, host, insecure, limit: limits } = options;
  const security = { insecure, accessKeys: accessKeysOf(options), tls: tlsOf(options) };
  const cluster = new Cluster(clusterOf(options));
  try {
    const endpoint = await startSqsEndpoint({ cluster, port, host, limits, ...security }).catch(asUsageError);
    try {
      // Wrong endpoints or credentials should end the command, not fail each request.
      await new Admin({ cluster }).listTopics(callOf(options));
      const interrupted = new Promise<void>((resolve) => terminal.onInterrupt?.(resolve));
      const { url } = endpoint;
      await say(terminal, options, { url }, `Ready: SQS clients connect to ${url}. Ctrl-C ends it.`);
      await interrupted;
    } finally {
      await endpoint.close({ drainMilliseconds: options.drain });
    }
  } finally {
    cluster.close();
  }
}

function accessKeysOf({ accessKeys: file }: SqsOptions): SqsEndpointOptions['accessKeys'] {
  if (file === undefined) return undefined;
  const text = readTextFile(file);
  try {
    return { ...JSON.parse(text) };
  } catch {
    // The parser's message would show a part of the file, and so of a secret.
    throw new UsageError(`${file} is not JSON such as {"ID": "SECRET"}`);
  }
}

function tlsOf({ httpsCertificate, httpsKey }: SqsOptions): SqsEndpointOptions['tls'] {
  if (httpsCertificate === undefined && httpsKey === undefined) return undefined;
  if (httpsCertificate === undefined || httpsKey === undefined) {
    throw new UsageError('give both --https-certificate and --https-key');
  }
  return { certificate: readPem(httpsCertificate), key: readPem(httpsKey) };
}

function readPem(file: string): string {
  const text = decodePem(readFileSync(file));
  if (!text.includes('-----END')) throw new Error(`${file} is not in PEM format`);
  return text;
}

function asUsageError(error: unknown): never {
  throw error instanceof SeriatimError ? new UsageError(error.message) : error;
}
