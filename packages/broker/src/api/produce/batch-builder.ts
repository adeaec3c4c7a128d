/** Builds one {@link AppendBatch} per partition out of a request's runs. */
import { ByteWriter, crc32 } from '@seriatim/bytes';
import type { WalkedMessages } from '@seriatim/protocol';
import type { AppendBatch, Guard, PartitionView, RunParts, RunTimers } from '../../contracts/cluster.ts';
import { RUN_ID_WORDS } from '../../contracts/ids.ts';
import { PLAIN_RUN_TIMERS } from '../../peer/timer-codec.ts';
import type { RequestRuns } from './request-runs.ts';
import { idsOfRuns } from './run-ids.ts';

/** A batch for one partition. `runs` maps its rows to the runs of the request. */
export interface PlannedBatch {
  readonly partition: PartitionView;
  readonly batch: AppendBatch;
  readonly runs: readonly number[];
}

/** The producer of a request; zeros if it has no id. */
export interface ProducerStamp {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly guard?: Guard | undefined;
}

/**
 * Builds the batches for the runs with the numbers `routed`, in the order of their first run.
 * Leaves out a run whose partition is not in the topic.
 */
export function planBatches(
  walked: WalkedMessages,
  runs: RequestRuns,
  routed: Iterable<number>,
  partitions: readonly PartitionView[],
  stamp: ProducerStamp,
): PlannedBatch[] {
  const runsOf = new Map<number, number[]>();
  for (const run of routed) {
    const partition = runs.partition[run] ?? -1;
    const list = runsOf.get(partition);
    if (list === undefined) runsOf.set(partition, [run]);
    else list.push(run);
  }
  const planned: PlannedBatch[] = [];
  for (const [number, list] of runsOf) {
    const partition = partitions[number];
    if (partition === undefined) continue;
    planned.push({ partition, runs: list, batch: buildBatch(walked, runs, list, partition, stamp) });
  }
  return planned;
}

function buildBatch(
  walked: WalkedMessages,
  runs: RequestRuns,
  list: readonly number[],
  partition: PartitionView,
  stamp: ProducerStamp,
): AppendBatch {
  const { starts, ends } = walked;
  const body = bodyOf(walked, runs, list);
  const { buffer, byteOffset } = body;
  const batch = {
    shard: partition.shard,
    producerId: stamp.producerId,
    producerEpoch: stamp.producerEpoch,
    guard: stamp.guard,
    runs: list.length,
    groupStart: [] as number[],
    groupEnd: [] as number[],
    routeEpoch: [] as number[],
    count: [] as number[],
    producerSequence: [] as number[],
    checksum: [] as number[],
    bodyEnd: [] as number[],
    body,
    ids: idsOfRuns(walked, runs, list),
    parts: runs.parts && list.map((run) => runs.parts?.[run] ?? null),
  };
  let length = 0;
  for (const run of list) {
    const first = runs.start[run] ?? 0;
    const end = runs.start[run + 1] ?? 0;
    const runStart = length;
    for (let at = first; at < end; at++) {
      const message = runs.order[at] ?? 0;
      length += (ends[message] ?? 0) - (starts[message] ?? 0);
    }
    const message = runs.order[first] ?? 0;
    const shift = runStart - (starts[message] ?? 0);
    batch.groupStart.push((walked.groupStarts[message] ?? 0) + shift);
    batch.groupEnd.push((walked.groupEnds[message] ?? 0) + shift);
    batch.routeEpoch.push(runs.routeEpoch[run] ?? 0);
    batch.count.push(end - first);
    batch.producerSequence.push(runs.producerSequence[run] ?? 0);
    // The id is the seed, so a run with another id never counts as a producer's retry.
    const parts = runs.parts?.[run];
    const seed = parts ? seedOf(parts) : (batch.ids?.[batch.checksum.length * RUN_ID_WORDS] ?? 0) >>> 0;
    batch.checksum.push(crc32(new Uint8Array(buffer, byteOffset + runStart, length - runStart), seed));
    batch.bodyEnd.push(length);
  }
  const full =
    runs.timers === undefined
      ? batch
      : withTimers(
          batch,
          list.map((run) => runs.timers?.[run] ?? null),
        );
  if (runs.expectedSequence.length === 0) return full;
  return { ...full, expectedSequence: list.map((run) => runs.expectedSequence[run] ?? 0) };
}

/** Covers the ids of the parts, and where each part ends. */
function seedOf({ count, ids }: RunParts): number {
  const mix = (seed: number, length: number, part: number): number =>
    (Math.imul(seed ^ (ids[part * RUN_ID_WORDS] as number), 0x01000193) + length) >>> 0;
  return count.reduce(mix, 0);
}

/** The checksums cover the changes, so a run with other changes never counts as a retry. */
function withTimers(batch: AppendBatch, timers: readonly (RunTimers | null)[]): AppendBatch {
  const writer = new ByteWriter(256);
  const checksum = batch.checksum.map((ofBody, run) => {
    writer.reset();
    if (timers[run]) PLAIN_RUN_TIMERS.write(writer, timers[run]);
    return writer.length === 0 ? ofBody : crc32(writer.view(), ofBody);
  });
  return { ...batch, checksum, timers };
}

/**
 * The messages of some runs. The client library puts the messages of a partition next to each
 * other. Then the result is a view of the request; otherwise it is a copy.
 */
function bodyOf(
  { buffer, starts, ends }: WalkedMessages,
  runs: RequestRuns,
  list: readonly number[],
): Buffer {
  const parts: Buffer[] = [];
  let from = 0;
  let to = 0;
  for (const run of list) {
    const end = runs.start[run + 1] ?? 0;
    for (let at = runs.start[run] ?? 0; at < end; at++) {
      const message = runs.order[at] ?? 0;
      if (starts[message] !== to) {
        if (to > from) parts.push(buffer.subarray(from, to));
        from = starts[message] ?? 0;
      }
      to = ends[message] ?? 0;
    }
  }
  const last = buffer.subarray(from, to);
  return parts.length === 0 ? last : Buffer.concat([...parts, last]);
}
