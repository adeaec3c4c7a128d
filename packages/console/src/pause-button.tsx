import type { SubscriptionSummary } from '@seriatim/protocol';
import { call } from './api.ts';
import { visible } from './bytes.ts';
import { ActorFields, question, who } from './dialog.tsx';
import { may } from './live.ts';
import { sentence } from './parts.tsx';

/** Pauses or resumes a whole subscription. */
export function PauseButton({ of }: { of: SubscriptionSummary }) {
  const verb = of.paused ? 'resume' : 'pause';
  return may('admin', of.topic) ? (
    <button type="button" class={of.paused ? 'primary' : ''} onClick={() => ask(of, sentence(verb))}>
      {sentence(verb)} delivery …
    </button>
  ) : (
    <span class="muted">
      To {verb} it, you need the grant admin:{of.topic}.
    </span>
  );
}

function ask({ topic, name, paused }: SubscriptionSummary, verb: string): void {
  question.value = {
    title: `${verb} ${topic} / ${name}`,
    button: `${verb} the subscription`,
    body: (
      <>
        <p>
          {paused
            ? 'Consumers get its messages again, in order. Groups that were paused by name stay paused.'
            : 'Consumers finish the messages that they have begun, and get no more. Producers and other subscriptions go on.'}
        </p>
        <ActorFields />
      </>
    ),
    act: async (field) => {
      const request = { topic, name, who: who(), why: field('why') };
      if (paused) {
        await call('ResumeSubscription', request);
        return 'The subscription continues.';
      }
      const { hint } = await call('PauseSubscription', request);
      return `The subscription is paused. ${sentence(visible(hint))}`;
    },
  };
}
