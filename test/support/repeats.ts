import type { ConsumedMessage, Consumer } from '@seriatim/client';

/**
 * Recognises the deliveries that a change of leader explains. Such a change detaches partitions
 * from the consumer's streams, and can lose a settlement that is on its way.
 *
 * Call the result with each delivery. It returns true if the same attempt came before, and its
 * partition was detached since. For any other repeat it returns false, so the test still sees it.
 */
export function watchRepeats(consumer: Consumer): (message: ConsumedMessage) => boolean {
  const detachments = new Map<number, number>();
  consumer.events.on('detached', ({ partition }) => {
    detachments.set(partition, (detachments.get(partition) ?? 0) + 1);
  });
  /** For each attempt: the detachments of its partition before its last delivery. */
  const delivered = new Map<string, number>();
  return ({ partition, offset, attempt }) => {
    const key = `${partition} ${offset} ${attempt}`;
    const [before, now] = [delivered.get(key), detachments.get(partition) ?? 0];
    delivered.set(key, now);
    return before !== undefined && before < now;
  };
}
