import type { ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { pauseUnless } from '../../runtime/deadline.ts';
import type { ControlContext } from '../context.ts';

const ROUND_MILLISECONDS = 500;
const CALL_MILLISECONDS = 2_000;
/** Most deletions that one partition gets in a round. */
const ROUND_DELETIONS_MAX = 256;

type Context = Pick<ControlContext, 'clock' | 'state' | 'administration' | 'submit'>;

/** While this node leads meta, tells partitions of the deletions that they have missed. */
export function driveMissedDeletions(context: Context, signal: AbortSignal): void {
  const { clock, state } = context;
  const hasWork = (): boolean =>
    !signal.aborted && state.leadership.confirmed && state.missedDeletions.size > 0;
  let isRunning = false;
  const run = async (): Promise<void> => {
    isRunning = true;
    while (hasWork()) {
      await pauseUnless(clock, ROUND_MILLISECONDS, signal);
      if (hasWork()) await round(context);
    }
    isRunning = false;
  };
  const look = (): void => {
    if (!isRunning && hasWork()) void run();
  };
  state.onChange(look);
  state.onLeadershipChange(look);
  look();
}

async function round({ administration, clock, state, submit }: Context): Promise<void> {
  const byShard = new Map<ShardId, Map<number, string>>();
  for (const [id, { group, shards }] of state.missedDeletions) {
    for (const shard of shards) {
      const groups = byShard.get(shard) ?? new Map<number, string>();
      if (groups.size < ROUND_DELETIONS_MAX) byShard.set(shard, groups.set(id, group));
    }
  }
  // A deleted topic has no reasons, nor has a partition that a recovery has given up.
  const partitions = state.topics().flatMap((topic) => topic.partitions);
  const existing = new Set(partitions.flatMap(({ replicas, shard }) => (replicas.length === 0 ? [] : shard)));
  const deadline = (): number => clock.now() + CALL_MILLISECONDS;
  const tell = async (shard: ShardId, groups: ReadonlyMap<number, string>): Promise<void> => {
    try {
      for (const group of existing.has(shard) ? groups.values() : []) {
        if (await administration.at(shard).hasReasons(group, deadline()))
          await administration.at(shard).forgetReasons(group, deadline());
      }
      await submit({ type: 'settleMissedDeletions', ids: [...groups.keys()], shard }, deadline());
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
    }
  };
  await Promise.all([...byShard].map(([shard, groups]) => tell(shard, groups)));
}
