/** Which node leads the meta shard, as far as this node knows. */
import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import type { LeaderDirectory } from '../contracts/cluster.ts';
import type { MetaState } from '../meta/state.ts';
import { Waiters } from '../runtime/deadline.ts';

/** Combines what this node's own replica says with what the nodes tell each other. */
export class MetaLeader {
  /** Woken when another node may lead. */
  readonly changes: Waiters = new Waiters();
  readonly #state: MetaState;
  readonly #leaders: LeaderDirectory;

  constructor(state: MetaState, leaders: LeaderDirectory) {
    this.#state = state;
    this.#leaders = leaders;
    state.onLeadershipChange(() => this.changes.wake());
    leaders.onChange((shard) => {
      if (shard === META_SHARD) this.changes.wake();
    });
  }

  /** The node that leads; undefined: none is known. */
  get node(): NodeId | undefined {
    const known = this.#leaders.leader(META_SHARD);
    const own = this.#state.leadership;
    const ownLeader = own.leader === 0 ? undefined : this.#state.metaNode(own.leader);
    if (known === undefined || (ownLeader !== undefined && own.term >= known.term))
      return ownLeader ?? known?.node;
    return known.node;
  }
}
