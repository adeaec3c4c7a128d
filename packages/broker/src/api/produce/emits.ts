/** Appends the runs of an outbox at the leaders of their target groups. */
import { Buffer } from 'node:buffer';
import { ByteReader, crc32 } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import { bytesField, type ErrorCode, encodeGroupField, RefusalError, WireWriter } from '@seriatim/protocol';
import type { AppendBatch, RunTimers } from '../../contracts/cluster.ts';
import type { EmitBatch, EmitRun, EmitSender, EmitWriter } from '../../contracts/steps.ts';
import { appendToLeader } from '../../partition-calls/partition-appender.ts';
import { RUN_TIMERS } from '../../peer/timer-codec.ts';
import type { ApiContext } from '../context.ts';
import { readyTopic, withoutRoute } from '../look-up.ts';
import { assignRoutes } from './assign-routes.ts';

const ATTEMPT_MILLISECONDS = 5_000;
/** A leader gives one run these codes only after it has compared the run with the group's mark. */
const TIMER_REFUSALS: readonly ErrorCode[] = ['TOO_MANY_TIMERS', 'OVERLOADED', 'NOT_READY'];

interface RoutedRun {
  readonly run: EmitRun;
  readonly name: Buffer;
  readonly routeEpoch: number;
}

/** Stores emits through this node's routes and its calls to partitions. */
export function emitWriter(context: ApiContext): EmitWriter {
  return { write: (batch, sender) => void writeEmits(context, batch, sender) };
}

/** Groups with a route wait for no other group. */
async function writeEmits(context: ApiContext, batch: EmitBatch, sender: EmitSender): Promise<void> {
  const { catchUp, clock, state } = context;
  const deadline = clock.now() + ATTEMPT_MILLISECONDS;
  let left = batch.runs;
  try {
    if (state.topicById(batch.topic) === undefined) await catchUp(deadline);
    const name = state.topicById(batch.topic)?.name;
    if (name === undefined) {
      // An operator has deleted the topic with all its messages.
      for (const run of left) sender.answer(run, lastOf(run));
      return;
    }
    left = appendRouted(context, batch, sender, left, deadline);
    if (left.length === 0) return;
    const names = left.map(({ group }) => Buffer.from(group, 'utf8'));
    await assignRoutes(context, { topic: readyTopic(state, name).id, names, adder: 'step', deadline });
    left = appendRouted(context, batch, sender, left, deadline);
    if (left.length > 0) fail(sender, left, withoutRoute(context, readyTopic(state, name)));
  } catch (error) {
    fail(sender, left, error);
  }
}

/** Starts the appends of the runs that have a route, and returns the others. */
function appendRouted(
  context: ApiContext,
  batch: EmitBatch,
  sender: EmitSender,
  runs: readonly EmitRun[],
  deadline: number,
): EmitRun[] {
  const { router, state } = context;
  const { topic } = batch;
  const partitions = state.topicById(topic)?.partitions ?? [];
  const byShard = new Map<ShardId, RoutedRun[]>();
  const unrouted: EmitRun[] = [];
  for (const run of runs) {
    const name = Buffer.from(run.group, 'utf8');
    const row = router.routeOf(topic, name, 0, name.length);
    const shard = row < 0 ? undefined : partitions[state.routePartition(topic, row)]?.shard;
    if (shard === undefined) {
      unrouted.push(run);
      continue;
    }
    if (!byShard.has(shard)) byShard.set(shard, []);
    byShard.get(shard)?.push({ run, name, routeEpoch: state.routeEpoch(topic, row) });
  }
  // Confirm after the look-ups. A former leader could otherwise find a route that is newer than the
  // group's mark, in a partition without the `forwardedTo` that replaced this mark.
  for (const [shard, routed] of byShard) {
    const some = routed.map(({ run }) => run);
    sender.confirm().then(
      () => append(context, buildBatch(shard, batch.source, routed), sender, some, deadline),
      (error: unknown) => fail(sender, some, error),
    );
  }
  return unrouted;
}

async function append(
  context: ApiContext,
  batch: AppendBatch,
  sender: EmitSender,
  runs: readonly EmitRun[],
  deadline: number,
): Promise<void> {
  const { answer } = await appendToLeader(context, batch, deadline);
  if (answer.type === 'refusal') {
    for (const run of runs) sender.answer(run, answer.code);
    return;
  }
  const errors = new Map(
    answer.errors.map(({ run, code, currentSequence: mark = 0 }) => [
      run,
      code === 'SEQUENCE_CONFLICT' ? mark : code,
    ]),
  );
  for (const [at, run] of runs.entries()) {
    const result = errors.get(at) ?? lastOf(run);
    if (run.isTimers && typeof result === 'string' && TIMER_REFUSALS.includes(result))
      sender.refuseTimers(run, result);
    else sender.answer(run, result);
  }
}

function buildBatch(shard: ShardId, source: string, routed: readonly RoutedRun[]): AppendBatch {
  const body = new WireWriter(256 * routed.length);
  const places = routed.map(({ run, name }) => {
    const start = body.length;
    if (run.isTimers) bytesField(body, 15, encodeGroupField(run.group));
    else for (const { bytes } of run.sends) bytesField(body, 15, bytes);
    // The leader only compares the bytes of the name, so their first occurrence will do.
    const nameStart = body.bytes.indexOf(name, start);
    return {
      nameStart,
      nameEnd: nameStart + name.length,
      end: body.length,
      checksum: crc32(body.view(start)),
    };
  });
  return {
    shard,
    producerId: 0,
    producerEpoch: 0,
    runs: routed.length,
    groupStart: places.map(({ nameStart }) => nameStart),
    groupEnd: places.map(({ nameEnd }) => nameEnd),
    routeEpoch: routed.map(({ routeEpoch }) => routeEpoch),
    count: routed.map(({ run }) => (run.isTimers ? 1 : run.sends.length)),
    producerSequence: routed.map(() => 0),
    checksum: places.map(({ checksum }) => checksum),
    bodyEnd: places.map(({ end }) => end),
    body: body.view(),
    timers: routed.map(({ run }) => (run.isTimers ? timersOf(run) : null)),
    forwarded: {
      source,
      first: routed.map(({ run }) => run.sends[0]?.position ?? 0),
      last: routed.map(({ run }) => lastOf(run)),
    },
  };
}

const lastOf = ({ sends }: EmitRun): number => sends.at(-1)?.position ?? 0;

const timersOf = ({ sends }: EmitRun): RunTimers => ({
  timersOnly: true,
  changes: sends.flatMap(({ bytes }) => RUN_TIMERS.read(new ByteReader(bytes))?.changes ?? []),
});

function fail(sender: EmitSender, runs: readonly EmitRun[], error: unknown): void {
  for (const run of runs) sender.answer(run, error instanceof RefusalError ? error.code : 'INTERNAL');
}
