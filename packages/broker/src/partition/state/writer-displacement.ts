import type { WriterFences } from './writer-fences.ts';
import {
  GROUP_NAMED_WRITERS_MAX,
  GROUP_WRITERS_MAX,
  WRITER_FIRST_OFFSET,
  WRITER_INDEX,
  WRITER_PRODUCER,
} from './writer-rows.ts';

/**
 * The writer that a new producer displaces: the one of its own kind, named or not, that was idle
 * longest. Null: the group can remember one more. `column` gives a field of all writers.
 *
 * Of writers that came with a moved group, the order is not known. The offsets decide, and then the
 * slots, so that all replicas choose the same one.
 */
export function writerDisplacement(
  column: (field: number) => readonly number[],
  producer: number,
  fences: WriterFences,
): { readonly slot: number; readonly producer: number; readonly mayBeNamed: boolean } | null {
  const { keepsNamed } = fences;
  const isNamed = keepsNamed && fences.epoch(producer) > 0;
  const producers = column(WRITER_PRODUCER);
  const indexes = column(WRITER_INDEX);
  let offsets: readonly number[] | undefined;
  let count = 0;
  let found = -1;
  for (let slot = 0; slot < producers.length; slot++) {
    if (keepsNamed && fences.epoch(producers[slot] as number) > 0 !== isNamed) continue;
    let order = count++ === 0 ? -1 : (indexes[slot] as number) - (indexes[found] as number);
    if (order === 0) {
      offsets ??= column(WRITER_FIRST_OFFSET);
      order = (offsets[slot] as number) - (offsets[found] as number);
    }
    if (order < 0) found = slot;
  }
  if (count < (isNamed ? GROUP_NAMED_WRITERS_MAX : GROUP_WRITERS_MAX)) return null;
  return { slot: found, producer: producers[found] as number, mayBeNamed: isNamed || !keepsNamed };
}
