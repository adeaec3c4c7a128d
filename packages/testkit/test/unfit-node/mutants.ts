/** Each takes out one of the things that keep a cluster serving while a node is unfit. */
import { edit, type OperationMutant } from '../operations/mutants.ts';

export const mutants: readonly OperationMutant[] = [
  {
    name: 'a leader without a quorum keeps its proposals open',
    rule: 'in time',
    actions: 'isolated,other,3',
    seed: 1,
    edits: edit('multiraft/src/shard-runner.ts', 'this.#abandonIfDue(count);', ''),
  },
  {
    name: 'the followers of a deaf leader wait for a second timeout',
    rule: 'in time',
    actions: 'deaf,meta,3',
    seed: 1,
    edits: edit('multiraft/src/multi-raft.ts', 'this.#silent.areAll ? [] : this.#silent.nodes', '[]'),
  },
  {
    name: 'a leader with a stalled disk does not hand over',
    rule: 'in time',
    actions: 'stalled,other,3',
    seed: 1,
    edits: edit(
      'multiraft/src/multi-raft.ts',
      "if (runner.soft.role === 'leader') this.#handOver(runner);",
      '',
    ),
  },
  {
    name: 'calls to a silent node stay open',
    rule: 'in time',
    actions: 'mute,other,3',
    seed: 1,
    edits: edit('broker/src/node/wiring.ts', 'watchedCalls(framed, fitness)', 'framed'),
  },
  {
    name: 'an unfit node keeps commands for meta',
    rule: 'refuses',
    actions: 'mute,meta,3',
    seed: 1,
    edits: edit('broker/src/control/client.ts', ' && this.#options.fitness.trouble === null', ''),
  },
  {
    name: 'an unfit node waits until it has applied a command',
    rule: 'in time',
    actions: 'stalled,other,3',
    seed: 1,
    edits: edit('broker/src/control/client.ts', 'if (fitness.trouble !== null) throw late();', ''),
  },
  {
    name: 'an unfit node keeps trying to catch up',
    rule: 'in time',
    actions: 'isolated,other,3',
    seed: 1,
    edits: edit('broker/src/control/catch-up.ts', " && fitness.trouble !== 'no-quorum'", ''),
  },
  {
    name: 'a node without a quorum keeps its workers',
    rule: 'in time',
    actions: 'isolated,other,3',
    seed: 1,
    edits: edit('work/src/leader-watch.ts', 'isCutOffFrom(at) || ', ''),
  },
  {
    name: 'leaders wait the full time for the workers of a silent node',
    rule: 'in time',
    actions: 'isolated,other,3',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/dispatch/lease-recovery.ts',
      'if (silence === 0) return;',
      'return;',
    ),
  },
  {
    name: 'a deaf node takes its own new connections for answers',
    rule: 'says so',
    actions: 'deaf,other,3',
    seed: 1,
    edits: edit('broker/src/peer/peer-paths.ts', ' && !isLost', ''),
  },
  {
    name: 'a node gets leaders as soon as it is well',
    rule: 'probation',
    actions: 'isolated,other,3',
    seed: 1,
    edits: edit('broker/src/contracts/fitness.ts', 'this.#recoveredAt = this.#clock.now();', ';'),
  },
];
