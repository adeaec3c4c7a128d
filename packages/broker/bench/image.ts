/**
 * Longest steps of taking and loading the image of a large partition and a large route table. Run:
 * `npx tsx --conditions seriatim-source packages/broker/bench/image.ts 2000000`.
 */
import { RouteTable } from '../src/meta/route-table.ts';
import { groupNames } from '../src/partition/state/group-names.ts';
import { PartitionState } from '../src/partition/state/partition-state.ts';

const groups = Number(process.argv[2] ?? 2_000_000);

/**
 * Runs `next` until it is done: the longest calls by CPU time, which other processes hardly change,
 * and the time of all together, in milliseconds.
 */
function longest(next: () => boolean): { readonly longestMs: readonly number[]; readonly totalMs: number } {
  const steps: number[] = [];
  for (let more = true; more; ) {
    const before = process.cpuUsage();
    more = next();
    const { user, system } = process.cpuUsage(before);
    steps.push((user + system) / 1_000);
  }
  const totalMs = Math.round(steps.reduce((sum, step) => sum + step, 0));
  return { longestMs: steps.sort((a, b) => b - a).slice(0, 5), totalMs };
}

function measure(
  name: string,
  image: () => Iterable<Uint8Array>,
  restore: (chunks: Uint8Array[]) => Iterable<void>,
): void {
  const chunks: Uint8Array[] = [];
  let taken: Iterator<Uint8Array> | undefined;
  const taking = longest(() => {
    taken ??= image()[Symbol.iterator]();
    const next = taken.next();
    if (next.done !== true) chunks.push(next.value);
    return next.done !== true;
  });
  let steps: Iterator<void> | undefined;
  const loading = longest(() => {
    steps ??= restore(chunks)[Symbol.iterator]();
    return steps.next().done !== true;
  });
  const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
  process.stdout.write(
    `${JSON.stringify({ name, groups, bytes, chunks: chunks.length, taking, loading })}\n`,
  );
}

const key = new Uint8Array(20).fill(45);
const names = groupNames();
const state = new PartitionState({ names: () => names, tailBytesMax: 1 });
const routes = new RouteTable(8, groups);
for (let group = 0; group < groups; group++) {
  new TextEncoder().encodeInto(`group-${group}`, key);
  names.add(key, 0, key.length);
  const record = state.records.add();
  state.records.beginEpoch(record, 1);
  state.records.advance(record, 1, group, 1_700_000_000_000);
  state.records.remember(record, 7, 1, 1, 1, 1, group, 1, 1_700_000_000_000, group + 1);
  routes.assign(key, 0, key.length, group + 1);
}
const copy = new PartitionState({ names: () => groupNames(), tailBytesMax: 1 });
measure(
  'partition',
  () => state.image(),
  (chunks) => copy.restoreInSteps(chunks),
);
measure(
  'routes',
  () => routes.image(),
  (chunks) => new RouteTable(8, groups).load(chunks[Symbol.iterator]()),
);
