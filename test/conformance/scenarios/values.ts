import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, type Trial } from '../runner/trial.ts';
import { reorderWithoutIds, takeTurns, turnsOf } from '../values/account.ts';
import { exchangeValues } from '../values/exchange.ts';
import { type Party, partyOf } from '../values/party.ts';

export const VALUE_SCENARIOS: readonly PlainScenario[] = [
  { name: 'values/ordinary', play: ordinary },
  { name: 'values/kept-fields', play: keptFields },
  { name: 'values/unclear-merge', play: unclearMerge },
];

/** The client is new, so it logs nothing that an earlier scenario has caused. */
async function partyIn(trial: Trial): Promise<Party> {
  const driver = await trial.client({});
  return partyOf('the client', driver, (question) => trial.answer(question.op, driver.ask(question)));
}

async function ordinary(trial: Trial): Promise<void> {
  const { faults } = await exchangeValues(trial.cluster, trial.topic, [await partyIn(trial)]);
  expectEqual('the list of faults', faults, []);
}

async function keptFields(trial: Trial): Promise<void> {
  await takeTurns(trial.cluster, trial.topic, turnsOf([await partyIn(trial)]));
}

async function unclearMerge(trial: Trial): Promise<void> {
  await reorderWithoutIds(trial.cluster, trial.topic, await partyIn(trial));
}
