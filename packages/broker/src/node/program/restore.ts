/** `seriatim-node restore-set-aside`: puts data that a stopped node set aside back into use. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { listSetAside, lockDirectory, nodeFileSystem, restoreSetAside } from '@seriatim/storage';

const EXIT_DONE = 0;
const EXIT_FAILED = 1;
const EXIT_USAGE = 2;

const say = (text: string): void => void process.stderr.write(`seriatim-node restore-set-aside: ${text}\n`);

/**
 * `args`: a data directory and, when more than one thing was set aside, its number. Resolves with
 * the exit code.
 */
export async function restore(args: readonly string[]): Promise<number> {
  const [directory, number, ...more] = args;
  if (directory === undefined || more.length > 0) {
    say('needs a data directory, and a number when more than one thing was set aside');
    return EXIT_USAGE;
  }
  const path = resolve(directory);
  if (!existsSync(path)) {
    say(`${path} does not exist`);
    return EXIT_FAILED;
  }
  try {
    const unlock = await lockDirectory(path);
    try {
      return await restoreIn(path, number);
    } finally {
      await unlock();
    }
  } catch (error) {
    say(error instanceof Error ? error.message : String(error));
    return EXIT_FAILED;
  }
}

async function restoreIn(path: string, wanted: string | undefined): Promise<number> {
  const files = nodeFileSystem();
  const found = await listSetAside(files, path);
  const known = found.map(({ number }) => number);
  const number = wanted === undefined && known.length === 1 ? known[0] : Number(wanted);
  if (number === undefined || !known.includes(number)) {
    for (const { number: one, identity } of found) {
      say(
        `number ${one}: the node's data as of start ${identity?.bootNumber ?? 'unknown'}, cluster ${identity?.clusterId || 'unknown'}`,
      );
    }
    say(found.length === 0 ? `nothing was set aside in ${path}` : 'name the number of one of these');
    return EXIT_FAILED;
  }
  await restoreSetAside(files, path, number);
  say(`${path} uses again what was set aside as ${number}; start the node`);
  return EXIT_DONE;
}
