/** Counts what the lasting records of a run went through. */
import { ORDERS } from './ledger.ts';
import type { Scene } from './scene.ts';
import { hasValue, isLive, type Sleep } from './sleep-watch.ts';

/** Call it once, before the retention of the end of a run lets all groups end. */
export function countSleeps(scene: Scene): void {
  const { ledger } = scene;
  const sleeps = ledger.sleepers.all(ORDERS);
  for (const sleep of sleeps) {
    const { group, parts, record, sleptAt } = sleep;
    const hasMovedHere = parts.earlier.length > 0 && !parts.isFormer;
    const isCopy = ({ checksum, index }: Sleep['parts']['states'][number], earlier: Sleep): boolean =>
      earlier.group === group &&
      earlier.shard === sleep.shard &&
      earlier.record.lastOffset === record.lastOffset &&
      earlier.parts.states.some((old) => old.length > 0 && old.checksum === checksum && old.index < index);
    const hasFired = ({ message }: Sleep['parts']['timers'][number]): boolean =>
      ledger
        .of(group)
        .some(({ storedAt, value }) => storedAt > sleptAt && Buffer.from(message).includes(value));
    const happened = {
      statesAsleep: hasValue(sleep),
      timersAsleep: parts.timers.length > 0,
      timersAfterSleep: parts.timers.some(hasFired),
      presentStaysAsleep: hasMovedHere,
      presentStaysWoken: hasMovedHere && !isLive(sleep),
      formerStaysAsleep: parts.isFormer,
      formerStaysWoken: parts.isFormer && !isLive(sleep),
      sleepingStatesCopied: parts.states.some((state) => sleeps.some((earlier) => isCopy(state, earlier))),
    };
    for (const [name, has] of Object.entries(happened)) scene.count(name, Number(has));
  }
}
