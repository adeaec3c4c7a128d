/** Returns messages to their consumer without a failure, because none of them is at fault. */
import { type Postpone, SeriatimError } from '@seriatim/client';
import { deliveredOf } from '@seriatim/client/internal';

/** Spares the consumer its search for the message that has to wait. */
export function postponeAll(messages: readonly object[], outage: Postpone): void {
  try {
    for (const message of messages) {
      const delivered = deliveredOf(message);
      if (delivered?.settled === false) delivered.postpone(outage.delayMilliseconds, outage);
    }
  } catch (error) {
    // The caller has left out an earlier message of a group. The consumer searches the rest.
    if (Object(error).code !== 'SETTLEMENT_OUT_OF_ORDER') throw error;
  }
}

/**
 * Closes the consumer of a subscription that does not own the inbox, and gives the error to throw.
 * It waits until the broker has the messages back, because a process that ends with them in hand
 * counts as crashed.
 */
export async function stopConsumer(
  messages: readonly object[],
  { topic, subscription }: { readonly topic: string; readonly subscription: string },
): Promise<SeriatimError> {
  const names = `('${topic}', '${subscription}')`;
  const error = new SeriatimError(
    'INVALID_SUBSCRIPTION',
    `subscription "${subscription}" of topic "${topic}" was created again, and the inbox remembers what the earlier one handled; ` +
      `to apply everything again, call the inbox's forget${names}; to go on skipping that, call its carryOver${names}; then start the consumer again; ` +
      'if two clusters share this inbox, give each its own option table',
    { details: { topic, subscription } },
  );
  const delivered = messages.flatMap((message) => deliveredOf(message) ?? []);
  for (const message of delivered) message.giveBack();
  await delivered[0]?.halt(error);
  return error;
}
