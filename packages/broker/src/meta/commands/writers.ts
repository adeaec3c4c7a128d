/** Named producers: a name gives the same producer id for ever, and each opening the next epoch. */

import type { OpenedWriter, WriterRequest } from '../../contracts/cluster.ts';
import { fencesNamedAlways } from '../earlier/replay.ts';
import type { MetaTables } from '../meta-tables.ts';
import { NAMED_WRITERS_MAX, type Refused, refused } from '../model.ts';

/**
 * Opens the next instance of a named producer if `previousEpoch` is still the newest epoch. So an
 * opening that arrives late can't fence a newer instance. If the same instance asks again, it gets
 * the epoch that it already has.
 */
export function openWriter(
  tables: MetaTables,
  command: WriterRequest,
): ({ readonly type: 'writer' } & OpenedWriter) | Refused {
  const { name, instance, previousEpoch } = command;
  const known = tables.writers.get(name);
  const epoch = known?.epoch ?? 0;
  if (known?.instance === instance || epoch !== previousEpoch) {
    const opened = known?.instance === instance;
    return { type: 'writer', producerId: known?.producerId ?? 0, epoch, opened };
  }
  if (known === undefined && tables.writers.size >= NAMED_WRITERS_MAX) {
    return refused(
      'INVALID_PRODUCER_NAME',
      `${NAMED_WRITERS_MAX} producer names are known, that is the limit; use one of them again`,
    );
  }
  const producerId = known?.producerId ?? tables.take('producer');
  const writer = { producerId, epoch: epoch + 1, instance, topic: known?.topic ?? command.topic };
  const isAlwaysFenced = known === undefined ? fencesNamedAlways(tables) : known.isAlwaysFenced;
  tables.putWriter(name, isAlwaysFenced ? { ...writer, isAlwaysFenced } : writer);
  return { type: 'writer', producerId, epoch: epoch + 1, opened: true };
}
