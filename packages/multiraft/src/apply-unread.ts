import { decodeConfiguration, initialRestored } from '@seriatim/raft';
import { ApplyBacklog } from './apply-backlog.ts';
import type { Clock, LogStore } from './ports.ts';
import type { ShardSpec } from './types.ts';

/**
 * Applies the committed entries that the start has left on disk. With the returned spec, the core
 * starts as if an image had held them. Throws when `isWanted` returns false.
 */
export async function applyUnread(
  { store, clock }: { readonly store: Pick<LogStore, 'committed'>; readonly clock: Clock },
  spec: ShardSpec,
  isWanted: () => boolean,
): Promise<ShardSpec> {
  const { shard, stateMachine, recovered } = spec;
  if (recovered?.unread === undefined) return spec;
  const { unread, ...found } = recovered;
  let { index, term, configuration } = found.image ?? initialRestored(spec.initial).snapshot;
  const backlog = new ApplyBacklog((entry) => stateMachine.costOf?.(entry));
  for await (const piece of unread) {
    backlog.add(piece);
    while (!backlog.empty) {
      await new Promise<void>((resolve) => clock.soon(resolve));
      if (!isWanted()) throw new Error(`shard ${shard} was stopped while it applied its log`);
      clock.work?.begin('applying');
      const entries = backlog.takeSlice();
      stateMachine.apply(entries);
      store.committed(shard, entries, (entry) => stateMachine.describe(entry));
      for (const entry of entries) {
        if (entry.type === 'configuration') configuration = decodeConfiguration(entry.data);
        ({ index, term } = entry);
      }
      stateMachine.release?.(index);
    }
  }
  if (index !== found.commit)
    throw new Error(`shard ${shard}: its log ends at ${index}, not ${found.commit}`);
  return { ...spec, recovered: { ...found, image: { index, term, configuration } } };
}
