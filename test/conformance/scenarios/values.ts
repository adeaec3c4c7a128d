import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, type Trial } from '../runner/trial.ts';
import { stepWithoutOption, takeTurns, turnsOf } from '../values/account.ts';
import { exchangeValues } from '../values/exchange.ts';
import type { Party } from '../values/party.ts';

export const VALUE_SCENARIOS: readonly PlainScenario[] = [
  { name: 'values/ordinary', play: ordinary },
  { name: 'values/kept-fields', play: keptFields },
  { name: 'values/lost-fields', play: lostFields },
];

async function partyOf(trial: Trial): Promise<Party> {
  const driver = await trial.driver();
  return { name: 'the client', ask: (question) => trial.answer(question.op, driver.ask(question)) };
}

async function ordinary(trial: Trial): Promise<void> {
  const { faults } = await exchangeValues(trial.cluster, trial.topic, [await partyOf(trial)]);
  expectEqual('the list of faults', faults, []);
}

async function keptFields(trial: Trial): Promise<void> {
  await takeTurns(trial.cluster, trial.topic, turnsOf([await partyOf(trial)]));
}

async function lostFields(trial: Trial): Promise<void> {
  const { hasLostField, warnings } = await stepWithoutOption(
    trial.cluster,
    trial.topic,
    await partyOf(trial),
  );
  if (hasLostField && warnings.length === 0) throw new Error('a step has lost a field without a warning');
}
