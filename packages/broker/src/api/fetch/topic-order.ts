/** Says where the reader of a whole topic must wait for another partition. See decision 020. */
import { type FetchResponse, RefusalError } from '@seriatim/protocol';
import { type ArrivedGroup, type EarlierStay, newSearch } from '../../contracts/partition.ts';
import type { ReadAnswer } from '../../partition-calls/range-codec.ts';
import { asking, type FetchStream, partitionOf, readLed } from './fetch-stream.ts';
import { findSequence } from './find-sequence.ts';
import { PARTITION_READS_MAX } from './read-lines.ts';

/** A stream remembers so many moved groups. Then it forgets them, and asks about them again. */
const KNOWN_GROUPS_MAX = 16_384;
/** No stay has this sequence, so the leader answers from the stay's record alone. */
const SEARCH_FOR_END = newSearch(Number.MAX_SAFE_INTEGER);

/** What the reader must hand out before a response. */
export type Hold = Required<Pick<FetchResponse, 'afterPartitions' | 'afterOffsets'>>;

interface StayEnd {
  readonly partition: number;
  readonly offset: number;
}

/**
 * The holds of one stream. Each names only messages that were stored before the run at which it
 * stands. So the streams of a topic can't wait for each other in a circle.
 */
export class TopicOrder {
  readonly #stream: FetchStream;
  /** For each other partition, the highest offset that a hold has named. */
  readonly #named = new Map<number, number>();
  /** The route epochs of the stays that the holds cover, by the numbers of their groups. */
  readonly #known = new Map<number, number>();

  constructor(stream: FetchStream) {
    this.#stream = stream;
  }

  /**
   * The holds of an answer's runs below `end`, by their offsets. The result is incomplete if the
   * stream's signal has aborted. Throws UNSUPPORTED, and like {@link readLed}.
   */
  async holdsOf({ arrivals }: ReadAnswer, end: number): Promise<ReadonlyMap<number, Hold>> {
    if (arrivals === undefined) {
      const message = `partition ${this.#stream.request.partition} is led by a node of an earlier release`;
      throw new RefusalError('UNSUPPORTED', `${message}; upgrade all nodes to read a whole topic`);
    }
    const holds = new Map<number, Hold>();
    const left = arrivals.filter((one) => one.offset < end && this.#known.get(one.number) !== one.routeEpoch);
    while (left.length > 0) {
      const some = left.splice(0, PARTITION_READS_MAX);
      const ends = await Promise.all(some.map((arrival) => this.#endsBefore(arrival)));
      if (this.#known.size >= KNOWN_GROUPS_MAX) this.#known.clear();
      for (const [at, { number, offset, routeEpoch }] of some.entries()) {
        const hold = this.#holdFor(ends[at] as StayEnd[]);
        if (hold !== null) holds.set(offset, hold);
        this.#known.set(number, routeEpoch);
      }
    }
    return holds;
  }

  /** Null: the earlier holds cover these ends. */
  #holdFor(ends: readonly StayEnd[]): Hold | null {
    const higher = ends.filter(({ partition, offset }) => offset > (this.#named.get(partition) ?? 0));
    if (higher.length === 0) return null;
    for (const { partition, offset } of higher) this.#named.set(partition, offset);
    return {
      afterPartitions: higher.map(({ partition }) => partition),
      afterOffsets: higher.map(({ offset }) => offset),
    };
  }

  /** Each partition counts, because retention may have removed a stay between two others. */
  #endsBefore({ group, earlier }: ArrivedGroup): Promise<StayEnd[]> {
    const stream = asking(this.#stream, { group });
    const newest = new Map(earlier.map((stay) => [stay.partition, stay]));
    newest.delete(stream.request.partition);
    const ask = async (stay: EarlierStay): Promise<StayEnd> => ({
      partition: stay.partition,
      offset: await endOfStay(stream, stay),
    });
    return Promise.all([...newest.values()].map(ask));
  }
}

/** The offset after a stay's last message; 0: its partition has nothing of it. */
async function endOfStay(stream: FetchStream, stay: EarlierStay): Promise<number> {
  const partition = partitionOf(stream, stay.partition);
  // A recovery has given this partition up.
  if (partition.replicas.length === 0) return 0;
  const answer = await readLed(stream, partition, {
    from: 'latest',
    offset: 0,
    bytesMax: 1,
    routeEpoch: stay.routeEpoch,
    waitMilliseconds: 0,
    confirm: false,
    search: SEARCH_FOR_END,
  });
  if (answer?.search === undefined) return 0;
  if (answer.search.high < SEARCH_FOR_END.high) return answer.search.high;
  // A leader of 0.2.0 does not lower `high`, but it can search for the last message.
  const last = await findSequence(stream, stay, stay.lastSequence);
  if (last !== null) return last.isFound ? last.offset + 1 : 0;
  throw new RefusalError('NOT_READY', `partition ${stay.partition} can't say where a moved group ends there`);
}
