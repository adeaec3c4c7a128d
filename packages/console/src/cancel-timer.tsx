import type { PendingTimer } from '@seriatim/protocol';
import { CallError, call } from './api.ts';
import { visibleName } from './bytes.ts';
import { question } from './dialog.tsx';
import { may, NOW_LAG_MILLISECONDS, now } from './live.ts';
import { clockTime, Time } from './parts.tsx';
import { readTimer, TimerContent } from './timer-content.tsx';
import { changes } from './use-answer.ts';

/**
 * Cancels the timer that the dialog shows. Only its message reveals a replacement with the same due
 * time. So that replacement is cancelled if the token lacks the right `read`, or if it arrives
 * between the comparison and the cancel.
 */
export function askToCancel(topic: string, timer: PendingTimer): void {
  const { group, name, subscription, dueMs } = timer;
  const shown = may('read', topic) ? readTimer(topic, timer) : null;
  question.value = {
    title: `Cancel timer ${visibleName(name)}`,
    button: 'Cancel the timer',
    isDangerous: true,
    body: (
      <>
        <p>
          It is due at <Time at={dueMs} />. If you cancel it, group{' '}
          <bdi dir="ltr">"{visibleName(group)}"</bdi> never gets its message. This can't be undone.
        </p>
        {shown && <TimerContent read={() => shown} />}
        {subscription !== '' && (
          <p class="notice warning">
            A step of the subscription {subscription} has set this timer. The group keeps its state, and the
            handler is not told. If the handler waits for this timer, send the group another message.
          </p>
        )}
      </>
    ),
    act: async () => {
      // The node compares only the due time and the owner, and a replacement can keep both.
      const before = await shown?.catch(() => null);
      const present = before && (await readTimer(topic, timer));
      if (present && JSON.stringify(present) !== JSON.stringify(before))
        throw notCancelled('a timer with another message has replaced this one');
      const { cancelled } = await call('CancelTimer', { topic, group, name, subscription, dueMs });
      if (!cancelled) throw notCancelled(await fateOf(topic, timer));
      return `Timer ${visibleName(name)} of group ${visibleName(group)} is cancelled.`;
    },
  };
}

/** The dialog stays open with the reason, and the list behind it is loaded again. */
function notCancelled(message: string): CallError {
  changes.value++;
  return new CallError({ code: 'HEAD_CHANGED', message, outcome: 'not-applied' });
}

/** Why a timer is gone. A node keeps no record of that, so this says only what is certain. */
async function fateOf(topic: string, { group, name, subscription, dueMs }: PendingTimer): Promise<string> {
  const found = await call('ListTimers', { topic, group }).catch(() => null);
  const next = found?.timers.find((one) => one.name === name && one.subscription === subscription);
  const mayHaveFired = !found?.held && dueMs <= now() + NOW_LAG_MILLISECONDS;
  if (!mayHaveFired)
    return next
      ? `this timer was replaced by one that is due at ${clockTime(next.dueMs)}`
      : 'this timer was already cancelled or replaced';
  const fired = 'it is too late: this timer has already fired, unless somebody else cancelled it first';
  return next ? `${fired}. A new timer with its name is due at ${clockTime(next.dueMs)}` : fired;
}
