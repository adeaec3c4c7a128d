/** Partitions whose groups sleep with states, timers and earlier stays, driven by hand. */
import { decodeStoredState, encodeStoredState, type TopicSettings } from '@seriatim/protocol';
import { commandKind, encodeRemoveBefore } from '../../../src/partition/state/command.ts';
import type { GroupNumber } from '../../../src/partition/state/group-key.ts';
import { encodeLastingSleep } from '../../../src/partition/state/sleep-command.ts';
import { tick } from '../leader/append/timing.ts';
import { produce, progress } from '../leader/dispatch/subscribed.ts';
import { withSteps } from '../leader/steps/stepper.ts';
import type { Setup } from '../setup.ts';
import { answered, deadline, IDLE, pass, type Services, TTL, withGroups } from './sleeping.ts';

export const HOUR = 3_600_000;
/** After this time, a round of retention has run, and the groups that it woke sleep again. */
export const UPKEEP: number = 10_000 + IDLE;
const ACTOR = { who: 'operator', why: 'test' };

/** A leader without groups and subscriptions. */
export const lastingLeader = (services: Services = {}, settings: Partial<TopicSettings> = {}) =>
  withGroups('', services, settings);

export const storedOf = (text: string): Uint8Array | string =>
  text && encodeStoredState({ state: Buffer.from(text), timers: [] });

/** Each letter of `groups` is a group with one message. Its state is the capital letter. */
export async function withStates(groups: string, services: Services = {}) {
  const settings = { groupTtlMs: TTL, cleanupIntervalMs: 1_000 };
  const { setup, one, call, attach } = await withSteps({}, services, settings);
  const { partition } = setup;
  /** Sends a message whose step leaves this state. */
  const step = async (group: string, state: string): Promise<void> => {
    await answered(setup, produce(setup, `${group}1`));
    one.step(storedOf(state));
    await progress(setup);
  };
  for (const group of groups) await step(group, group.toUpperCase());
  return {
    setup,
    one,
    call,
    attach,
    step,
    /** The committed state, or the code of the refusal. */
    state: (group: string, subscription = 1): Promise<string> =>
      answered(setup, partition.administration.storedState(subscription, group, deadline(setup))).then(
        ({ stored }) => (stored.length === 0 ? '' : Buffer.from(decodeStoredState(stored).state).toString()),
        ({ code }) => code,
      ),
    /** Changes the state of a group with one settled message. It appends no message. */
    correct: (group: string, state: string): Promise<unknown> => {
      const action = { ...ACTOR, type: 'correct-state', stored: Buffer.from(state), headSequence: 2 };
      return answered(setup, partition.administration.act(1, group, action, deadline(setup)));
    },
    /** Proposes a reset to the end with `clear`, or the deletion of the subscription. */
    clear: (type: 'pin' | 'drop' = 'pin'): Promise<unknown> => {
      const start = { kind: 1, offset: 0, time: 0, clearsState: type === 'pin' };
      const change = { type, operation: 2, subscription: 1, generation: type === 'pin' ? 2 : 1, start };
      return partition.administration.changePosition(change, setup.clock.time + HOUR);
    },
  };
}

export const numberOf = ({ partition }: Setup, group: string): GroupNumber =>
  partition.state.names.find(Buffer.from(group), 0, group.length);

/** The command that would put these groups to sleep as they are now. */
export function lastingSleepOf(setup: Setup, groups: readonly string[]): Uint8Array {
  const { state } = setup.partition;
  const numbers = groups.map((group) => numberOf(setup, group));
  const times = { timestamp: setup.clock.wall, reviewedBefore: 0 };
  return encodeLastingSleep(state, state.sleep.lastIndex, times, numbers);
}

/** Commits a command that the leader has not checked. */
export function apply({ shard }: Setup, command: Uint8Array): void {
  shard.push('command', command);
  shard.commit();
}

/** Removes all messages, and keeps all entries. */
export function removeMessages(setup: Setup): void {
  const { firstIndex, nextOffset } = setup.partition.state;
  apply(setup, encodeRemoveBefore({ timestamp: setup.clock.wall, lowWatermark: nextOffset, firstIndex }));
}

/** Closes segments of `bytes` after these indexes, and lets retention want all of them. */
export function expireSegments(setup: Setup, lastIndexes: readonly number[], bytes: number): void {
  const { nextOffset } = setup.partition.state;
  const segment = { nextOffset, lastTimestamp: 0, bytes, endOfOlder: () => -1 };
  setup.source.list = [
    ...lastIndexes.map((lastIndex) => ({ ...segment, lastIndex, closed: true })),
    { ...segment, lastIndex: 1e9, closed: false },
  ];
  setup.settings = { ...setup.settings, retentionMs: HOUR };
}

/** The commands of one kind in the log. */
export const commandsOf = ({ shard }: Setup, kind: number): Uint8Array[] =>
  shard.log.flatMap(({ data, type }) => (type === 'command' && commandKind(data) === kind ? [data] : []));

/** Jumps to a time of the wall clock, with small steps only in the last `slowMilliseconds`. */
export async function passUntil(setup: Setup, time: number, slowMilliseconds = 100): Promise<void> {
  await tick(setup, time - slowMilliseconds - setup.clock.wall);
  await pass(setup, slowMilliseconds);
}
