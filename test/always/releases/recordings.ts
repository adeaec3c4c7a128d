/** The recordings that have answers. */
import { readFileSync } from 'node:fs';
import type { Cluster } from '@seriatim/client';
import type { Contents } from './contents.ts';
import { keepLedgerFull } from './ledger-scenario.ts';
import { dataFile } from './release-cluster.ts';
import { LEVEL_WITH_STEPS, TOPICS } from './scenario.ts';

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

type Recording = Required<Recorded> & { readonly name: string };

function recording(name: string): Recording {
  const recorded = JSON.parse(readFileSync(dataFile(`${name}.json`), 'utf8')) as Recorded;
  return { name, topics: TOPICS, watchedBackups: [], ...recorded };
}

const EARLIER = ['c67531c', '22d8508', 'cb7c6bed', '18fd2396'];
/** One recording for each release. */
export const RELEASES: readonly Recording[] = [...EARLIER, 'dd8aa05b'].map(recording);
/** The nodes of dd8aa05b have worked on these, at the level of the earlier release. */
export const UNFINISHED_UPGRADES: readonly Recording[] = EARLIER.map((commit) =>
  recording(`dd8aa05b-on-${commit}`),
);

/** In the recording of cb7c6bed only a distant timer fills a topic. At level 9 its group sleeps. */
export async function keepEmitsStuck(cluster: Cluster, level: number): Promise<void> {
  if (level === LEVEL_WITH_STEPS) await Promise.all(TOPICS.map((topic) => keepLedgerFull(cluster, topic)));
}
