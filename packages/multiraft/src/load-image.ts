/** Brings the store's newest image into a state machine. */
import type { SnapshotMeta } from '@seriatim/raft';
import type { Clock, LogStore } from './ports.ts';
import type { BackgroundSlices, ShardSpec } from './types.ts';

/** Time for images in one turn of the event loop. */
const TURN_MILLISECONDS = 4;
const NO_BYTES = new Uint8Array(0);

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
  const image = await store.image(shard);
  if (image === null || image.meta.index !== meta.index || image.meta.term !== meta.term) {
    const found = image === null ? 'none' : `one at index ${image.meta.index} of term ${image.meta.term}`;
    throw new Error(
      `shard ${shard}: an image at index ${meta.index} of term ${meta.term} was expected, found ${found}`,
    );
  }
  const chunks: Uint8Array[] = [];
  for await (const chunk of image.chunks) chunks.push(chunk);
  if (!isWanted()) return;
  clock.work?.begin('images');
  const slices = stateMachine.restoreInSteps?.(handedOut(chunks)) ?? [stateMachine.restore(chunks)];
  for await (const _ of inTurns(slices, clock)) if (!isWanted()) return;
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

/** Yields the chunks and drops each one from the array: the new state needs the memory. */
function* handedOut(chunks: Uint8Array[]): Generator<Uint8Array> {
  for (const [at, chunk] of chunks.entries()) {
    chunks[at] = NO_BYTES;
    yield chunk;
  }
}
