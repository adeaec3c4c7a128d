/** `npm run soak -- race [ORDERS]`: see race.ts. */
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { race } from './race.ts';

const nodes = await ProcessCluster.start();
const result = await race(nodes, Number(process.argv[2] ?? 100_000)).finally(() => nodes.destroy());
console.log(result);
process.exitCode = result.problems.length === 0 ? 0 : 1;
