/** The process behind a LevelIndexStore. Its arguments: the directory, and `keep` or `discard`. */
import { mkdir, rm } from 'node:fs/promises';
import { Level } from 'level';
import type { LevelAnswer, LevelQuestion } from './level-index-store.ts';

/** LevelDB keeps the index of each open file in memory. */
const OPEN_FILES_MAX = 128;
const READ_BYTES = 1024 * 1024;
/** A closed iterator keeps its values in memory that V8 does not count, until it is collected. */
const BYTES_PER_COLLECTION = 4 * 1024 * 1024;
/** What a read counts for besides its values. */
const ITERATOR_BYTES = 16 * 1024;
/** Further reads wait, because each open iterator holds memory. This many keep the threads busy. */
const READS_MAX = 8;

const [directory = '', mode] = process.argv.slice(2);
const opened = open();
/** The ends of the newest calls. A call takes the place of the oldest one, and runs after it. */
const reads = new Array<Promise<unknown>>(READS_MAX).fill(opened);
const changes: Promise<unknown>[] = [opened];
let uncollectedBytes = 0;

// A terminal and a service manager signal all processes of a node. This one ends with its node.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
// A normal exit would wait for LevelDB's threads, and a new node needs the directory at once.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', ({ id, question }: { readonly id: number; readonly question: LevelQuestion }) => {
  const reply = (answer: LevelAnswer): unknown => process.send?.(answer);
  const queue = question.type === 'read' ? reads : changes;
  const replied = (queue.shift() ?? opened).then(async () => reply({ id, values: await answer(question) }));
  queue.push(replied);
  replied.catch((error: Error) => reply({ id, values: [], failure: String(error.cause ?? error) }));
});
opened.catch(() => {});

async function open(): Promise<Level<string, Uint8Array>> {
  if (mode === 'discard') await rm(directory, { recursive: true, force: true, maxRetries: 3 });
  // Most values are hashes, which do not compress.
  const options = { valueEncoding: 'view', compression: false, maxOpenFiles: OPEN_FILES_MAX };
  // LevelDB would let other users read the names of the groups.
  await mkdir(directory, { recursive: true, mode: 0o770 });
  const level = new Level<string, Uint8Array>(directory, options);
  await level.open();
  return level;
}

async function answer(question: LevelQuestion): Promise<readonly Uint8Array[]> {
  const level = await opened;
  if (uncollectedBytes >= BYTES_PER_COLLECTION) {
    uncollectedBytes = 0;
    globalThis.gc?.();
  }
  switch (question.type) {
    case 'read': {
      const read = async (prefix: string): Promise<Uint8Array> => {
        const options = { ...rangeOf(prefix), highWaterMarkBytes: READ_BYTES };
        const joined = Buffer.concat(await level.values(options).all());
        uncollectedBytes += ITERATOR_BYTES + joined.length;
        return joined;
      };
      return Promise.all(question.prefixes.map(read));
    }
    case 'write':
      for (const [, value] of question.changes) uncollectedBytes += value?.length ?? 0;
      await level.batch(
        question.changes.map(([key, value]) =>
          value === null ? { type: 'del', key } : { type: 'put', key, value },
        ),
      );
      return [];
    case 'clear':
      await level.clear(rangeOf(question.prefix));
      return [];
  }
}

function rangeOf(prefix: string): { readonly gte: string; readonly lt: string } {
  return { gte: prefix, lt: `${prefix}\x7f` };
}
