import type { ShardId } from '@seriatim/multiraft';
import { replicaInfos } from '../api/admin/describe.ts';
import type { ApiContext } from '../api/context.ts';
import { partitionStatuses } from '../partition-calls/status.ts';
import type { Logger } from '../runtime/log.ts';
import type { Page } from './metrics/node-page.ts';

/** The pause between two looks doubles, because a node without data is ready almost at once. */
const LOOK_MILLISECONDS = { min: 4, max: 250 };
/** Time between two log lines about what the node waits for. */
const LOG_MILLISECONDS = 10_000;
const NOT_WHOLE = 'new replicas of this node are being filled';
const REPLAYING = 'replicas of this node replay their logs';

/**
 * The index that each replica must reach: the leader's last one at the first look. "In sync" alone
 * allows some missing entries, and those may be large.
 */
type Goals = Map<ShardId, number | 'reached'>;

/**
 * Keeps a started node not ready until each of its replicas has replayed its log, and has been in
 * sync with its leader once. An orchestrator stops the next node when this one is ready. The node
 * then stays ready, so a burst of load or a lost quorum can't take all nodes out of service.
 * Returns a function that ends the watch.
 */
export function watchReadiness(
  ports: ApiContext,
  meta: { readonly isWhole: boolean },
  isReplaying: () => boolean,
  page: Pick<Page, 'notReady'>,
  log: Pick<Logger, 'info'>,
): () => void {
  const { clock } = ports;
  const goals: Goals = new Map();
  let loggedAt = clock.now();
  let pauseMilliseconds = LOOK_MILLISECONDS.min;
  let stopped = false;
  let cancel = (): void => {};
  const look = async (): Promise<void> => {
    const behind = meta.isWhole ? await whyBehind(ports, goals) : NOT_WHOLE;
    const reason = behind ?? (isReplaying() ? REPLAYING : null);
    if (stopped) return;
    page.notReady = reason;
    if (reason === null) return log.info('all replicas are in sync');
    if (clock.now() - loggedAt >= LOG_MILLISECONDS) {
      loggedAt = clock.now();
      log.info({ reason }, 'the node serves, but /readyz waits for its replicas');
    }
    cancel = clock.after(pauseMilliseconds, look);
    pauseMilliseconds = Math.min(2 * pauseMilliseconds, LOOK_MILLISECONDS.max);
  };
  void look();
  return () => {
    stopped = true;
    cancel();
  };
}

/** Asks the leaders about this node's replicas, and updates `goals`. */
async function whyBehind(ports: ApiContext, goals: Goals): Promise<string | null> {
  const isOwn = ({ node }: { readonly node: number }): boolean => node === ports.node;
  const pending = ports.state
    .placedTopics()
    .flatMap(({ name, partitions }) => partitions.map((partition) => ({ ...partition, name })))
    .filter(({ shard, replicas }) => goals.get(shard) !== 'reached' && replicas.some(isOwn));
  const shards = pending.map(({ shard }) => shard);
  const statuses = await partitionStatuses(ports, shards);
  const behind: string[] = [];
  for (const one of pending) {
    const leader = ports.leaders.leader(one.shard)?.node ?? 0;
    const status = statuses.get(one.shard);
    const own = replicaInfos(one, status, leader).find(isOwn);
    if (status?.leads === true) {
      // A new leader may have a shorter log.
      const goal = Math.min(Number(goals.get(one.shard) ?? status.lastIndex), status.lastIndex);
      const isReached = own?.reason === '' && status.lastIndex - own.behind >= goal;
      goals.set(one.shard, isReached ? 'reached' : goal);
      if (isReached) continue;
    }
    behind.push(`${one.name}/${one.partition}${leader === 0 ? ', which has no leader' : ''}`);
  }
  return behind.length === 0 ? null : `replicas not in sync: ${behind.length}, such as ${behind[0]}`;
}
