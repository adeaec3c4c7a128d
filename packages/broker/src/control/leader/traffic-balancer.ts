import { RefusalError } from '@seriatim/protocol';
import { pinOf } from '../../contracts/cluster.ts';
import { isFuture } from '../../contracts/node-time.ts';
import { compareLoads, groupsToAsk, planMoves, SETTLED_MILLISECONDS } from '../../contracts/traffic.ts';
import type { TopicRecord } from '../../meta/model.ts';
import type { ControlContext } from '../context.ts';

/** Pause between two looks at the traffic. */
const PAUSE_MILLISECONDS = 10_000;
/** Time that one question or command may take. */
const CALL_MILLISECONDS = 1_000;
/** Most groups that move between two looks. */
const MOVES_MAX = 100;
/** Below this mean load of a partition, chance decides which one has more. */
const LOAD_MIN = 25_000;
/** Most groups that one partition gets before another one, because it has less traffic. */
const GROUPS_AHEAD_MAX = 100;
/** The loads for the choice of new groups' places are corrected when they are off by this much. */
const CORRECTION_MIN = 10;

type Context = Pick<ControlContext, 'clock' | 'state' | 'administration' | 'submit' | 'token' | 'onEvent'>;

/**
 * Balances the traffic of topics with the setting `autoBalance`: moves hot groups, and says where
 * new groups shall go. After each move it waits until the measured traffic shows the effect, so
 * that groups don't go back and forth. A new leader needs nothing from the old one.
 */
export class TrafficBalancer {
  readonly #context: Context;
  #nextLook = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Looks at the traffic, unless it did so lately. Call it while this node leads meta. */
  async round(): Promise<void> {
    const { clock, onEvent, state } = this.#context;
    if (clock.now() < this.#nextLook) return;
    this.#nextLook = clock.now() + PAUSE_MILLISECONDS;
    for (const topic of state.topics()) {
      if (topic.autoBalance === 0 || !topic.ready) continue;
      await this.#balance(topic).catch((error: unknown) => {
        if (!(error instanceof RefusalError)) throw error;
        // A partition that was just opened can't say its traffic yet.
        if (error.code !== 'NOT_READY') onEvent(`balance of ${topic.name}: ${error.code} ${error.message}`);
      });
    }
  }

  async #balance(topic: TopicRecord): Promise<void> {
    const { administration, clock, onEvent, state, submit, token } = this.#context;
    const settledSince = clock.wallTime() - SETTLED_MILLISECONDS;
    const isMoving = state.operations().some((one) => {
      if (one.kind !== 'moveGroups' || one.topic !== topic.id) return false;
      return one.state === 'running' || (one.endedAt > settledSince && !isFuture(clock, one.endedAt));
    });
    if (isMoving) return;
    const deadline = (): number => clock.now() + CALL_MILLISECONDS;
    const groupsMax = groupsToAsk(topic.partitions.length);
    const traffic = await Promise.all(
      topic.partitions.map(({ shard }) => administration.at(shard).traffic(groupsMax, deadline())),
    );
    const compared = compareLoads(traffic);
    if (compared.mean < LOAD_MIN) return;
    const loads = aboveLowest(compared.loads).map((load) =>
      Math.min(GROUPS_AHEAD_MAX, Math.round((100 * load) / compared.mean)),
    );
    const counted = aboveLowest(state.loadsForChoice(topic.id));
    if (loads.some((load, partition) => Math.abs(load - (counted[partition] ?? 0)) >= CORRECTION_MIN)) {
      await submit({ type: 'weighPartitions', topic: topic.id, loads }, deadline());
    }
    const groupsTo = new Map<number, string[]>();
    const moves = planMoves(compared, MOVES_MAX, (group) => pinOf(topic, group) === undefined);
    for (const { group, to } of moves) {
      groupsTo.set(to, [...(groupsTo.get(to) ?? []), group]);
    }
    // A move may be refused, because too many run. The next look plans it again.
    for (const [to, groups] of groupsTo) {
      const stamp = { token: token(), time: clock.wallTime() };
      await submit({ type: 'moveGroups', topic: topic.id, groups, to, ...stamp }, deadline());
    }
    if (moves.length > 0) onEvent(`balance of ${topic.name}: ${moves.length} groups shall move`);
  }
}

const aboveLowest = (loads: readonly number[]): readonly number[] => {
  const lowest = Math.min(...loads);
  return loads.map((load) => load - lowest);
};
