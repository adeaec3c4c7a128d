import { isDeepStrictEqual } from 'node:util';
import {
  GROUP_RESOLUTION_DISCARD,
  GROUP_RESOLUTION_REPLACE,
  GROUP_RESOLUTION_SKIP,
  RefusalError,
} from '@seriatim/protocol';
import type { PartitionView } from '../../contracts/cluster.ts';
import type { GroupResult, PlannedGroup } from '../../contracts/repair.ts';
import type { Resolution } from '../../contracts/subscription.ts';
import { isBelowFloor } from '../../meta/levels.ts';
import { advance, isOpen, type Repair, type RepairProgress, whyOf } from '../../meta/repair.ts';
import { pauseUnless } from '../../runtime/deadline.ts';
import type { ControlContext } from '../context.ts';

/** Pause after a round that changed something, and after one that did not. */
const ROUND_MILLISECONDS = 100;
const IDLE_MILLISECONDS = 250;
const CALL_MILLISECONDS = 2_000;
/** After a delay, a repair makes up for at most this much time. */
const BURST_SECONDS = 0.5;

type Context = Pick<ControlContext, 'clock' | 'state' | 'administration' | 'submit'>;

/**
 * Drives the open repairs while this node leads meta, until `signal` aborts. A group's turn is
 * committed before its partition hears of it, and the partition may hear of it any number of times.
 * So a new leader needs nothing from the old one.
 */
export function driveRepairs(context: Context, signal: AbortSignal): void {
  const { state } = context;
  const driven = new Set<number>();
  const look = (): void => {
    if (signal.aborted || !state.leadership.confirmed || isBelowFloor(state)) return;
    for (const { id, progress } of state.repairs.values()) {
      if (!isOpen(progress) || driven.has(id)) continue;
      driven.add(id);
      void drive(context, id, signal).then(() => {
        driven.delete(id);
        look();
      });
    }
  };
  state.onChange(look);
  state.onLeadershipChange(look);
  look();
}

async function drive(context: Context, id: number, signal: AbortSignal): Promise<void> {
  const { clock, state, submit } = context;
  let [allowance, lastRound] = [1, clock.now()];
  for (;;) {
    const repair = state.repairs.get(id);
    if (signal.aborted || !state.leadership.confirmed || repair === undefined || !isOpen(repair.progress))
      return;
    const { groupsPerSecond, version } = repair;
    const earned = (groupsPerSecond * (clock.now() - lastRound)) / 1_000;
    allowance = Math.min(allowance + earned, 1 + groupsPerSecond * BURST_SECONDS);
    lastRound = clock.now();
    const progress = await round(context, repair, Math.floor(allowance));
    allowance -= turnsOf(progress) - turnsOf(repair.progress);
    const hasChanged = !isDeepStrictEqual(progress, repair.progress);
    try {
      if (hasChanged)
        await submit({ type: 'advanceRepair', id, version, progress }, clock.now() + CALL_MILLISECONDS);
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
    }
    await pauseUnless(clock, hasChanged ? ROUND_MILLISECONDS : IDLE_MILLISECONDS, signal);
  }
}

const turnsOf = ({ succeeded, failed, pending }: RepairProgress): number =>
  succeeded + failed + pending.length;

/** Asks all partitions about their pending groups. */
async function round(
  { administration, clock, state }: Context,
  repair: Repair,
  allowance: number,
): Promise<RepairProgress> {
  const { plan, progress, subscriptionId } = repair;
  const subscription = state.subscriptionById(subscriptionId);
  if (subscription?.generation !== repair.generation) {
    return { ...progress, state: 'cancelled', note: 'The subscription was reset or deleted.' };
  }
  const resolution = progress.state === 'running' ? orderedAction(repair) : null;
  const results = new Map<number, GroupResult>();
  const ask = async ({ partition, shard }: PartitionView): Promise<void> => {
    const places = progress.pending.filter((place) => plan[place]?.partition === partition);
    if (places.length === 0) return;
    const groups = places.map((place) => plan[place] as PlannedGroup);
    const answers = await administration
      .at(shard)
      .repair(subscriptionId, groups, resolution, clock.now() + CALL_MILLISECONDS)
      .catch((error: Error) => groups.map((): GroupResult => ({ type: 'pending', reason: error.message })));
    for (const [at, answer] of answers.entries()) results.set(places[at] as number, answer);
  };
  await Promise.all((state.topicById(subscription.topic)?.partitions ?? []).map(ask));
  return advance(repair, results, allowance);
}

function orderedAction({ id, resolution, replacement, who, why }: Repair): Resolution {
  const actor = { who, why: whyOf(id, why) };
  switch (resolution) {
    case GROUP_RESOLUTION_REPLACE:
      return { ...actor, type: 'replace', replacement: Buffer.from(replacement, 'base64') };
    case GROUP_RESOLUTION_SKIP:
      return { ...actor, type: 'skip' };
    case GROUP_RESOLUTION_DISCARD:
      return { ...actor, type: 'discard' };
    default:
      return { ...actor, type: 'retry' };
  }
}
