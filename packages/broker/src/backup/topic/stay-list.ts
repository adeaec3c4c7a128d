import { appendFile, mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from '@seriatim/bytes';

/** From this number of groups on, the list moves into temporary files. */
const GROUPS_IN_MEMORY_MAX = 100_000;
const FILES = 512;

/** The offsets `[start, end)` of a partition include a group's messages of one route epoch. */
export type StoredStay = [routeEpoch: number, partition: number, start: number, end: number];

/**
 * Collects where the messages of each group are. A topic can have more groups than fit in memory.
 * So they are spread over files by their names, and {@link groups} loads one file at a time.
 */
export class StayList {
  readonly #groupsMax: number;
  readonly #stays = new Map<string, StoredStay[]>();
  #directory: string | undefined;

  constructor(groupsMax: number = GROUPS_IN_MEMORY_MAX) {
    this.#groupsMax = groupsMax;
  }

  /** Add the parts of a stay in the order of their offsets. */
  add(group: string, part: StoredStay): void {
    const [routeEpoch, partition, , end] = part;
    const stays = this.#stays.get(group);
    const last = stays?.at(-1);
    if (stays === undefined) this.#stays.set(group, [part]);
    else if (last?.[0] === routeEpoch && last[1] === partition) last[3] = end;
    else stays.push(part);
  }

  async limitMemory(): Promise<void> {
    if (this.#stays.size >= this.#groupsMax) await this.#spill();
  }

  /** Gives all stays of each group, many groups at a time. Call it once, after the last `add`. */
  async *groups(): AsyncGenerator<Iterable<readonly StoredStay[]>> {
    if (this.#directory === undefined) return yield this.#stays.values();
    await this.#spill();
    for (const file of await readdir(this.#directory)) {
      const text = await readFile(join(this.#directory, file), 'utf8');
      for (const line of text.trimEnd().split('\n')) {
        const [group, parts] = JSON.parse(line) as [string, StoredStay[]];
        for (const part of parts) this.add(group, part);
      }
      yield this.#stays.values();
      this.#stays.clear();
    }
  }

  /** Removes the temporary files. */
  async close(): Promise<void> {
    this.#stays.clear();
    if (this.#directory !== undefined) await rm(this.#directory, { recursive: true, force: true });
  }

  async #spill(): Promise<void> {
    const texts = new Map<number, string>();
    for (const [group, stays] of this.#stays) {
      const file = crc32(Buffer.from(group)) % FILES;
      texts.set(file, `${texts.get(file) ?? ''}${JSON.stringify([group, stays])}\n`);
    }
    this.#stays.clear();
    try {
      this.#directory ??= await mkdtemp(join(tmpdir(), 'seriatim-import-'));
      for (const [file, text] of texts) await appendFile(join(this.#directory, `${file}`), text);
    } catch (cause) {
      const advice = 'set TMPDIR to a directory with free space';
      throw new Error(`can't store the list of groups: ${(cause as Error).message}; ${advice}`, { cause });
    }
  }
}
