/** Runs the pieces of a soak that have not passed yet, and keeps the result of each one. */
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { stateOf } from './changes.mjs';
import { runInGroup } from './process-group.mjs';

/**
 * @typedef {object} Piece
 * @property {string} name
 * @property {readonly string[]} command passes with exit code 0, and may print its counts last
 * @property {boolean} [isLight] may run beside another light piece
 */

/**
 * @typedef {object} Result
 * @property {'passed' | 'failed' | 'interrupted'} outcome
 * @property {string} counts
 * @property {number} seconds
 */

/**
 * @typedef {object} Soak
 * @property {string} clone
 * @property {string} state of the clone, from before its build
 * @property {number} seed
 * @property {AbortSignal} interruption
 */

const LIGHT_PIECES_MAX = 2;
const FAILURE_LINES_MAX = 40;
/** These variables make a test do less, so its result would not count for the commit. */
const NARROWING = /^(?:RAFT_(?:SEEDS?|GOLDEN)|MODEL_RUNS|LOAD_GROUPS|RECORD_CATCHES)$/;

/**
 * Prints one table at the end, also after an interruption.
 * @param {readonly Piece[]} pieces
 * @param {Soak} soak
 * @returns {Promise<number>} the exit code: 0 if all pieces have passed, now or before
 */
export async function runSoak(pieces, soak) {
  const { clone, state, seed, interruption } = soak;
  const folder = join('.soak', `${state}-node${Number.parseInt(process.versions.node, 10)}-seed${seed}`);
  mkdirSync(join(clone, folder), { recursive: true });
  const fileOf = (/** @type {Piece} */ { name }) => join(clone, folder, name.replaceAll('/', '.'));
  const isOpen = (/** @type {Piece} */ piece) => readResult(fileOf(piece))?.outcome !== 'passed';
  const open = pieces.filter(isOpen);
  console.log(
    `${pieces.length - open.length} of ${pieces.length} suites have passed before, with TEST_SEED=${seed}.`,
  );
  console.log(`Results and logs are in ${folder}.`);

  const runAll = async (/** @type {Piece[]} */ queue) => {
    while (!interruption.aborted && isUnchanged(soak)) {
      const piece = queue.shift();
      if (piece === undefined) return;
      await runPiece(piece, fileOf(piece), soak);
    }
  };
  await runAll(open.filter(({ isLight }) => !isLight));
  const light = open.filter(({ isLight }) => isLight);
  await Promise.all(Array.from({ length: LIGHT_PIECES_MAX }, () => runAll(light)));

  const hasChanged = !isUnchanged(soak);
  if (hasChanged)
    console.log('The soak has stopped, because files of the clone have changed. See `git status`.');
  else if (pieces.some(isOpen)) console.log('The same command runs the suites that have not passed.');
  printTable(pieces.map((piece) => rowOf(piece, readResult(fileOf(piece)), seed)));
  if (interruption.aborted)
    return 128 + constants.signals[/** @type {NodeJS.Signals} */ (interruption.reason)];
  return hasChanged || pieces.some(isOpen) ? 1 : 0;
}

/**
 * @param {Piece} piece
 * @param {string} file of its result and its log, without the ending
 * @param {Soak} soak
 */
async function runPiece({ name, command }, file, soak) {
  const { clone, seed, interruption } = soak;
  console.log(`run  ${name}`);
  const started = Date.now();
  const log = openSync(`${file}.log`, 'w');
  const inherited = Object.entries(process.env).filter(([name]) => !NARROWING.test(name));
  const env = { ...Object.fromEntries(inherited), ...soakVariables(seed), NO_COLOR: '1' };
  const code = await runInGroup(command, { cwd: clone, env, stdio: ['ignore', log, log] }, interruption);
  closeSync(log);
  const seconds = Math.round((Date.now() - started) / 1_000);
  // A program may end with 0 on a signal. And what has seen other files says nothing about these.
  if (interruption.aborted || !isUnchanged(soak))
    return writeResult(file, { outcome: 'interrupted', counts: '', seconds });
  const lines = readFileSync(`${file}.log`, 'utf8').trimEnd().split('\n');
  const counts = lines.findLast((line) => /^\d+ passed, \d+ failed, \d+ skipped$/.test(line)) ?? '';
  writeResult(file, { outcome: code === 0 ? 'passed' : 'failed', counts, seconds });
  if (code === 0) console.log(`ok   ${name} (${seconds} s)`);
  else
    console.log(
      `${lines.slice(-FAILURE_LINES_MAX).join('\n')}\nFAIL ${name} (${seconds} s): see ${file}.log`,
    );
}

/** @param {Soak} soak */
function isUnchanged({ clone, state }) {
  try {
    return stateOf(clone) === state;
  } catch {
    // Ctrl-C ends git too, and a running piece must still be stopped.
    return false;
  }
}

/**
 * What makes the tests play all new seeds.
 * @param {number} seed
 */
export const soakVariables = (seed) => ({ TEST_SEED: `${seed}`, ALL_SEEDS: '1' });

/**
 * @param {string} file
 * @returns {Result | undefined}
 */
function readResult(file) {
  return existsSync(`${file}.json`) ? JSON.parse(readFileSync(`${file}.json`, 'utf8')) : undefined;
}

/**
 * @param {string} file
 * @param {Result} result
 */
function writeResult(file, result) {
  // Neither a kill nor a power cut may leave half of a result.
  writeFileSync(`${file}.draft`, `${JSON.stringify(result)}\n`, { flush: true });
  renameSync(`${file}.draft`, `${file}.json`);
}

/**
 * @param {Piece} piece
 * @param {Result | undefined} result
 * @param {number} seed
 */
function rowOf({ name }, result, seed) {
  if (result === undefined) return [name, 'not run'];
  return [name, result.outcome, result.counts, `${result.seconds} s`, `${seed}`];
}

/** @param {readonly (readonly string[])[]} rows */
function printTable(rows) {
  const table = [['Suite', 'Result', 'Tests', 'Time', 'Seed'], ...rows];
  const widthOf = (/** @type {number} */ column) => Math.max(...table.map((row) => row[column]?.length ?? 0));
  const lines = table.map((row) => row.map((cell, column) => cell.padEnd(widthOf(column))).join('  '));
  console.log(`\n${lines.map((line) => line.trimEnd()).join('\n')}`);
}
