import type { Raft, ReplicaId } from '@seriatim/raft';
import type { RunnerHost } from './runner-host.ts';
import type { ShardRunner } from './shard-runner.ts';

/** A shard's members whose nodes refuse connections or are silent, as far as its core was told. */
export class RefusedMembers {
  #told = new Set<ReplicaId>();

  /** Tells the core what has changed. */
  review(host: RunnerHost, runner: ShardRunner, core: Raft): void {
    const { voters, outgoing, learners } = core.status().configuration;
    const refused = new Set<ReplicaId>();
    for (const replica of [...voters, ...outgoing, ...learners]) {
      const node = replica === runner.replica ? undefined : runner.spec.locate(replica);
      if (node !== undefined && host.isRefused(node)) refused.add(replica);
    }
    if (refused.size + this.#told.size > 0) host.touched(runner);
    for (const replica of this.#told) if (!refused.has(replica)) core.nodeRefused(replica, false);
    for (const replica of refused) if (!this.#told.has(replica)) core.nodeRefused(replica, true);
    this.#told = refused;
    if (core.hasReady()) host.wake(runner);
  }
}
