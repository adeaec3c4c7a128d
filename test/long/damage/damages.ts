/**
 * Damages to the files of one node, as disks, people and restored backups make them. Nothing here
 * blocks the process for long: the clients in it are being timed.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { copyFile, cp, open, readFile, rename, rm, truncate } from 'node:fs/promises';
import { join, relative } from 'node:path';

/** What a node keeps on its disk. */
export const fileKinds = ['identity', 'journal', 'segment', 'index', 'image'] as const;
export type FileKind = (typeof fileKinds)[number] | 'level';

const PAGE_BYTES = 4_096;

/** What may happen to a file; each tells what it did, or null when it can't be done to this one. */
const damages = {
  'flip a bit': async (path, random) => {
    const used = await usedBytes(path);
    const at = Math.floor(random() * used);
    const file = await open(path, 'r+');
    const byte = Buffer.alloc(1);
    await file.read(byte, 0, 1, at);
    byte[0] = (byte[0] ?? 0) ^ (1 << Math.floor(random() * 8));
    await file.write(byte, 0, 1, at);
    await file.close();
    return `at ${at} of ${used}`;
  },
  'zero a page': async (path, random) => {
    const used = await usedBytes(path);
    const page = Math.floor(random() * Math.ceil(used / PAGE_BYTES)) * PAGE_BYTES;
    const file = await open(path, 'r+');
    const { size } = await file.stat();
    await file.write(Buffer.alloc(Math.min(PAGE_BYTES, size - page)), 0, null, page);
    await file.close();
    return `at ${page} of ${used}`;
  },
  truncate: async (path, random) => {
    const length = Math.floor(random() * (await usedBytes(path)));
    await truncate(path, length);
    return `to ${length}`;
  },
  delete: async (path) => {
    await rm(path);
    return '';
  },
  'put an older copy back': async (path, _random, older) => {
    if (!existsSync(older)) return null;
    await copyFile(older, path);
    return '';
  },
} as const satisfies Record<
  string,
  (path: string, random: () => number, older: string) => Promise<string | null>
>;

type DamageName = keyof typeof damages;
const names = Object.keys(damages) as DamageName[];

/** What was done to a file. */
export interface Damage {
  readonly what: string;
  /** Whether the file is again, byte for byte, what it was. */
  readonly isRestored: () => boolean;
}

/** A file that can be damaged. */
interface Target {
  readonly kind: FileKind;
  /** Path below the node's directory. */
  readonly name: string;
}

/** The files of a node, with copies of how they were some time ago. */
export class NodeFiles {
  readonly #directory: string;
  readonly #copies: string;
  readonly #kinds: readonly FileKind[];

  /**
   * `copies` is a directory for the older copies, outside the node's. Only files of `kinds` are
   * damaged.
   */
  constructor(directory: string, copies: string, kinds: readonly FileKind[]) {
    this.#kinds = kinds;
    this.#directory = directory;
    this.#copies = copies;
  }

  /**
   * Damages up to `count` files of the stopped node, with copies of an earlier stop at hand. All
   * files that can be damaged must be in `folder`.
   */
  async damageStopped(random: () => number, count: number, folder = ''): Promise<Damage[]> {
    const sound = `${this.#copies}.new`;
    await cp(join(this.#directory, folder), join(sound, folder), { recursive: true });
    const done: Damage[] = [];
    for (let i = 0; i < count; i++) done.push(...(await this.#damage(random, this.#targets(false))));
    await rm(this.#copies, { recursive: true, force: true });
    await rename(sound, this.#copies);
    return done;
  }

  /** Damages a file that the running node no longer writes; none: there is nothing yet. */
  damageRunning(random: () => number): Promise<Damage[]> {
    return this.#damage(random, this.#targets(true));
  }

  /** Damages one file at random, each kind of file as often as the others. */
  async #damage(random: () => number, targets: readonly Target[]): Promise<Damage[]> {
    const kind = oneOf([...new Set(targets.map((target) => target.kind))].sort(), random);
    const target = oneOf(
      targets.filter((one) => one.kind === kind),
      random,
    );
    for (;;) {
      const name = oneOf(names, random);
      if (target === undefined || name === undefined) return [];
      const path = join(this.#directory, target.name);
      const before = await readFile(path);
      const detail = await damages[name](path, random, join(this.#copies, target.name));
      if (detail === null) continue;
      const what = `${name}: ${target.name} ${detail}`.trimEnd();
      return [{ what, isRestored: () => existsSync(path) && readFileSync(path).equals(before) }];
    }
  }

  #targets(isRunning: boolean): Target[] {
    const files = readdirSync(this.#directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => relative(this.#directory, join(entry.parentPath, entry.name)))
      .sort();
    const targets = files.flatMap((name) => {
      const kind = kindOf(name);
      return kind === null || !this.#kinds.includes(kind) ? [] : [{ kind, name }];
    });
    if (!isRunning) return targets;
    const indexed = new Set(files.filter((name) => name.endsWith('.index')));
    return targets.filter(({ name }) => indexed.has(name.replace(/\.segment$/, '.index')));
  }
}

function kindOf(name: string): FileKind | null {
  if (name === 'identity') return 'identity';
  if (name.startsWith('group-index/')) return /LOCK|LOG/.test(name) ? null : 'level';
  if (name.endsWith('.journal')) return 'journal';
  if (name.startsWith('images/')) return /LOCK|LOG/.test(name) ? null : 'image';
  if (!name.startsWith('segments/')) return null;
  if (name.endsWith('.segment')) return 'segment';
  return name.endsWith('.index') ? 'index' : null;
}

/**
 * Up to the last page that is not zero, at least one byte: the journal's files are larger than what
 * is in them.
 */
async function usedBytes(path: string): Promise<number> {
  const bytes = await readFile(path);
  const zeros = Buffer.alloc(PAGE_BYTES);
  let end = bytes.length;
  while (end > PAGE_BYTES && bytes.subarray(end - PAGE_BYTES, end).equals(zeros)) end -= PAGE_BYTES;
  return Math.max(1, end);
}

function oneOf<T>(values: readonly T[], random: () => number): T | undefined {
  return values[Math.floor(random() * values.length)];
}
