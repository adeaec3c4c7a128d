/** `seriatim backup create`: one run, or one after the other with `--every`. */
import { openStore } from '@seriatim/broker';
import { span } from '@seriatim/protocol/words';
import { errorText } from '../output/error-text.ts';
import { note, type Terminal } from '../output/terminal.ts';
import { commandText } from '../output/text.ts';
import { type CreateBackupOptions, create } from './backup-command.ts';
import { reportBackup } from './backup-watch.ts';
import { repeat } from './repeat.ts';

/** A stopped run has this long to remove its files from a bucket, and to unlock it. */
const CLEANUP_MILLISECONDS_MAX = 3_000;

type Options = CreateBackupOptions & { readonly every?: number };

export function backUp(terminal: Terminal, options: Options): Promise<void> {
  return options.every === undefined ? once(terminal, options) : scheduled(terminal, options, options.every);
}

async function once(terminal: Terminal, options: Options, signal?: AbortSignal): Promise<void> {
  await create(terminal, { ...options, signal });
  await reportBackup(options, 'succeeded').catch((error: Error) =>
    note(
      terminal,
      `warning: the backup is complete, but the cluster's metrics may not show it: ${error.message}`,
    ),
  );
}

/** Each run has new connections, so it reads the files with its credentials again. */
async function scheduled(terminal: Terminal, options: Options, everyMilliseconds: number): Promise<void> {
  // No retry helps against a malformed location.
  await openStore(options.location);
  const stopping = new AbortController();
  const { signal } = stopping;
  const cutOff = new AbortController();
  const callOff = terminal.onInterrupt?.(() => {
    stopping.abort();
    setTimeout(() => cutOff.abort(), CLEANUP_MILLISECONDS_MAX).unref();
  });
  let isWatched = false;
  const run = async (): Promise<void> => {
    // The cluster must also warn if no run ever succeeds. The run itself reports what is wrong.
    isWatched = await reportBackup({ ...options, signal }, 'begun').then(
      () => true,
      () => isWatched,
    );
    await once(terminal, { ...options, cutOff: cutOff.signal }, signal);
  };
  const onFailure = (error: unknown, pause: number): void => {
    const failed = `The backup failed at ${new Date().toISOString()}. Trying again in ${span(pause)}.`;
    note(terminal, `${errorText(error, false)}\n${failed}`);
  };
  await repeat(run, { everyMilliseconds, signal, onFailure }).finally(callOff);
  const ending = commandText('backup expect', [options.location, 'never']);
  note(
    terminal,
    isWatched ? `Stopped. The cluster still expects these backups. To end that: ${ending}` : 'Stopped.',
  );
}
