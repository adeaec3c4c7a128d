/** A partition whose groups can sleep, driven by hand. */
import type { TopicSettings } from '@seriatim/protocol';
import type { AppendReceipt } from '../../../src/contracts/cluster.ts';
import { commandKind } from '../../../src/partition/state/command.ts';
import { COMMAND_SLEEP } from '../../../src/partition/state/sleep-command.ts';
import { batch, type RunSpec } from '../batches.ts';
import { definition } from '../fake-definitions.ts';
import { pin } from '../leader/dispatch/subscribed.ts';
import { receipt, type Setup, setUp } from '../setup.ts';

export const TTL = 3_000;
/** After this time, a clean-up has met each idle group. */
export const IDLE: number = TTL + 2_000;
const STEP = 50;

export type Services = NonNullable<Parameters<typeof setUp>[3]>;

/** An empty replica. Its index stores a table for each sleep command. */
export function replica(services: Services = {}, settings: Partial<TopicSettings> = {}): Promise<Setup> {
  const all = { groupTtlMs: TTL, cleanupIntervalMs: 1_000, ...settings };
  return setUp({ indexTableCommandsMax: 1 }, {}, all, services);
}

/** A leader. Each letter of `groups` is a message to the group with that name. */
export async function withGroups(groups: string, ...options: Parameters<typeof replica>): Promise<Setup> {
  const setup = await replica(...options);
  setup.shard.leadConfirmed();
  for (const group of groups) await send(setup, { group });
  return setup;
}

/** Lets time pass, and commits all proposals unless `commits` is false. */
export async function pass({ clock, shard }: Setup, milliseconds: number, commits = true): Promise<void> {
  for (let passed = 0; passed < milliseconds; passed += STEP) {
    if (commits) shard.commit();
    shard.confirmReads(shard.leads);
    clock.wall += STEP;
    clock.advance(STEP);
    clock.turn();
    await new Promise(setImmediate);
  }
}

/** Lets time pass until a call has its answer. */
export async function answered<T>(setup: Setup, call: Promise<T>): Promise<T> {
  let isOver = false;
  void Promise.allSettled([call]).then(() => {
    isOver = true;
  });
  for (const end = deadline(setup); !isOver; await pass(setup, STEP)) {
    if (setup.clock.time > end) throw new Error('the call got no answer');
  }
  return call;
}

export const deadline = ({ clock }: Setup): number => clock.time + 5_000;

export async function send(setup: Setup, run: Partial<RunSpec>, producer = 0): Promise<AppendReceipt> {
  const one = batch([{ values: [':x'], ...run }], { id: producer, epoch: Math.sign(producer) });
  return receipt(await answered(setup, setup.partition.append(one, deadline(setup))));
}

/** Lets time pass until a sleep command is proposed, and leaves it uncommitted. */
export async function proposeSleep(setup: Setup): Promise<void> {
  const { clock, shard } = setup;
  const isProposed = (): boolean =>
    shard.log.slice(shard.committed).some(({ data }) => commandKind(data) === COMMAND_SLEEP);
  for (const end = clock.time + IDLE; !isProposed(); await pass(setup, STEP)) {
    if (clock.time > end) throw new Error('no group goes to sleep');
  }
}

/** Lets time pass until all groups sleep. */
export async function sleep(setup: Setup): Promise<void> {
  await pass(setup, IDLE);
  if (setup.partition.groupCount() > 0) throw new Error('some groups stay awake');
}

export async function subscribe(setup: Setup): Promise<void> {
  setup.definitions.set(definition(1, { leaseMilliseconds: 600_000 }));
  setup.partition.definitionsChanged();
  await pin(setup);
}

/** Those of the groups that are in memory. */
export const awake = ({ partition }: Setup, groups: string): string =>
  [...groups].filter((group) => partition.group(group) !== null).join('');

/** The groups that the replica finds, each with its last sequence, as in `a2 b1`. */
export async function find({ partition }: Setup, names: string): Promise<string> {
  const { groups } = await partition.findGroups(
    [...names].map((name) => Buffer.from(name)),
    0,
  );
  return groups
    .map(({ at, lastSequence }) => `${names[at]}${lastSequence}`)
    .sort()
    .join(' ');
}
