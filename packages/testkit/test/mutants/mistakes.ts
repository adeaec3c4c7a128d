/** Deliberate mistakes in a package: checks, each with source edits that must make it fail. */
import { afterAll, describe, expect, test } from 'vitest';
import { Bundler, editedSources } from './build.ts';
import type { Edit } from './mutants.ts';

/**
 * A property of a package, and mistakes that break it. `Library`: what checks see of the package.
 */
export interface Mistake<Library> {
  readonly title: string;
  /** Throws or rejects when `library` makes the mistake. */
  readonly check: (library: Library) => void | Promise<void>;
  /** `file` is below the package's `src`. */
  readonly mutants: readonly Edit[];
}

/**
 * Registers the tests: each check passes, and fails by an assertion with each of its mistakes.
 * `library` is `test/mistakes/library.ts` of the package `name`.
 */
export function testMistakes<Library>(
  name: string,
  library: Library,
  mistakes: readonly Mistake<Library>[],
): void {
  const load = mutantLoader<Library>(name, 'test/mistakes/library.ts', mistakes);
  describe.each(mistakes)('$title', ({ check, mutants }) => {
    test('holds', async () => {
      await check(library);
    });

    test.each(mutants)('is checked: $file without $find', async (mutant) => {
      const broken = await load(mutant);
      await expect((async () => check(broken))()).rejects.toMatchObject({ name: 'AssertionError' });
    });
  });
}

/**
 * Returns a function that loads `entry` of the package `name` with one of these mistakes in it.
 * Also registers a test that all their edits fit the source.
 */
export function mutantLoader<Library>(
  name: string,
  entry: string,
  mistakes: readonly Pick<Mistake<Library>, 'mutants'>[],
): (mutant: Edit) => Promise<Library> {
  const pathOf = ({ file }: Edit): string => `${name}/src/${file}`;
  const edits = mistakes.flatMap(({ mutants }) => mutants.map((one) => ({ ...one, file: pathOf(one) })));
  const bundler = new Bundler(
    `${name}/${entry}`,
    edits.map(({ file }) => file),
  );
  afterAll(() => bundler.close());
  test('each mutant fits the source', async () => {
    for (const edit of edits) await expect(editedSources([edit])).resolves.not.toEqual(new Map());
  });
  return (mutant) => bundler.load([{ ...mutant, file: pathOf(mutant) }]);
}
