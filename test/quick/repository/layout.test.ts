/** The folders inside the packages keep their order (docs/internals/architecture.md). */
import { posix } from 'node:path';
import { describe, expect, it } from 'vitest';
import { importsOf, sourceFiles } from '../../support/source-files.ts';

/**
 * A folder imports only folders in later rows. Folders in one row do not import each other. `.`
 * means the files at the top of `src`. A file belongs to the longest name that contains it.
 */
const layers: Readonly<Record<string, readonly string[]>> = {
  broker: [
    '.',
    'node',
    'server',
    'api',
    'backup',
    'partition-calls',
    'control partition',
    'partition/leader',
    'partition/leader/retention',
    'partition/leader/replies',
    'partition/leader/operator partition/leader/timers partition/leader/expiry',
    'partition/leader/history',
    'partition/leader/dispatch',
    'partition/leader/steps partition/leader/sleep partition/leader/ids',
    'partition/leader/moves partition/leader/routes',
    'partition/leader/append',
    'partition/leader/term',
    'partition/sleep',
    'partition/read',
    'partition/state',
    'meta',
    'peer',
    'net',
    'access',
    'contracts',
    'runtime',
  ],
  client: [
    '.',
    'web',
    'entity',
    'typed',
    'admin consumer producer reader',
    'calls',
    'connection',
    'runtime',
    'contracts',
  ],
  storage: [
    'conformance',
    '.',
    'earlier',
    'data-directory images segments',
    'index-store journal tables',
    'files',
    'runtime',
  ],
  cli: ['bin', '.', 'syntax', 'commands', 'bench import', 'input', 'options', 'output'],
};

const CIRCLE_FILES_MAX = 3;
/** The consensus packages are flat on purpose: each is one concept, and reads as a whole. */
const CONSENSUS = /^packages\/(?:raft|multiraft)\//;

/** Each source file of the packages, with the files that it imports; type imports count. */
const graph = new Map(
  sourceFiles('packages', ['.ts', '.tsx'])
    .filter(({ path }) => /^packages\/[^/]+\/src\//.test(path))
    .map((file) => {
      const relative = importsOf(file).filter((specifier) => specifier.startsWith('.'));
      return [file.path, relative.map((specifier) => posix.join(posix.dirname(file.path), specifier))];
    }),
);

/** The imports of a package, with paths from its `src`. */
function arrowsOf(name: string): (readonly [string, string])[] {
  const top = `packages/${name}/src/`;
  return [...graph]
    .filter(([from]) => from.startsWith(top))
    .flatMap(([from, targets]) =>
      targets.map((to) => [from.slice(top.length), to.slice(top.length)] as const),
    );
}

function placeOf(rows: readonly string[], path: string): { folder: string; row: number } {
  const [place] = rows
    .flatMap((names, row) => names.split(' ').map((folder) => ({ folder, row })))
    .filter(({ folder }) => (folder === '.' ? !path.includes('/') : path.startsWith(`${folder}/`)))
    .sort((a, b) => b.folder.length - a.folder.length);
  if (place === undefined) throw new Error(`${path} is in a folder that has no row`);
  return place;
}

function reachedFrom(path: string): Set<string> {
  const reached = new Set(graph.get(path));
  for (const one of reached) for (const next of graph.get(one) ?? []) reached.add(next);
  return reached;
}

describe('folders', () => {
  it.each(Object.entries(layers))('of %s import only folders below them', (name, rows) => {
    const arrows = arrowsOf(name);
    const upwards = arrows.filter(([from, to]) => {
      const [source, target] = [placeOf(rows, from), placeOf(rows, to)];
      return source.folder !== target.folder && target.row <= source.row;
    });
    expect(arrows.length).toBeGreaterThan(50);
    expect(upwards).toEqual([]);
  });

  it('keep partition apart from meta and control', () => {
    const side = (path: string): number =>
      Number(/^(?:meta|control)\//.test(path)) - Number(path.startsWith('partition/'));
    expect(arrowsOf('broker').filter(([from, to]) => side(from) * side(to) < 0)).toEqual([]);
  });
});

it(`no circle of imports has more than ${CIRCLE_FILES_MAX} files`, () => {
  const paths = [...graph.keys()].filter((path) => !CONSENSUS.test(path));
  const reached = new Map(paths.map((path) => [path, reachedFrom(path)]));
  const circleOf = (path: string): string[] =>
    [...(reached.get(path) ?? [])].filter((other) => reached.get(other)?.has(path));
  expect(paths.filter((path) => circleOf(path).length > CIRCLE_FILES_MAX)).toEqual([]);
});

describe("a partition's leader", () => {
  const parts = sourceFiles('packages/broker/src/partition/leader', ['.ts']).filter(
    ({ path }) => !path.includes('/leader/term/'),
  );

  it.each([
    ['starts tasks with term.spawn, so that their end is no unhandled rejection', /\bvoid this\.#?\w+\(/],
    ['swallows failures with orElse, which passes the end of the term on', /\.catch\(\(\) => \w|catch \{/],
    ['yields through a Walk, which ends with the term', /\btimeSlices\(/],
  ])('%s', (_name, otherWay) => {
    expect(parts).not.toEqual([]);
    expect(parts.filter(({ text }) => otherWay.test(text)).map(({ path }) => path)).toEqual([]);
  });
});
