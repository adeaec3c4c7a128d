import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

const SECTOR_BYTES = 512;
/** The disk counts as quiet if it takes less than this during one pause. Idle nodes write too. */
const QUIET_BYTES_MAX = 1024 * 1024;
const PAUSE_MILLISECONDS = 300;
const PAUSES_MAX = 20;

/**
 * The device under a directory. Its own counter is used, because the counter of a process adds a
 * whole page of the cache for each small write.
 */
export class Disk {
  readonly #directory: string;
  readonly #counters: string;

  constructor(directory: string) {
    const { dev } = statSync(directory);
    const [major, minor] = [(dev >>> 8) & 0xfff, (dev & 0xff) | ((dev >>> 12) & 0xfff00)];
    this.#directory = directory;
    this.#counters = `/sys/dev/block/${major}:${minor}/stat`;
  }

  /** False for file systems without one device, such as an overlay or Btrfs. */
  get hasCounters(): boolean {
    return existsSync(this.#counters);
  }

  /** Waits until delayed writes have reached the device. Returns all bytes that it has taken. */
  async settle(): Promise<number> {
    let written = await this.#sync();
    for (let pauses = 0; pauses < PAUSES_MAX; pauses++) {
      const before = written;
      await sleep(PAUSE_MILLISECONDS);
      written = await this.#sync();
      if (written - before < QUIET_BYTES_MAX) return written;
    }
    console.error('The disk does not become quiet. Another program may distort the figures.');
    return written;
  }

  async #sync(): Promise<number> {
    await promisify(execFile)('sync', ['--file-system', this.#directory]);
    if (!this.hasCounters) return 0;
    // The seventh field counts the sectors that were written.
    return Number(readFileSync(this.#counters, 'utf8').trim().split(/\s+/)[6]) * SECTOR_BYTES;
  }
}

/** The length of the files under a directory whose relative paths match. */
export function bytesIn(directory: string, paths: RegExp = /./): number {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((path) => paths.test(path))
    .map((path) => statSync(join(directory, path), { throwIfNoEntry: false }))
    .reduce((sum, file) => sum + (file?.isFile() ? file.size : 0), 0);
}
