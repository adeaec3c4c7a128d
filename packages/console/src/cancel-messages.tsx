import type { ExplainGroupResponse } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { call, type Json } from './api.ts';
import { visibleName } from './bytes.ts';
import { ActorFields, question, who } from './dialog.tsx';
import { number } from './parts.tsx';
import type { Place } from './timeline-page.ts';

/** The dialog names a sequence, so it cancels no message that comes while it is open. */
export function askToCancelMessages(
  place: Place,
  { lastSequence, settledSequence }: Json<ExplainGroupResponse>,
): void {
  const first = settledSequence + 1;
  question.value = {
    title: `Cancel messages of group ${visibleName(place.group)}`,
    button: 'Cancel the messages',
    isDangerous: true,
    body: (
      <>
        <p>
          A running handler is told to stop, and subscription {place.name} never handles the cancelled
          messages. Later messages follow in order. Other subscriptions go on.
        </p>
        <label>
          From #{number(first)} up to message number
          <input
            name="upTo"
            type="number"
            required
            min={first}
            max={lastSequence}
            defaultValue={String(first)}
          />
        </label>
        <ActorFields />
      </>
    ),
    act: async (field) => {
      const request = { ...place, upTo: Number(field('upTo')), who: who(), why: field('why') };
      const { cancelled } = await call('CancelMessages', request);
      return cancelled === 0
        ? 'Nothing was cancelled: these messages are settled already.'
        : `${count(cancelled, 'message')} cancelled.`;
    },
  };
}
