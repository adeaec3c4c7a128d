import type { Deployment } from '../own/deployment.ts';
import { poll } from '../processes.ts';
import type { Remote } from '../remote.ts';
import type { CounterLoads } from './counter-loads.ts';

/** Starts a worker and a caller on the topic `calls`. Resolves when each key has its state. */
export async function startSeriatimCounters(
  deployment: Deployment,
  keys: number,
  stateBytes = 0,
): Promise<Remote<CounterLoads>> {
  const httpPorts = deployment.plan.ports.map(({ http }) => http);
  const worker = await deployment.remote<{ steps(): number }>('counters/seriatim-worker-main.ts', stateBytes);
  const caller = await deployment.remote<CounterLoads>(
    'counters/seriatim-caller-main.ts',
    keys,
    ...httpPorts,
  );
  await poll('Creating the states', 100, async () => (await worker('steps')) >= keys);
  return caller;
}
