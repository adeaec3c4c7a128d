/** Divides all tests into pieces of some minutes. The soak keeps one result for each piece. */
import { suiteOf, TEST_FILES } from './test-files.mjs';

/** The test files of each piece. Its name is that of its suite, or begins with it and a `/`. */
export const FILES_OF_PIECES = new Map(
  [...new Set(TEST_FILES.map(pieceOf))]
    .sort((a, b) => rankOf(a) - rankOf(b) || (a < b ? -1 : 1))
    .map((piece) => [piece, TEST_FILES.filter((path) => pieceOf(path) === piece)]),
);

/**
 * Such a piece is one file in virtual time. It needs only one core, and has no deadline to miss.
 * @param {string} piece
 */
export function isLight(piece) {
  return /^(?:simulations|mutants)\//.test(piece);
}

/** @param {string} path */
function pieceOf(path) {
  const suite = suiteOf(path);
  const [top, name, _test, ...rest] = path.replace(/\.(?:test|proof)\.ts$/, '').split('/');
  if (suite === 'simulations' || suite === 'mutants') return [suite, name, ...rest].join('/');
  if (suite === 'slow' || suite === 'long-unit') return `${suite}/${top === 'test' ? top : name}`;
  return suite;
}

/**
 * The quick suite comes first, and the pieces that take longest together come last.
 * @param {string} piece
 */
function rankOf(piece) {
  if (piece === 'quick') return 0;
  if (!isLight(piece)) return 1;
  return piece.startsWith('simulations/') ? 2 : 3;
}
