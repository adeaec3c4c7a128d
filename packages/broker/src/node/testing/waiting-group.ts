/** Finds what `drain` waits for, in the test broker and in a test node. */
import {
  GROUP_STATE_DRAINED,
  GROUP_STATE_MOVING,
  GROUP_STATE_PARKED,
  GROUP_STATE_PAUSED,
} from '@seriatim/protocol';
import type { SubscriptionDispatcher } from '../../partition/leader/dispatch/subscription-dispatcher.ts';
import { explain as explainGroup } from '../../partition/leader/operator/group-explanation.ts';
import { subscriptionLag } from '../../partition/leader/operator/subscription-lag.ts';
import type { OpenPartition } from '../../partition/open-partition.ts';
import { type GroupKey, keyOfGroup, UNGROUPED_KEY } from '../../partition/state/group-key.ts';
import { FLAG_POSTPONED } from '../../partition/state/subscription-rows.ts';

/** Time alone does not change these states. */
const RESTING: readonly number[] = [GROUP_STATE_DRAINED, GROUP_STATE_PARKED, GROUP_STATE_PAUSED];

/** The keys of the groups that get no messages because of refused sends. */
export type StoppedGroups = readonly GroupKey[] | 'all';

/**
 * Names a group with messages that is not postponed and needs no operator, if there is one. It also
 * leaves out the groups in the `ignored` states, and the stopped ones.
 */
export async function waitingGroup(
  dispatchers: readonly SubscriptionDispatcher[],
  ignored: readonly number[] = [],
  stoppedIn: (dispatcher: SubscriptionDispatcher) => StoppedGroups = () => [],
): Promise<string | undefined> {
  const rests = (state: number): boolean => RESTING.includes(state) || ignored.includes(state);
  const groups: { readonly name: string; readonly state: number }[] = [];
  const addGroupsOf = async (dispatcher: SubscriptionDispatcher): Promise<void> => {
    if (dispatcher.totals.unsettled === 0) return;
    const stopped = stoppedIn(dispatcher);
    const stoppedMax = stopped === 'all' ? dispatcher.totals.unsettled : stopped.length;
    // Each parked or paused group has a row. Ask for one group more than there are rows and stopped
    // groups. Then the result includes a waiting group, if there is one.
    const { top } = await subscriptionLag(dispatcher, dispatcher.progress.rows.count + stoppedMax + 1);
    const ungrouped = { group: '', state: (await explainGroup(dispatcher, UNGROUPED_KEY)).state };
    const postponed = delaysOf(dispatcher, 'postponed').map(([key]) => key);
    const keys = stopped === 'all' ? [] : [...postponed, ...stopped];
    const leftOut = new Set(keys.map((key) => dispatcher.state.nameOf(key)));
    for (const { group, state } of [...top, ungrouped])
      groups.push({
        name: groupName(dispatcher, group),
        state: stopped === 'all' || leftOut.has(group) ? GROUP_STATE_PAUSED : state,
      });
  };
  for (const dispatcher of dispatchers) await dispatcher.term.run(() => addGroupsOf(dispatcher));
  // A group that has moved waits for its earlier partition, so that one decides.
  const resting = new Set(groups.filter(({ state }) => rests(state)).map(({ name }) => name));
  const waits = ({ name, state }: (typeof groups)[number]): boolean =>
    state === GROUP_STATE_MOVING ? !resting.has(name) : !rests(state);
  return groups.find(waits)?.name;
}

/** Names an emit or a timer change that its target has not stored, if there is one. */
export async function waitingSend(partitions: readonly OpenPartition[]): Promise<string | undefined> {
  for (const { administration, state } of partitions) {
    for (const subscription of state.steps.outboxes.keys()) {
      for (let row = 0; row < state.records.end; row++) {
        const key = keyOfGroup(state.names.groupIn(row));
        const [to] = (await administration.groupOutbox(subscription, state.nameOf(key), Infinity)).unsent;
        if (to !== undefined) return `a step's send to group "${to.group}"${to.code && ` (${to.code})`}`;
      }
    }
  }
  return undefined;
}

/** The keys of the groups that are delayed for this cause, each with the end of its delay. */
export function delaysOf(one: SubscriptionDispatcher, cause: 'failed' | 'postponed'): [GroupKey, number][] {
  const { rows } = one.progress;
  const causeOf = (key: GroupKey) => (rows.flags(rows.find(key)) & FLAG_POSTPONED ? 'postponed' : 'failed');
  return [...one.groups.delays.ends].filter(([key]) => causeOf(key) === cause);
}

/** Names a group for people. */
export function groupName({ settings }: SubscriptionDispatcher, group: string): string {
  return `group "${group}" of subscription ${settings().name}`;
}
