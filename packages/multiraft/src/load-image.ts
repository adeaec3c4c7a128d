/** Brings the store's newest image into a state machine. */
import type { SnapshotMeta } from '@seriatim/raft';
import { ChunkWindow } from './chunk-window.ts';
import type { Clock, LogStore, ShardId } from './ports.ts';
import type { BackgroundSlices, ShardSpec } from './types.ts';

/** Time for images in one turn of the event loop. */
const TURN_MILLISECONDS = 4;
/** Bytes of an image that are read ahead of the state machine. */
const WINDOW_BYTES = 2 * 1024 * 1024;
const WINDOW_GROWTH = 4;

/**
 * Replaces the state with the image named `meta`. This may take many turns, and the old state stays
 * until the last one. Stops when `isWanted` returns false.
 * @throws Error when the store's image is another one.
 */
export async function loadImage(
  { store, clock }: { readonly store: LogStore; readonly clock: Clock },
  { shard, stateMachine }: Pick<ShardSpec, 'shard' | 'stateMachine'>,
  meta: SnapshotMeta,
  isWanted: () => boolean,
): Promise<void> {
  const firstBytes = stateMachine.restoreInSteps === undefined ? Number.POSITIVE_INFINITY : WINDOW_BYTES;
  for (let bytes = firstBytes; ; bytes *= WINDOW_GROWTH) {
    const chunks = new ChunkWindow(await chunksOf(store, shard, meta), bytes);
    try {
      await chunks.fill();
      if (!isWanted()) return;
      clock.work?.begin('images');
      const slices = stateMachine.restoreInSteps?.(chunks) ?? [stateMachine.restore(chunks)];
      for await (const _ of inTurns(slices, clock)) {
        if (chunks.isLow) await chunks.fill();
        if (!isWanted()) return;
      }
      return;
    } catch (error) {
      // A step can't wait for the disk. So the rare one that needs more gets a larger window.
      if (!chunks.isOverrun) throw error;
    } finally {
      await chunks.close();
    }
  }
}

async function chunksOf(
  store: LogStore,
  shard: ShardId,
  meta: SnapshotMeta,
): Promise<AsyncIterable<Uint8Array>> {
  const image = await store.image(shard);
  if (image === null || image.meta.index !== meta.index || image.meta.term !== meta.term) {
    const found = image === null ? 'none' : `one at index ${image.meta.index} of term ${image.meta.term}`;
    throw new Error(
      `shard ${shard}: an image at index ${meta.index} of term ${meta.term} was expected, found ${found}`,
    );
  }
  return image.chunks;
}

/**
 * Yields all items, and lets other events run in between when they take long. While `pacedBy`
 * returns slices, these decide that.
 */
export async function* inTurns<T>(
  items: Iterable<T>,
  clock: Clock,
  pacedBy: () => BackgroundSlices | undefined = () => undefined,
): AsyncGenerator<T> {
  let begun = clock.now();
  clock.work?.begin('images');
  for (const item of items) {
    const givenAt = clock.now();
    yield item;
    clock.work?.begin('images');
    const slices = pacedBy();
    // Without this, the rests would overlap the writes, and the disk would never be free.
    slices?.charge(clock.now() - givenAt);
    const isOver = slices?.over ?? clock.now() - begun >= TURN_MILLISECONDS;
    if (!isOver) continue;
    await (slices?.next() ?? new Promise<void>((resolve) => clock.soon(resolve)));
    clock.work?.begin('images');
    begun = clock.now();
  }
}
