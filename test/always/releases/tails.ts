/** Entries that a cut-off leader has written, and that no majority has. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeProcess } from '../../../scripts/lib/node-process.mjs';

/**
 * Each topic has one partition and one group. The other nodes went on without the tail of
 * `overruled`. They were down while the leader of `undecided` wrote its tail.
 */
export type TailTopic = 'overruled' | 'undecided';
export const TAIL_GROUP = 'order-17';

/** The value of the message in a topic's tail. Its send has the id `tail`. */
export const tailOf = (topic: TailTopic): string => `the tail of ${topic}`;

/** The nodes that have this text in a file of their `folder`. */
export function nodesWith(
  nodes: readonly NodeProcess[],
  text: string,
  folder: 'journal' | 'segments',
): NodeProcess[] {
  return nodes.filter(({ directory }) =>
    readdirSync(join(directory, folder), { recursive: true, encoding: 'utf8' })
      .map((name) => join(directory, folder, name))
      .some((path) => statSync(path).isFile() && readFileSync(path).includes(text)),
  );
}
