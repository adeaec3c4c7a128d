import type { NodeId } from '@seriatim/multiraft';
import type { RunWorker } from '../../../src/mixed-load/mixed-load.ts';
import type { ServingNode, SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { SimulatedWorker } from './simulated-worker.ts';

const REOPEN_MILLISECONDS = 200;

/** Workers that open a stream at the node `next(node)` when their stream at `node` has ended. */
export function lastingWorkers(world: SimulatedCluster, next: (node: number) => number): RunWorker {
  const run: RunWorker = (node, open, onMessage) => {
    const serving = world.nodes.get(node as NodeId) as ServingNode;
    const worker = new SimulatedWorker(serving, { ...open, concurrency: 16 });
    worker.onTask = (task) => {
      for (const value of task.values) onMessage(task.group, value);
      worker.answer(task);
    };
    worker.onEnd = () =>
      world.scheduler.after(REOPEN_MILLISECONDS, 'world', null, () => run(next(node), open, onMessage));
  };
  return run;
}
