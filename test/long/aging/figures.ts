/** What the soak measures. */

export const MIB = 1024 * 1024;

export const FIGURES = {
  live: 'Heap and buffers after a collection, MiB',
  cache: 'Entry cache, MiB',
  resident: 'Resident memory (nodes: anonymous, with the index process), MiB',
  descriptors: 'Descriptors',
  disk: 'Segments, images and index, MiB',
  journal: 'Journal, MiB',
  index: 'LevelDB index, KiB',
  sleeping: 'Sleeping groups',
} as const;

export type Figure = keyof typeof FIGURES;
/** The client lacks the figures that only a node has. */
export type Usage = Readonly<Partial<Record<Figure, number>>> & { readonly cpuSeconds: number };

export interface Sample {
  readonly minute: number;
  readonly nodes: readonly Usage[];
  readonly client: Usage;
}

export const sum = (values: Iterable<number>): number => [...values].reduce((a, b) => a + b, 0);
