import { defaultStorageConfig } from '@seriatim/storage';
import { MIB, type Sample, sum, type Usage } from './figures.ts';
import { levelling } from './levelling.ts';

const { journalBytesMax, journalFileBytes, segmentBytes } = defaultStorageConfig;

/** Images become due when a new file exceeds the limit, and get the time of one more file. */
const JOURNAL_MIB_MAX = (journalBytesMax + 2 * journalFileBytes) / MIB;

/**
 * How far a figure may rise in a third of the run. In an hour at 1,500 steps a second, a third has
 * 1,800,000 steps, 225,000 groups, and about 800 clients and 200 topics. So 6 MiB find a leak of
 * 4 bytes for each step, or 11 if only one node has it. The entry cache has its own limit, and
 * fills again at each new leader.
 */
const LIMITS: readonly { name: string; riseMax: number; of: (usage: Usage) => number | undefined }[] = [
  {
    name: 'MiB after a collection, less the entry cache',
    riseMax: 6,
    of: ({ live, cache = 0 }) => live && live - cache,
  },
  // V8 and malloc take and return memory in large pieces.
  {
    name: 'resident MiB, less the entry cache',
    riseMax: 32,
    of: ({ resident, cache = 0 }) => resident && resident - cache,
  },
  { name: 'descriptors', riseMax: 10, of: ({ descriptors }) => descriptors },
  // The meta shard can take longer than a run to fill one segment.
  { name: 'MiB of segments, images and index', riseMax: segmentBytes / MIB, of: ({ disk }) => disk },
];

export interface Finding {
  readonly text: string;
  readonly isGood: boolean;
}

/** Checks the client, and the mean of the nodes: memory moves between them with the leaders. */
export function growthFindings(samples: readonly Sample[]): Finding[] {
  const subjects = {
    'mean of the nodes': samples.map(({ nodes }) => nodes),
    client: samples.map(({ client }) => [client]),
  };
  const findings = Object.entries(subjects).flatMap(([subject, rows]) =>
    LIMITS.filter(({ of }) => rows.flat().some((usage) => of(usage) !== undefined)).map(
      ({ name, riseMax, of }) => {
        const means = rows.map((row) => sum(row.map((usage) => of(usage) ?? Number.NaN)) / row.length);
        const { middle, last, isLevel } = levelling(means, riseMax);
        if (Number.isNaN(last)) return { text: `${subject}, ${name}: too few samples`, isGood: false };
        const text = `${subject}, ${name}: ${middle.toFixed(1)} in the middle third, ${last.toFixed(1)} in the last (may rise by ${riseMax})`;
        return { text, isGood: isLevel };
      },
    ),
  );
  const journal = Math.max(
    ...samples.flatMap(({ nodes }) => nodes.map((node) => node.journal ?? Number.NaN)),
  );
  const text = `largest journal: ${journal.toFixed(0)} MiB (at most ${JOURNAL_MIB_MAX})`;
  return [...findings, { text, isGood: journal <= JOURNAL_MIB_MAX }];
}
