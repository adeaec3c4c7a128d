import type { OldRoute } from '../../../contracts/cluster.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { groupAt, nameKey } from '../../state/former-groups.ts';
import { encodeSeal } from '../../state/group-move.ts';
import type { Appender } from '../append/appender.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';
import type { RouteRemover } from './route-remover.ts';

/** What the search for unused routes needs of its partition. */
export interface UnusedRoutesOptions
  extends Pick<LeaderContext, 'acrossTerms' | 'clock' | 'state' | 'routes' | 'term'> {
  readonly appender: Pick<Appender, 'commitChange'>;
  readonly remover: Pick<RouteRemover, 'remove'>;
}

/**
 * Finds routes that lead to this partition although it has no record of their groups. Either the
 * group's first message was never stored, or a leader stopped between a group's end or sleep and
 * the removal of its route. The search compares two replicated tables, so a new leader needs
 * nothing from the old one.
 */
export class UnusedRoutes {
  readonly #options: UnusedRoutesOptions;

  constructor(options: UnusedRoutesOptions) {
    this.#options = options;
  }

  /** Closes the routes that ended, and those that were unused in the last search too. */
  async search(): Promise<void> {
    const { acrossTerms, routes, state, term } = this.#options;
    // A record without a route can hide a route here. Most leave memory, but not moved ones.
    const routeless = state.former.size + (state.sleep.hasBegun ? state.records.movedCount : 0);
    if (routes.count() <= Math.max(0, state.names.size - routeless)) return;
    const epochMax = Math.max(acrossTerms.unusedRouteEpoch, state.highestForgotten);
    const slices = new Walk(this.#options);
    const unused: OldRoute[] = [];
    for (const { group, partition, epoch } of routes.list()) {
      if (slices.over) await slices.next();
      if (partition !== routes.partition) continue;
      const route = { name: Buffer.from(group, 'utf8'), epoch };
      if (this.#isUnused(route)) {
        acrossTerms.unusedRouteEpoch = Math.max(acrossTerms.unusedRouteEpoch, epoch);
        if (epoch <= epochMax) unused.push(route);
      }
      if (unused.length === SIZES.closedRoutes && !(await term.wait(this.close(unused.splice(0))))) return;
    }
    if (unused.length > 0) await term.wait(this.close(unused));
  }

  /**
   * Refuses these routes for ever, and has them removed. A route stays if its first message is in
   * the log before that. Returns false if this replica may not lead any more.
   */
  async close(routes: readonly OldRoute[]): Promise<boolean> {
    const { appender, remover } = this.#options;
    const routeEpoch = routes.reduce((highest, { epoch }) => Math.max(highest, epoch), 0);
    // No group has the empty name. So this seal only refuses unknown groups up to its epoch.
    const data = encodeSeal([{ group: '', routeEpoch }]);
    const change = { closing: [], closingNames: routes.map(({ name }) => nameKey(name)), arriving: [] };
    if (!(await succeeds(appender.commitChange(data, change)))) return false;
    void remover.remove(routes.filter((route) => this.#isUnused(route)));
    return true;
  }

  /** The route of a group that moves is still needed. */
  #isUnused({ name, epoch }: OldRoute): boolean {
    const { state } = this.#options;
    return state.names.find(name, 0, name.length) < 0 && groupAt(state, name, epoch) < 0;
  }
}
