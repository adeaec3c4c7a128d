import type { Cluster } from '@seriatim/client';
import type { Contents, Scope } from './contents.ts';
import { goOnWithLedger } from './ledger-scenario.ts';
import { goOnWith, LEVEL_WITH_IDS, LEVEL_WITH_RETRY_FOR, LEVEL_WITH_STEPS } from './scenario.ts';
import { goOnWithSleepers } from './sleep-scenario.ts';
import { goOnWithWallets } from './wallet-scenario.ts';
import { goOnWithWebhooks } from './webhook-scenario.ts';

/** Continues all applications on recorded data. Returns what they saw. */
export async function goOn(cluster: Cluster, { level, topics }: Scope): Promise<Contents> {
  const applications = [goOnWith];
  if (level >= LEVEL_WITH_STEPS) applications.push(goOnWithLedger, goOnWithSleepers);
  if (level >= LEVEL_WITH_IDS) applications.push(goOnWithWallets);
  if (level >= LEVEL_WITH_RETRY_FOR) applications.push(goOnWithWebhooks);
  const seen = topics.flatMap((topic) => applications.map((application) => application(cluster, topic)));
  return Object.assign({}, ...(await Promise.all(seen)));
}
