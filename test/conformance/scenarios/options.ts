/** What a step can do besides the usual: wait as a whole, share a timer, and replace its state. */
import { DONE, Handlers, type Result, SUBSCRIPTION } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, type Trial } from '../runner/trial.ts';
import { stateOf } from './steps.ts';

const HOUR_MILLISECONDS = 3_600_000;

export const OPTION_SCENARIOS: readonly PlainScenario[] = [
  { name: 'options/whole-postponement', play: wholePostponement },
  { name: 'options/shared-timer', play: sharedTimer },
  { name: 'options/replaced-state', play: replacedState },
];

const begin = (trial: Trial) => Promise.all([Handlers.create(trial, { steps: true }), trial.driver()]);

async function wholePostponement(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  const later: Result = { outcome: 'postpone', reason: 'not full', postponeMs: HOUR_MILLISECONDS };
  const postponements: Record<string, Result> = { plain: later, wrapped: { ...later, wrapped: true } };
  handlers.rule = ({ group, messages }) => (messages.length > 1 ? (postponements[group] ?? DONE) : DONE);
  await handlers.send(Object.keys(postponements), 2);
  handlers.work(driver, { steps: true, messagesPerTask: 2 });
  for (const group of Object.keys(postponements)) {
    await trial.until(`a task of the group ${group} to be postponed as a whole`, async () => {
      const { postponed, state } = await handlers.explain(group);
      // After a lost lease, messages come one by one.
      if (state === 'drained') await handlers.send([group], 2);
      return postponed;
    });
  }

  // A task of one message can grow while it waits.
  handlers.rule = ({ messages }) => (messages.length > 1 ? DONE : { ...later, postponeMs: 100 });
  await handlers.send(['growing']);
  await trial.until('a task of one message', () => handlers.begun.some(({ group }) => group === 'growing'));
  await handlers.send(['growing']);
  await handlers.untilHandled(['growing']);
  await handlers.endWorker();
}

async function sharedTimer(trial: Trial): Promise<void> {
  const { cluster, topic } = trial;
  const [handlers, driver] = await begin(trial);
  await cluster.admin.subscriptions.create({ topic, name: 'other', steps: true });
  const timers = [
    { name: 'own', afterMs: 1, value: 'rings' },
    { name: 'shared', afterMs: 2, value: 'rings', shared: true },
  ] as const;
  handlers.rule = ({ messages }) => (messages[0]?.timer ? DONE : { ...DONE, timers });
  await handlers.send(['a']);
  handlers.work(driver, { steps: true });
  await trial.until('both timers to fire', async () => (await trial.stored()).length === 3);
  await handlers.complete();

  await trial.producer.send(topic, { group: 'a', value: 'last' });
  const before = handlers.begun.length;
  const seen = () => handlers.begun.slice(before).flatMap(({ messages }) => messages);
  handlers.work(driver, { steps: true, subscription: 'other' });
  await trial.until('the last message', () => seen().some(({ value }) => value === 'last'));
  const names = new Set(seen().flatMap(({ timer }) => timer?.name ?? []));
  expectEqual('the timers that the other subscription got', [...names], ['shared']);
  await handlers.endWorker();
}

async function replacedState(trial: Trial): Promise<void> {
  const { cluster, topic } = trial;
  const [handlers, driver] = await begin(trial);
  await handlers.send(['a'], 1, { value: '{"n":1}' });
  await cluster.admin.subscriptions.setState(topic, SUBSCRIPTION, 'a', '{"n":1,"old":true}');
  handlers.rule = () => ({ ...DONE, state: '{"n":2}', replaces: true });
  handlers.work(driver, { steps: true, json: true });
  const state = await trial.until('the new state', async () => {
    const stored = await stateOf(trial, 'a');
    return stored?.includes('2') === true && stored;
  });
  expectEqual('the stored state', JSON.parse(state), { n: 2 });
  await handlers.endWorker();
}
