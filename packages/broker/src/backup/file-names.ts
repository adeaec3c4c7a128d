/** The names in a backup's location. Only files with such names are ever removed. */

const SHARD_FILE = /^(\d+-[0-9a-f]{64})(?:-(\d+-[0-9a-f]{16}))?\.(image|segment)(?:\.new)?$/;
const MANIFEST_FILE = /^(\d+-[0-9a-f]{16})\.manifest(?:\.new)?$/;

/** Names a run and its backup: the backup's number in its location, and 16 hex digits. */
export type RunId = string;

export const numberOf = (run: RunId): number => Number.parseInt(run, 10);

export const shardKey = (name: string): string => `shards/${name}`;

export const manifestKey = (run: RunId): string => `history/${run}.manifest`;

/** The run that wrote a file in `history/`. Undefined for a foreign file. */
export const runOfManifest = (name: string): RunId | undefined => MANIFEST_FILE.exec(name)?.[1];

/** What the name of a file in `shards/` says. */
export interface ShardFileName {
  /** The name without the run. Files with the same content have the same one. */
  readonly contentName: string;
  /** Absent if the file was written for a directory with a single backup. */
  readonly run: RunId | undefined;
}

/** Null for a foreign file. */
export function parseShardFile(name: string): ShardFileName | null {
  const [, stem, run, kind] = SHARD_FILE.exec(name) ?? [];
  return stem === undefined ? null : { contentName: `${stem}.${kind}`, run };
}

/** Adds `run` to the name of a file in `shards/`, unless the name has a run. */
export function withRun(name: string, run: RunId): string {
  const file = parseShardFile(name);
  return file === null || file.run !== undefined ? name : name.replace('.', `-${run}.`);
}
