/** Counts where committed steps have met other features. Attempts without effect do not count. */
import { ORDERS, type Stored, TIMEOUT } from '../operations/ledger.ts';
import { hasValue } from '../operations/sleep-watch.ts';
import { entryOf, type Run } from './account-checker.ts';
import { type Bank, RECEIPTS } from './bank.ts';

/** The partitions that the topic has from the start. */
const FIRST_PARTITIONS = 2;

/** Call it once after the audit, and once more after the audit of a restored node. */
export function countMeetings(bank: Bank): void {
  const { scene, restoredAt = 0 } = bank;
  const { ledger } = scene;
  const count = (meetings: Readonly<Record<string, boolean>>): void => {
    for (const [name, hasMet] of Object.entries(meetings)) scene.count(name, Number(hasMet));
  };
  const followsSleep = (message: Stored): boolean => {
    const messages = ledger.of(message.group, message.topic);
    return messages[messages.indexOf(message) - 1]?.sleptAfter === true;
  };
  scene.count('statesReadAsleep', bank.reads.filter(({ state }) => state !== undefined).length);
  for (const group of ledger.groups(ORDERS)) {
    const runs = bank.committed(group);
    const sleeps = ledger.sleepers.all(ORDERS).filter((sleep) => sleep.group === group && hasValue(sleep));
    for (const [place, run] of runs.entries()) {
      const { at, message } = run;
      if (message === undefined || at < restoredAt) continue;
      const source = sourceOfState(run, runs[place - 1]);
      const isFirstTime = runs.findIndex((one) => one.message === message) === place;
      const since = sleeps.filter(
        ({ sleptAt }) => source !== undefined && source.at < sleptAt && sleptAt < at,
      );
      count({
        steps: true,
        stepsForHandlerTimer: entryOf(message).type === 'timeout',
        stepsForProducerTimer: message.value.startsWith(TIMEOUT),
        stepsAfterSleep: isFirstTime && followsSleep(message),
        stepsInAddedPartition: message.partition >= FIRST_PARTITIONS,
        statesAfterSleep: since.length > 0,
        statesRestoredAsleep: since.some(
          ({ sleptAt, wokeAt }) => sleptAt < restoredAt && restoredAt < wokeAt,
        ),
        statesAfterMove: source !== undefined && source.message.partition !== message.partition,
        statesAfterRetention: source !== undefined && source.message.removedAt < at,
        statesAfterRestore: source !== undefined && source.at < restoredAt,
      });
    }
    const credits = ledger.of(group).filter((message) => entryOf(message).type === 'credit');
    const receipts = ledger.of(group, RECEIPTS).filter(({ origin }) => origin === undefined);
    for (const emit of [...credits, ...receipts])
      count({ emitsAfterSleep: emit.storedAt >= restoredAt && followsSleep(emit) });
  }
}

/** The time and the message of the last run, if this run has continued its state. */
function sourceOfState({ before }: Run, last: Run | undefined): { at: number; message: Stored } | undefined {
  if (before === undefined || last?.message === undefined || before.hash !== last.id) return undefined;
  return { at: last.at, message: last.message };
}
