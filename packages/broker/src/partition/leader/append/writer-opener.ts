import type { Fate } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { OldRoute, WriterOpening, WriterPosition } from '../../../contracts/cluster.ts';
import { groupAt } from '../../state/former-groups.ts';
import { WRITER_COUNT, WRITER_SEQUENCE } from '../../state/writer-rows.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { notLeading } from '../term/refusals.ts';
import type { Appender } from './appender.ts';

/** What opening a producer needs. */
export interface WriterOpenerOptions extends Pick<LeaderContext, 'acrossTerms' | 'isAlwaysFenced' | 'state'> {
  readonly appender: Pick<Appender, 'fence'>;
  /** As in AppenderOptions. */
  readonly onOldRoutes: (routes: readonly OldRoute[]) => void;
  readonly onMovedRoutes: (routes: readonly OldRoute[]) => void;
}

const NOTHING: WriterPosition = { known: true, lastProducerSequence: 0, lastGroupSequence: 0 };

/**
 * Opens instances of named producers. It fences the older instances first, and then reads the
 * producer's positions from the applied state. So the answer covers everything that older instances
 * have appended, and they can't append more.
 */
export class WriterOpener {
  readonly #options: WriterOpenerOptions;

  constructor(options: WriterOpenerOptions) {
    this.#options = options;
  }

  /** See Partition.openWriter. */
  open(opening: WriterOpening, deadline: number): Promise<readonly WriterPosition[]> {
    const { acrossTerms, appender } = this.#options;
    const { answers } = acrossTerms;
    return new Promise((resolve, reject) => {
      const giveUp = (): void => {
        answers.remove(write);
        reject(uncertain('no majority confirmed the fence in time'));
      };
      const write = { deadline, charge: 0, giveUp };
      const refusal = appender.fence(opening.producerId, opening.epoch, (fate) => {
        if (!answers.remove(write)) return;
        try {
          resolve(this.#answer(opening, fate));
        } catch (error) {
          reject(error);
        }
      });
      if (refusal === null) answers.add(write);
      else reject(refusal === 'tooMuchUncommitted' ? overloaded() : notLeading());
    });
  }

  #answer(opening: WriterOpening, fate: Fate): WriterPosition[] {
    if (fate.type === 'unknown') throw uncertain('leadership was lost before the fence was confirmed');
    if (fate.type === 'overwritten') throw notLeading();
    const { producerId, epoch, groups } = opening;
    const fence = this.#options.state.fences.epoch(producerId);
    if (fence > epoch) {
      throw new RefusalError(
        'PRODUCER_FENCED',
        `producer ${producerId} has epoch ${fence} here, the request's is ${epoch}: another instance took over`,
      );
    }
    this.#refuseOldRoutes(groups);
    return groups.map(({ name, routeEpoch }) => this.#position(producerId, name, routeEpoch));
  }

  /**
   * Throws if a route leads to a group that ended here. The group may have begun again elsewhere,
   * with messages of this producer. The route of a group that moves is still needed.
   */
  #refuseOldRoutes(groups: WriterOpening['groups']): void {
    const { state, onOldRoutes } = this.#options;
    const old = groups.filter(
      ({ name, routeEpoch }) =>
        routeEpoch <= state.highestForgotten &&
        state.names.find(name, 0, name.length) < 0 &&
        groupAt(state, name, routeEpoch) < 0,
    );
    if (old.length === 0) return;
    onOldRoutes(old.map(({ name, routeEpoch: epoch }) => ({ name, epoch })));
    const message = `${old.length} groups have ended in this partition; look their routes up again`;
    throw new RefusalError('STALE_ROUTE', message);
  }

  #position(producer: number, name: Uint8Array, routeEpoch: number): WriterPosition {
    const { names, records } = this.#options.state;
    const group = names.find(name, 0, name.length);
    if (group < 0 && groupAt(this.#options.state, name, routeEpoch) >= 0) {
      // As in RunChecker: a replica that was behind may have brought this route back.
      if (this.#options.state.sleep.hasBegun) this.#options.onMovedRoutes([{ name, epoch: routeEpoch }]);
      throw new RefusalError('STALE_ROUTE', 'the group moved to another partition; look the route up again');
    }
    // Nothing of this route epoch is stored yet, from any producer.
    if (group < 0 || records.routeEpoch(group) < routeEpoch) return NOTHING;
    if (records.routeEpoch(group) > routeEpoch) {
      const message = `the route's epoch ${routeEpoch} is older than the one here, ${records.routeEpoch(group)}; look the route up again`;
      throw new RefusalError('STALE_ROUTE', message);
    }
    const lastGroupSequence = records.lastSequence(group);
    const place = records.writer(group, producer);
    if (place === null) {
      const known = producer > records.displacedProducer(group, this.#options.isAlwaysFenced(producer));
      return { known, lastProducerSequence: 0, lastGroupSequence };
    }
    const first = place.rows[place.at + WRITER_SEQUENCE] as number;
    const count = place.rows[place.at + WRITER_COUNT] as number;
    return { known: true, lastProducerSequence: first + count - 1, lastGroupSequence };
  }
}

const uncertain = (message: string): RefusalError =>
  new RefusalError('NOT_COMMITTED', `${message}; ask again`, { outcome: 'unknown' });
const overloaded = (): RefusalError =>
  new RefusalError('OVERLOADED', 'too many producers are being opened in this partition; try again later');
