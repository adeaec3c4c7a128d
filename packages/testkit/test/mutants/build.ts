/** Bundles of our sources, as they are or with a mutant's edits. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BuildContext, context, type Plugin } from 'esbuild';
import type { Edit } from './mutants.ts';

const PACKAGES = fileURLToPath(new URL('../../..', import.meta.url));

/**
 * Bundles one program again and again, one build at a time. It parses each source once, and after
 * that only the files that a mutant edits.
 */
export class Bundler {
  readonly #context: Promise<BuildContext<{ write: false }>>;
  /** The edited sources that the running build has yet to load, by path. */
  readonly #edited = new Map<string, string>();

  /** `entry` and `editable` are paths in `packages`. Only the `editable` files may get edits. */
  constructor(entry: string, editable: readonly string[] = []) {
    this.#context = context({
      entryPoints: [join(PACKAGES, entry)],
      write: false,
      bundle: true,
      platform: 'node',
      format: 'esm',
      // Dependencies that are CommonJS load Node's own modules with `require`.
      banner: {
        js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);",
      },
      conditions: ['seriatim-source'],
      plugins: [this.#plugin(editable)],
      logLevel: 'silent',
    });
  }

  /** Writes the bundle to a temporary file, which exists while `use` runs. */
  async withFile<T>(edits: readonly Edit[], use: (file: string) => Promise<T>): Promise<T> {
    const bundle = await this.#build(edits);
    const directory = await mkdtemp(join(tmpdir(), 'seriatim-bundle-'));
    try {
      const file = join(directory, 'bundle.mjs');
      await writeFile(file, bundle);
      return await use(file);
    } finally {
      await rm(directory, { recursive: true });
    }
  }

  /** Loads the bundle. It shares no class with the sources that a test imports. */
  load<Exports>(edits: readonly Edit[] = []): Promise<Exports> {
    // Vitest would transform the file of an `import()`, which takes seconds.
    return this.withFile(edits, async (file) => createRequire(import.meta.url)(file));
  }

  async close(): Promise<void> {
    await (await this.#context).dispose();
  }

  /** Fails if an edit does not fit, or if its file is not part of the program. */
  async #build(edits: readonly Edit[]): Promise<Uint8Array> {
    this.#edited.clear();
    for (const [path, text] of await editedSources(edits)) this.#edited.set(path, text);
    const [output] = (await (await this.#context).rebuild()).outputFiles;
    const [unused] = this.#edited.keys();
    if (unused !== undefined) throw new Error(`${unused} is not part of the program`);
    if (output === undefined) throw new Error('esbuild made no bundle');
    return output.contents;
  }

  #plugin(editable: readonly string[]): Plugin {
    return {
      name: 'mutant',
      setup: ({ onLoad, onResolve }) => {
        // A bundle can't load LevelDB, which only locks directories against other processes.
        onResolve({ filter: /^level$/ }, () => ({ path: 'level', namespace: 'empty' }));
        onLoad({ filter: /.*/, namespace: 'empty' }, () => ({
          contents: 'export class Level { open() {} async close() {} }',
        }));
        if (editable.length === 0) return;
        // Each match costs a call from esbuild's process into this one.
        onLoad({ filter: new RegExp(`(${[...new Set(editable)].join('|')})$`) }, ({ path }) => {
          const contents = this.#edited.get(path);
          this.#edited.delete(path);
          return contents === undefined ? undefined : { contents, loader: 'ts' };
        });
      },
    };
  }
}

/** The edited files by their paths. Fails unless each text to be replaced occurs exactly once. */
export async function editedSources(edits: readonly Edit[]): Promise<Map<string, string>> {
  const edited = new Map<string, string>();
  for (const { file, find, replace } of edits) {
    const path = join(PACKAGES, file);
    const parts = (edited.get(path) ?? (await readFile(path, 'utf8'))).split(find);
    if (parts.length !== 2) throw new Error(`${file} has ${parts.length - 1} places like: ${find}`);
    edited.set(path, parts.join(replace));
  }
  return edited;
}
