import { join } from 'node:path';
import { repository } from '../../support/source-files.ts';

/** The command line of a driver in test/conformance. It imports the package as users get it. */
export const sourceDriver = (file: string): readonly string[] => [
  process.execPath,
  '--import',
  join(repository, 'node_modules/tsx/dist/loader.mjs'),
  join(repository, 'test/conformance', file),
];

/** `npm run setup` has built all that this driver needs. */
export const buildDriver = async (): Promise<readonly string[]> => sourceDriver('typescript-main.ts');
