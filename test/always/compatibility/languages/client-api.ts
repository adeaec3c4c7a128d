/**
 * The public API of the clients for Go, Python and Java, as lists of lines. Their gRPC stubs are
 * left out: they follow from the .proto files, which `public-api.txt` records.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GO_MODULE, runWithGo } from '../../../conformance/drivers/go.ts';
import { installJavaClient, JAVA_CLIENT, JVM_FLAGS } from '../../../support/java-library.ts';
import { developmentPython, PYTHON_CLIENT } from '../../../support/python-package.ts';
import { findProgram } from '../../../support/tools.ts';
import { run } from '../../../support/user-project.ts';

const GO_SUBPACKAGES = ['seriatimadmin', 'seriatimtest'];
const LISTERS = { go: goLines, python: pythonLines, java: javaLines };

export type Language = keyof typeof LISTERS;

export const LANGUAGES = Object.keys(LISTERS) as readonly Language[];

export const recordFileOf = (language: Language): string => join(import.meta.dirname, `${language}-api.txt`);

export const recordedLinesOf = (language: Language): string[] =>
  linesOf(readFileSync(recordFileOf(language), 'utf8'));

/** What the client of this checkout offers. */
export const offeredLinesOf = (language: Language): Promise<string[]> => LISTERS[language]();

const linesOf = (text: string): string[] => text.split('\n').filter(Boolean);

async function goLines(): Promise<string[]> {
  const lines = await goPackageLines('.');
  for (const name of GO_SUBPACKAGES)
    lines.push(...(await goPackageLines(`./${name}`)).map((line) => `${name} ${line}`));
  return lines;
}

async function goPackageLines(path: string): Promise<string[]> {
  const compiled = await runWithGo(['go', 'list', '-export', '-f', '{{.ImportPath}}\n{{.Export}}', path]);
  const lister = join(import.meta.dirname, 'list-api.go');
  return linesOf(await runWithGo(['go', 'run', lister, ...linesOf(compiled)], GO_MODULE));
}

async function pythonLines(): Promise<string[]> {
  const lister = join(import.meta.dirname, 'list_api.py');
  const variables = { PYTHONPATH: join(PYTHON_CLIENT, 'src') };
  return linesOf(await run(developmentPython(), ['-B', lister], PYTHON_CLIENT, variables));
}

async function javaLines(): Promise<string[]> {
  await installJavaClient();
  const classes = join(JAVA_CLIENT, 'target', 'classes', 'seriatim', 'client');
  const files = readdirSync(classes, { recursive: true, encoding: 'utf8' }).filter(
    (path) => path.endsWith('.class') && !path.startsWith('internal'),
  );
  const flags = [...JVM_FLAGS.map((flag) => `-J${flag}`), '-protected', '-constants'];
  const listing = await run(findProgram('javap'), [...flags, ...files], classes);
  const publicTypes = listing
    .replaceAll(/\b(final|synchronized) |\bseriatim\.client\.|\bjava\.lang\./g, '')
    .matchAll(/^public (?:abstract )?(class|interface) (\S+)(.*) \{\n([^}]*)\}/gm);
  return [...publicTypes].flatMap(([, kind, name, parents = '', members = '']) => [
    `${kind} ${name}`,
    ...(parents.match(/[\w.$]+(<.*?>)?/g) ?? [])
      .filter((word) => word !== 'extends' && word !== 'implements')
      .map((parent) => `${name} is ${parent}`),
    ...linesOf(members)
      .filter((member) => !/\binternal\./.test(member))
      .map((member) => `${name}: ${member.trim()}`),
  ]);
}
