/** The message of one pending timer. */
import type { PendingTimer, TimerMessage } from '@seriatim/protocol';
import { call, type Json } from './api.ts';
import { MessageContent } from './message-content.tsx';
import { Loaded } from './parts.tsx';
import { useAnswer } from './use-answer.ts';

/** Null: the timer is not pending any more. */
type Found = Json<TimerMessage> | null;

export async function readTimer(topic: string, timer: PendingTimer, signal?: AbortSignal): Promise<Found> {
  const { group, name, subscription, dueMs } = timer;
  const { timers } = await call('GetTimerMessages', { topic, group }, signal);
  return (
    timers.find((one) => one.name === name && one.subscription === subscription && one.dueMs === dueMs) ??
    null
  );
}

export function TimerContent({ read }: { read: (signal: AbortSignal) => Promise<Found> }) {
  return (
    <Loaded answer={useAnswer(read, [])}>
      {(found) =>
        found === null ? (
          <p class="unknown">This timer is not pending any more.</p>
        ) : (
          <MessageContent message={found} />
        )
      }
    </Loaded>
  );
}
