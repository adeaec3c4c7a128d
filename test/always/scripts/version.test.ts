/** The version of all parts, and the commit that a build takes. */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { commitOf, stampCommit } from '../../../scripts/lib/commit.mjs';
import { changesFor, VERSION } from '../../../scripts/lib/version.mjs';
import { repository } from '../../support/source-files.ts';

const OTHER_VERSION = '987.65.43';
const PATHS = [...changesFor(OTHER_VERSION).keys()];

const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');

function emptyDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-version-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Copies the scripts, and the files that have the version. */
function copyOfClone(): string {
  const copy = emptyDirectory();
  for (const path of ['scripts', ...PATHS])
    cpSync(join(repository, path), join(copy, path), { recursive: true });
  return copy;
}

const script = (clone: string, name: string, ...args: string[]): SpawnSyncReturns<string> =>
  spawnSync(process.execPath, [join(clone, 'scripts', `${name}.mjs`), ...args], {
    encoding: 'utf8',
    env: { PATH: clone },
  });

it('all parts have one version, and the changelog begins with it', () => {
  expect([...changesFor(VERSION).keys()]).toEqual([]);
  expect(/^## (\S+)/m.exec(read(repository, 'CHANGELOG.md'))?.[1]).toBe(VERSION);
});

describe('npm run set-version', () => {
  it('changes the version of each part, and nothing else', () => {
    const copy = copyOfClone();
    expect(script(copy, 'set-version', OTHER_VERSION).status).toBe(0);
    for (const path of PATHS) {
      expect(read(copy, path), path).toContain(OTHER_VERSION);
      expect(read(copy, path).replaceAll(OTHER_VERSION, VERSION), path).toBe(read(repository, path));
    }
    expect(read(copy, 'cluster/helm/Chart.yaml')).toContain(`appVersion: "${OTHER_VERSION}"`);
  });

  it('replaces a suffix too', () => {
    const copy = copyOfClone();
    const pom = join(copy, 'clients/java/pom.xml');
    writeFileSync(pom, read(pom).replace(VERSION, `${VERSION}-SNAPSHOT`));
    expect(script(copy, 'release').stderr).toContain('Another version is in clients/java/pom.xml');
    script(copy, 'set-version', VERSION);
    expect(read(pom)).toBe(read(repository, 'clients/java/pom.xml'));
  });

  it('refuses all but three numbers', () => {
    const copy = copyOfClone();
    for (const wrong of ['', 'v1.2.3', '1.2', '1.02.3', '1.2.3-rc.1'])
      expect(script(copy, 'set-version', wrong).status, wrong).toBe(2);
  });

  it('changes no file if one has lost its version', () => {
    const copy = copyOfClone();
    writeFileSync(join(copy, 'clients/go/version.go'), '');
    expect(script(copy, 'set-version', OTHER_VERSION).stderr).toContain('version.go has no version');
    expect(read(copy, 'package.json')).toBe(read(repository, 'package.json'));
  });
});

it('npm run release names a missing tool, a directory in use, and a part with another version', () => {
  const copy = copyOfClone();
  const refusal = (text: string): object => ({ status: 1, stderr: expect.stringContaining(text) });
  expect(script(copy, 'release')).toMatchObject(refusal('needs helm'));
  expect(script(copy, 'release', copy)).toMatchObject(refusal('is not empty'));
  writeFileSync(join(copy, 'clients/go/version.go'), `const Version = "${OTHER_VERSION}"`);
  expect(script(copy, 'release')).toMatchObject(refusal('Another version is in clients/go/version.go'));
});

describe('the commit of a build', () => {
  it('is unknown without git', () => {
    expect(commitOf(repository, { PATH: emptyDirectory() })).toBe('');
  });

  it('comes from SERIATIM_COMMIT, which must be one word', () => {
    expect(commitOf(repository, { ...process.env, SERIATIM_COMMIT: 'abc123' })).toBe('abc123');
    expect(() => commitOf(repository, { SERIATIM_COMMIT: 'a "b"' })).toThrow('SERIATIM_COMMIT');
  });

  it('is written only when it changes', () => {
    const clone = emptyDirectory();
    const file = join(clone, 'packages/broker/dist/runtime/commit.js');
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '');
    stampCommit(clone, { SERIATIM_COMMIT: 'abc123' });
    const { ino } = statSync(file);
    stampCommit(clone, { SERIATIM_COMMIT: 'abc123' });
    expect([read(file), statSync(file).ino]).toEqual([expect.stringContaining('"abc123"'), ino]);
    stampCommit(clone, {});
    expect(read(file)).toContain('COMMIT = ""');
  });
});
