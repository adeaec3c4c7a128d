/** The history of a repository, with one record for each changed file and commit. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import type { Cluster } from 'seriatim';
import { seededRandom } from '../../../support/random.mjs';

export interface FileChange {
  /** The file's path. */
  readonly group: string;
  /** From 1, in each file. */
  readonly seq: number;
  /** An ISO time. */
  readonly at: string;
  /** The id of the file's new content. */
  readonly after: string;
}

const CHANGES = 64_000;
const FILES = 6_800;
const SENT_AT_ONCE = 2_000;

/** Reads JSON lines, plain or with gzip. Without a path, it makes up a history. */
export function fileChanges(path: string | undefined): FileChange[] {
  if (path === undefined) return madeUpChanges();
  const bytes = readFileSync(path);
  const lines = `${path.endsWith('.gz') ? gunzipSync(bytes) : bytes}`.split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

/** A few files have hundreds of changes, and most have a handful. */
function madeUpChanges(): FileChange[] {
  const random = seededRandom(1);
  const id = (): string => Math.floor(random() * 2 ** 48).toString(16);
  const counts = new Map<string, number>();
  return Array.from({ length: CHANGES }, (_, index) => {
    const group = `server/storage/file-${Math.floor(random() ** 2 * FILES)}.go`;
    const seq = (counts.get(group) ?? 0) + 1;
    counts.set(group, seq);
    const at = new Date(Date.UTC(2015, 0, 1, index)).toISOString();
    const subject = `storage: change number ${index} of this history`;
    return {
      group,
      seq,
      commit: id(),
      at,
      change: seq === 1 ? 'A' : 'M',
      before: id(),
      after: id(),
      subject,
    };
  });
}

export async function sendChanges(
  cluster: Cluster,
  topic: string,
  changes: readonly FileChange[],
): Promise<void> {
  const producer = cluster.producer();
  const messages = changes.map((change) => ({ group: change.group, value: JSON.stringify(change) }));
  for (let at = 0; at < messages.length; at += SENT_AT_ONCE)
    await producer.send(topic, messages.slice(at, at + SENT_AT_ONCE));
  await producer.close();
}
