/** `--json FILE`, which `peers` and `cliffs` share. */
import { basename } from 'node:path';
import { jsonMessages } from './clients/payloads.ts';
import { callersPath } from './command.ts';

export const JSON_USAGE = `
  --json FILE      the messages of the row json: on each line an object with a "group", plain or
                   gzipped. Give it 10 MB or more, because the lines repeat (made-up orders)`;

/** The file's path. Reads the file, so that a wrong one is reported before anything runs. */
export function jsonOption(value: string | undefined): string | undefined {
  if (value === undefined) return undefined;
  const file = callersPath(value);
  jsonMessages(file);
  return file;
}

export const jsonNote = (file: string | undefined): string =>
  file === undefined
    ? 'The JSON is made up. Pass real data with --json.'
    : `The JSON is from ${basename(file)}.`;
