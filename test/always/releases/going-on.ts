import type { Cluster } from '@seriatim/client';
import type { Contents } from './contents.ts';
import { goOnWithLedger } from './ledger-scenario.ts';
import { goOnWith, LEVEL_WITH_IDS, LEVEL_WITH_STEPS, TOPICS } from './scenario.ts';
import { goOnWithSleepers } from './sleep-scenario.ts';
import { goOnWithWallets } from './wallet-scenario.ts';

/** Continues all applications on data of the feature level `level`. Returns what they saw. */
export async function goOn(cluster: Cluster, level: number): Promise<Contents> {
  const applications = [goOnWith];
  if (level >= LEVEL_WITH_STEPS) applications.push(goOnWithLedger, goOnWithSleepers);
  if (level >= LEVEL_WITH_IDS) applications.push(goOnWithWallets);
  const seen = TOPICS.flatMap((topic) => applications.map((application) => application(cluster, topic)));
  return Object.assign({}, ...(await Promise.all(seen)));
}
