import { readdirSync, readFileSync } from 'node:fs';
import { join, posix, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The clone's top directory. */
export const repository: string = fileURLToPath(new URL('../../', import.meta.url));

/** A file of the repository, with its path from the top, always with `/`. */
export interface SourceFile {
  readonly path: string;
  readonly text: string;
}

const skipped = new Set(['node_modules', 'dist', 'generated', '.seriatim', '.repository', 'target']);

/**
 * All files below `directory` (from the top) whose name ends with one of `endings`; generated ones
 * left out.
 */
export function sourceFiles(directory: string, endings: readonly string[]): SourceFile[] {
  const found: SourceFile[] = [];
  const walk = (absolute: string): void => {
    for (const item of readdirSync(absolute, { withFileTypes: true })) {
      const path = join(absolute, item.name);
      if (item.isDirectory()) {
        if (!skipped.has(item.name)) walk(path);
      } else if (endings.some((ending) => item.name.endsWith(ending))) {
        found.push({
          path: relative(repository, path).split(sep).join('/'),
          text: readFileSync(path, 'utf8'),
        });
      }
    }
  };
  walk(join(repository, directory));
  return found.sort((a, b) => (a.path < b.path ? -1 : 1));
}

const statements = /^\s*(?:import|export)\b(?:[^'";]*?\bfrom)?\s*'([^']+)'/gm;
const calls = /\bimport\(\s*'([^']+)'\s*\)/g;

/** What a file imports or re-exports, as written. */
export function importsOf(file: SourceFile): string[] {
  const specifiers: string[] = [];
  for (const pattern of [statements, calls]) {
    for (const match of file.text.matchAll(pattern)) {
      if (match[1] !== undefined) specifiers.push(match[1]);
    }
  }
  return specifiers;
}

/** The test files of `test/always` and `test/long` that import `target`, also through others. */
export function testsThatImport(target: string): string[] {
  const files = sourceFiles('test', ['.ts']).map((file) => ({
    path: file.path,
    imports: importsOf(file).map((specifier) => posix.join(posix.dirname(file.path), specifier)),
  }));
  const reached = new Set([target]);
  for (const imported of reached) {
    for (const { path, imports } of files) if (imports.includes(imported)) reached.add(path);
  }
  return [...reached].filter((path) => /^test\/(?:always|long)\/.*\.(?:test|proof)\.ts$/.test(path));
}
