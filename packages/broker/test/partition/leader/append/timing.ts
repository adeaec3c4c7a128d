/** A partition with timers, driven by hand. */
import { ByteReader } from '@seriatim/bytes';
import { bytesOf, decodeRequest, field } from '../../../../../protocol/test/request-bytes.ts';
import type {
  AppendAnswer,
  AppendBatch,
  AppendReceipt,
  Offset,
  RunTimers,
} from '../../../../src/contracts/cluster.ts';
import { batch, type RunSpec } from '../../batches.ts';
import { receipt, type Setup, setUp } from '../../setup.ts';
import { deadline } from '../../sleep/sleeping.ts';

type Change = RunTimers['changes'][number];

/** Without `values`, it has one placeholder. The default group is `a`. */
export interface TimedRun extends Partial<RunSpec> {
  readonly changes?: readonly Change[];
  readonly timersOnly?: boolean;
}

export const set = (name: string, afterMs: number, value: string = name): Change => ({
  name,
  cancel: false,
  afterMs,
  atMs: 0,
  message: field(0x12, value),
});
export const cancel = (name: string): Change => ({ name, cancel: true, afterMs: 0, atMs: 0, message: null });

/** One timer in each of `count` groups. */
export const manyGroups = (count: number, change: Change): TimedRun[] =>
  Array.from({ length: count }, (_, at) => ({ group: `g${at}`, changes: [change] }));

function timed(runs: readonly TimedRun[], producer: number): AppendBatch {
  const specs = runs.map((run) => ({ group: 'a', values: [''], ...run }));
  const timers = runs.map(({ changes, values, timersOnly = values === undefined }) =>
    changes === undefined ? null : { changes, timersOnly },
  );
  return { ...batch(specs, { id: producer, epoch: Math.sign(producer) }), timers };
}

export async function leading(...options: Parameters<typeof setUp>): Promise<Setup> {
  const setup = await setUp(...options);
  setup.shard.leadConfirmed();
  return setup;
}

/** Lets time pass in one step, and then lets all happen that needs no time. */
export async function tick({ clock, shard }: Setup, milliseconds = 0, commits = true): Promise<void> {
  clock.wall += milliseconds;
  clock.jump(milliseconds);
  for (let round = 0; round < 5; round++) {
    await new Promise(setImmediate);
    clock.turn();
    if (commits) shard.commit();
    shard.confirmReads(shard.leads);
  }
}

/** The result of a call that needs no time. */
export async function done<T>(setup: Setup, call: Promise<T>, commits = true): Promise<T> {
  const [result] = await Promise.all([call, tick(setup, 0, commits)]);
  return result;
}

export const enqueue = (setup: Setup, runs: readonly TimedRun[], producer = 0): Promise<AppendAnswer> =>
  setup.partition.append(timed(runs, producer), deadline(setup));

/** Leaves the runs in flight. */
export function propose(setup: Setup, runs: readonly TimedRun[], producer = 0): Promise<AppendAnswer> {
  const answer = enqueue(setup, runs, producer);
  setup.clock.turn();
  return answer;
}

export const commit = async (setup: Setup, runs: readonly TimedRun[], producer = 0): Promise<AppendReceipt> =>
  receipt(await done(setup, enqueue(setup, runs, producer)));

/** The stored messages: `a:x` was sent to group a, and `a!x` was fired. */
export async function stored({ partition }: Setup, group: string | null = null): Promise<string[]> {
  const { body } = await partition.read(0 as Offset, 2 ** 24, group);
  const found: string[] = [];
  for (const reader = new ByteReader(bytesOf(...body)); !reader.done; ) {
    reader.u8();
    const content = bytesOf(reader.delimited());
    found.push(content.includes('seriatim-timer') ? firedText(content) : content.toString());
  }
  return found;
}

function firedText(content: Buffer): string {
  const { messages } = decodeRequest('OrderedProduce', field(0x7a, content));
  const [{ messageGroup, value }] = messages as [{ messageGroup: string; value: Buffer }];
  return `${messageGroup}!${value}`;
}
