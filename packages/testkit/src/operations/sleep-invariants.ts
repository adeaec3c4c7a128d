/** What must hold for the lasting records of a replica, after each command. */
import { isPending, nameIn, type OpenPartition } from '@seriatim/broker/internal';

type State = OpenPartition['state'];
export type LastingRecord = Parameters<State['sleep']['lasting']['remove']>[0];

/** `live` has the live records that the caller knows. It may lack some. */
export function brokenInvariant(state: State, live: readonly LastingRecord[]): string | undefined {
  const { commands, sums } = state.sleep.lasting;
  for (const name of ['records', 'former', 'timers', 'copyBytes'] as const) {
    const sum = [...commands.values()].reduce((total, command) => total + command[name], 0);
    if (sum !== sums[name]) return `the sum "${name}" is ${sums[name]}, but the commands have ${sum}`;
  }
  for (const { index, firstIndex, live: bits, records } of commands.values()) {
    if (bits.toString(2).replaceAll('0', '').length !== records)
      return `the bits of entry ${index} do not fit its ${records} records`;
    if (firstIndex < state.firstIndex)
      return `the records of entry ${index} need entry ${firstIndex}, which retention has removed`;
  }
  for (const lasting of live) {
    const broken = brokenBy(state, lasting);
    if (broken !== undefined) return `${nameIn(lasting.record)} sleeps, but ${broken}`;
  }
  return live.length === sums.records ? wrongStateCount(state, live) : undefined;
}

function brokenBy({ names, sleep }: State, lasting: LastingRecord): string | undefined {
  const { record, parts } = lasting;
  const { firstIndex = 0, firstDue = 0 } = sleep.lasting.commands.get(record.index) ?? {};
  const needed = [record, ...sleep.lasting.validStates(lasting)].map(({ index }) => index);
  if (names.has(record.group)) return 'a group in memory has its number';
  if (!sleep.reserves(record.group)) return 'its number is free';
  if (Math.min(...needed) < firstIndex) return `retention does not keep entry ${Math.min(...needed)}`;
  const isMissed = parts.timers.some((timer) => isPending(timer) && timer.due < firstDue);
  return isMissed ? 'it will not wake for its timer' : undefined;
}

function wrongStateCount(
  { sleep, subscriptions }: State,
  live: readonly LastingRecord[],
): string | undefined {
  const states = live.flatMap((lasting) => sleep.lasting.validStates(lasting));
  for (const { id } of subscriptions.all()) {
    const { count } = sleep.lasting.statesOf(id);
    const { length } = states.filter(({ subscription }) => subscription === id);
    if (count !== length) return `subscription ${id} counts ${count} sleeping states, but has ${length}`;
  }
  return undefined;
}
