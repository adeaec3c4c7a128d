import { type Clock, type Intake, META_SHARD, type Shard, type ShardId } from '@seriatim/multiraft';
import type { AppendRequest } from '@seriatim/raft';
import { hasRecords } from '../../partition/state/command-table.ts';

/** After it has dropped records, a replica ignores all appends for this long. */
const PAUSE_MILLISECONDS = 500;
/** The few entries that come with the image of an emptied partition fit into such a piece. */
const SMALL_PIECE_BYTES = 16 * 1024;

/**
 * Keeps other nodes' records off a disk that is below its lower limit. The node uses the rest of
 * its space for the meta shard and for small commands, such as those of retention. To a leader, a
 * dropped append looks like a lost one.
 */
export class RecordGate implements Intake {
  readonly #clock: Clock;
  readonly #isFull: () => boolean;
  /** The entry that each replica has dropped last. */
  readonly #dropped = new Map<ShardId, { readonly index: number; readonly at: number }>();

  constructor(clock: Clock, isFull: () => boolean) {
    this.#clock = clock;
    this.#isFull = isFull;
  }

  takesAppend(shard: Shard, { commit, entries, previousIndex }: AppendRequest): boolean {
    if (shard.id === META_SHARD || !this.#isFull()) return true;
    const now = this.#clock.now();
    const dropped = this.#dropped.get(shard.id);
    // The pause also keeps the leader from sending the same megabytes with each heartbeat.
    if (dropped !== undefined && now < dropped.at + PAUSE_MILLISECONDS) return false;
    const { last } = shard.status();
    const index = entries.find((entry) => entry.index > last && hasRecords(entry))?.index;
    if (index === undefined || previousIndex > last) return true;
    // The others could not commit it meanwhile, so it would block every later command. The leader
    // takes no new messages in that state.
    if (index === dropped?.index && commit < index) return true;
    this.#dropped.set(shard.id, { index, at: now });
    return false;
  }

  takesRecords(shard: ShardId, bytes: number): boolean {
    return shard === META_SHARD || bytes <= SMALL_PIECE_BYTES || !this.#isFull();
  }
}
