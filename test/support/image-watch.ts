/** Follows the images and segments in a node's data directory. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeProcess } from '../../scripts/lib/node-process.mjs';
import { storedBy } from './cost.ts';

/** An image stays until the shard's next one is complete, which takes much longer than this. */
const LOOK_MILLISECONDS = 50;

/** Counts the images that a node writes, and estimates how much of its log no image covers. */
export class ImageWatch {
  /** The log that the shards have written since their last images. A start replays it. */
  uncoveredBytes = 0;
  uncoveredBytesMax = 0;
  readonly #node: NodeProcess;
  readonly #timer = setInterval(() => this.#look(), LOOK_MILLISECONDS);
  /** The sizes of all images that were seen, by their names, oldest first. */
  readonly #images = new Map<string, number>();
  /** The size of each shard's log when its last image appeared. */
  readonly #covered = new Map<number, number>();
  #reported = { images: 0, log: 0, stored: 0 };

  constructor(node: NodeProcess) {
    this.#node = node;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Returns a function that tells how many shards have written an image since this call. */
  countShards(): () => number {
    const earlier = this.#images.size;
    return () => new Set([...this.#images.keys()].slice(earlier).map(shardOf)).size;
  }

  /** Prints the bytes since the last report. */
  report(phase: string): void {
    const before = this.#reported;
    const now = {
      images: total(this.#images),
      log: logBytes(this.#node),
      stored: storedBy(this.#node.pid ?? 0),
    };
    this.#reported = now;
    const images = now.images - before.images;
    const part = (whole: number): string => `${((100 * images) / whole).toFixed(0)} % of ${megabytes(whole)}`;
    const parts = `${part(now.stored - before.stored)} written, ${part(now.log - before.log)} of log`;
    console.log(`  ${phase}: ${megabytes(images)} of images, ${parts}`);
  }

  #look(): void {
    const logs = new Map<number, number>();
    for (const [path, bytes] of sizesIn(this.#node, 'segments'))
      logs.set(shardOf(path), (logs.get(shardOf(path)) ?? 0) + bytes);
    for (const [name, bytes] of sizesIn(this.#node, 'images')) {
      if (!name.endsWith('.image') || this.#images.has(name)) continue;
      this.#images.set(name, bytes);
      this.#covered.set(shardOf(name), logs.get(shardOf(name)) ?? 0);
    }
    this.uncoveredBytes = total(logs) - total(this.#covered);
    this.uncoveredBytesMax = Math.max(this.uncoveredBytesMax, this.uncoveredBytes);
  }
}

/** The size of all segments of a node. */
export function logBytes(node: NodeProcess): number {
  return total(sizesIn(node, 'segments'));
}

/** The size of everything below a directory. */
export function bytesIn(directory: string): number {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).reduce(
    (sum, path) => sum + (statSync(join(directory, path), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
}

export function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(0)} MB`;
}

/** The paths of images and segments begin with their shard. */
function shardOf(path: string): number {
  return Number.parseInt(path, 10);
}

/** The sizes of the files in a folder of a node, by their paths. */
function sizesIn({ directory }: NodeProcess, folder: string): Map<string, number> {
  const root = join(directory, folder);
  const sizeOf = (path: string): number => statSync(join(root, path), { throwIfNoEntry: false })?.size ?? 0;
  const sizes = readdirSync(root, { recursive: true, encoding: 'utf8' }).map(
    (path) => [path, sizeOf(path)] as const,
  );
  return new Map(sizes.filter(([, bytes]) => bytes > 0));
}

function total(sizes: ReadonlyMap<unknown, number>): number {
  return [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
}
