/** Tells the cluster of backups, so that it can warn when they stop. */
import { resolve } from 'node:path';
import { Cluster } from '@seriatim/client';
import type { BackupWatchMethod, SmallCalls } from '@seriatim/protocol';
import { span } from '@seriatim/protocol/words';
import { say, withClient } from '../options/clients.ts';
import { type CommonOptions, UsageError } from '../options/usage.ts';
import type { Terminal } from '../output/terminal.ts';

/** A backup is valid without its report, so the command does not wait long for that. */
const REPORT_MILLISECONDS_MAX = 10_000;

interface WatchOptions extends CommonOptions {
  readonly location: string;
  readonly signal?: AbortSignal | undefined;
}

/** `backup expect` */
export async function expectBackups(
  terminal: Terminal,
  options: WatchOptions & { readonly interval: number },
): Promise<void> {
  const [location, everyMs] = [labelOf(options.location), options.interval];
  const { locations } = await ask(options, 'ExpectBackups', { location, everyMs });
  const own = everyMs === 0 ? `no backups to ${location}` : `a backup to ${location} every ${span(everyMs)}`;
  const others = locations
    .filter((one) => one !== location)
    .map((one) => `It still expects backups to ${one}.`);
  const text = [`The cluster expects ${own}.`, ...others].join('\n');
  await say(terminal, options, { location, everyMs, locations }, text);
}

export async function reportBackup(
  options: WatchOptions & { readonly every?: number },
  stage: 'begun' | 'succeeded',
): Promise<void> {
  const timeout = Math.min(options.timeout, REPORT_MILLISECONDS_MAX);
  const request = {
    location: labelOf(options.location),
    everyMs: options.every ?? 0,
    succeeded: stage === 'succeeded',
  };
  await ask({ ...options, timeout }, 'ReportBackup', request);
}

/** One name for the usual ways to write a location. Metrics show it, so it must hold no secret. */
function labelOf(location: string): string {
  const [, path] = /^s3:\/\/(.*)$/is.exec(location) ?? [];
  if (path === undefined) return resolve(location);
  if (/^[^/]*[:@]/.test(path)) throw new UsageError('write a bucket as s3://BUCKET/PREFIX, without keys');
  return `s3://${path.split('/').filter(Boolean).join('/')}`;
}

function ask<Name extends BackupWatchMethod>(
  options: WatchOptions,
  name: Name,
  request: SmallCalls[Name][0],
): Promise<SmallCalls[Name][1]> {
  const { signal } = options;
  return withClient(Cluster)(options, (cluster, call) =>
    cluster.retrying(name, { ...call, signal }, ({ connection, timeoutMilliseconds }) =>
      connection.call(name, request, timeoutMilliseconds, signal),
    ),
  );
}
