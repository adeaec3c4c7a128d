/** The code blocks of the Java client's README. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../support/source-files.ts';

/** The blocks of one language in a Markdown file of the clone. */
export function blocksOf(language: string, path = 'clients/java/README.md'): string[] {
  const blocks = readFileSync(join(repository, path), 'utf8').matchAll(/^```(\w*)\n(.*?)^```$/gms);
  return [...blocks].filter(([, name]) => name === language).map(([, , code]) => code ?? '');
}

export const FIRST_PROGRAM: string = blocksOf('java')[0] ?? '';
export const FIRST_OUTPUT: string = blocksOf('').at(-1) ?? '';
