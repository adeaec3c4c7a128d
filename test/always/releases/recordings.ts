/** The recordings that have answers. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { Contents, Scope } from './contents.ts';
import { dataFile } from './release-cluster.ts';
import { LEVEL_WITH_EXTRAS, TOPICS } from './scenario.ts';

/** What the nodes of a release answered. */
interface Recorded {
  readonly level: number;
  /** Missing: {@link TOPICS}. */
  readonly topics?: readonly string[];
  /** Missing: none. */
  readonly watchedBackups?: readonly string[];
  readonly contents: Contents;
  /** What applications saw when they went on after a restart of that release. */
  readonly afterwards: Contents;
}

export type Recording = Required<Recorded> & Scope & { readonly name: string };

function recording(name: string): Recording {
  const recorded = JSON.parse(readFileSync(dataFile(`${name}.json`), 'utf8')) as Recorded;
  const complete = { name, topics: TOPICS, watchedBackups: [], ...recorded };
  return name === 'cb7c6bed' ? withEmitsArrived(complete) : complete;
}

/**
 * In that release, a distant timer kept a group awake, and so its topic full. Today the group
 * sleeps, so the stuck emits arrive. They change the offsets and routes of their target only.
 */
function withEmitsArrived(recorded: Recording): Recording {
  const contents = { ...recorded.contents };
  for (const topic of TOPICS) {
    contents[`${topic} unsent emits`] = '';
    contents[`${topic} arrived emits`] =
      'newcomer 1 pay-1, newcomer 2 pay-2, resident 1 pay-1, resident 2 pay-2';
    for (const subject of ['partitions', 'messages', 'routes'])
      contents[`${topic}-receipts ${subject}`] = expect.any(String);
  }
  return { ...recorded, contents, emitsArrive: true };
}

const EARLIER = ['c67531c', '22d8508', 'cb7c6bed', '18fd2396'];
/** One recording for each release. */
export const RELEASES: readonly Recording[] = [...EARLIER, 'dd8aa05b'].map(recording);
/** The first release had no backups. */
export const WITH_BACKUP: readonly Recording[] = RELEASES.filter(({ level }) => level >= LEVEL_WITH_EXTRAS);
/** The nodes of dd8aa05b have worked on these, at the level of the earlier release. */
export const UNFINISHED_UPGRADES: readonly Recording[] = EARLIER.map((commit) =>
  recording(`dd8aa05b-on-${commit}`),
);
