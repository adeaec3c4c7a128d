/** Where a test node keeps its data. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ConfigError } from '../config/config-error.ts';

/** A test node uses only this folder of `--data`. So it never opens the data of another node. */
const FOLDER = 'test-clock';
/** Holds the milliseconds by which the clock is ahead of the real time. */
const AHEAD_FILE = 'ahead';

/** The data of a test node, and the position of its clock. */
export interface TestData {
  readonly directory: string;
  readonly aheadMilliseconds: number;
  readonly saveAhead: (milliseconds: number) => void;
}

/** A new directory, which is deleted when the process ends. */
export function temporaryData(): TestData {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-test-'));
  // After a fault, the node's last writes can still create files.
  process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
  return { directory, aheadMilliseconds: 0, saveAhead: () => {} };
}

/**
 * Data that outlasts the process, together with the clock. Throws a {@link ConfigError} if the
 * directory holds anything else: a jump would let retention remove the messages of a real node.
 */
export function keptData(given: string): TestData {
  const folder = join(given, FOLDER);
  const file = join(folder, AHEAD_FILE);
  const refuse = (reason: string): never => {
    throw new ConfigError('--data', reason);
  };
  const attempt = <Result>(work: () => Result): Result => {
    try {
      return work();
    } catch (error) {
      return refuse(`${given} can't be used: ${(error as Error).message}`);
    }
  };
  const names = attempt(() => (existsSync(given) ? readdirSync(given) : []));
  const other = names.find((name) => name !== FOLDER && !name.startsWith('.'));
  if (other !== undefined)
    refuse(`${given} holds "${other}", which --test-clock did not write; choose a new or empty directory`);
  attempt(() => mkdirSync(folder, { recursive: true }));
  const saved = attempt(() => (existsSync(file) ? readFileSync(file, 'utf8') : '0'));
  if (!/^\d{1,13}$/.test(saved)) refuse(`${file} is damaged; delete ${folder}, or choose another directory`);
  return {
    directory: join(folder, 'node'),
    aheadMilliseconds: Number(saved),
    saveAhead: (milliseconds) => {
      writeFileSync(`${file}.new`, String(milliseconds));
      renameSync(`${file}.new`, file);
    },
  };
}
