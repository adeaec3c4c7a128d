/** `--json FILE`, which `peers` and `cliffs` share. */
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { jsonMessages, madeUpOrders } from './clients/payloads.ts';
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

/** Writes the messages as plain lines, so that all clients send the same. Returns the path. */
export function plainCopy(file: string | undefined, directory: string): string {
  const messages = file === undefined ? madeUpOrders() : jsonMessages(file);
  const copy = join(directory, 'messages.ndjson');
  writeFileSync(copy, messages.map(({ value }) => Buffer.from(value)).join('\n'));
  return copy;
}

export const jsonNote = (file: string | undefined): string =>
  file === undefined
    ? 'The JSON is made up. Pass real data with --json.'
    : `The JSON is from ${basename(file)}.`;
