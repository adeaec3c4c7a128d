import { listOf } from '../list-of.ts';
import { DONE, Handlers, SUBSCRIPTION } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, type Trial } from '../runner/trial.ts';
import { storedValues } from './sending.ts';
import { stateOf } from './steps.ts';

export const CODEC_SCENARIOS: readonly PlainScenario[] = [
  { name: 'codecs/json', play: json },
  { name: 'codecs/undecodable', play: undecodable },
];

const NO_JSON = 'this is no JSON';

const jsonOf = (n: number): string => JSON.stringify({ n });
/** A codec may write spaces. */
const compact = (text: string | null | undefined): string | undefined => text?.replace(/\s/g, '');
const numberIn = (text = ''): number => Number(/\d+/.exec(text)?.[0] ?? 0);

async function json(trial: Trial): Promise<void> {
  const { topic } = trial;
  const [handlers, driver] = await Promise.all([Handlers.create(trial, { steps: true }), trial.driver()]);
  const values = [1, 20].map(jsonOf);
  await trial.succeed(driver, { op: 'send', topic, group: 'a', values, json: true });
  expectEqual('what is stored', (await storedValues(trial)).map(compact), values);
  handlers.rule = ({ groupState, messages }) => {
    const sum = jsonOf(numberIn(groupState) + numberIn(messages[0]?.value));
    return { ...DONE, state: sum, reply: sum };
  };
  handlers.work(driver, { steps: true, json: true });
  const reply = await trial.producer.call(topic, SUBSCRIPTION, { group: 'a', value: jsonOf(300) });
  expectEqual('the reply', compact(reply.toString()), jsonOf(321));
  expectEqual('the stored state', compact(await stateOf(trial, 'a')), jsonOf(321));
  const { state } = await trial.succeed(driver, {
    op: 'state',
    topic,
    subscription: SUBSCRIPTION,
    group: 'a',
    json: true,
  });
  expectEqual('the state that the client reads', compact(state), jsonOf(321));
  await handlers.endWorker();
}

/** With the policy `skip`, a rejected message goes to the dead letters, and parks no group. */
async function undecodable(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const deadLetterTopic = `${topic}-dead`;
  await cluster.admin.topics.create({ name: deadLetterTopic, partitions: 1 });
  trial.onEnd(() => cluster.admin.topics.delete(deadLetterTopic));
  const settings = { steps: true, poisonPolicy: 'skip', deadLetterTopic } as const;
  const [handlers, driver] = await Promise.all([Handlers.create(trial, settings), trial.driver()]);
  await trial.producer.send(topic, [
    { group: 'bad-message', value: NO_JSON },
    { group: 'bad-message', value: jsonOf(2) },
    { group: 'bad-state', value: jsonOf(3) },
  ]);
  await cluster.admin.subscriptions.setState(topic, SUBSCRIPTION, 'bad-state', NO_JSON);
  handlers.work(driver, { steps: true, json: true });
  const { state, settledSequence } = await handlers.untilState('bad-state', 'parked', 'drained');
  expectEqual(
    'the group with the bad state',
    { state, settledSequence },
    { state: 'parked', settledSequence: 0 },
  );
  await handlers.untilState('bad-message', 'drained');
  await handlers.endWorker();
  const seen = new Set(handlers.begun.map(({ messages }) => compact(messages[0]?.value)));
  expectEqual('the values that handlers got', [...seen], [jsonOf(2)]);
  const dead = await listOf(cluster.reader().read({ topic: deadLetterTopic, untilEnd: true }));
  expectEqual(
    'the dead letters',
    dead.map(({ value }) => value.toString()),
    [NO_JSON],
  );
  expectEqual('the bad state', await stateOf(trial, 'bad-state'), NO_JSON);
  const reading = driver.ask({
    op: 'state',
    topic,
    subscription: SUBSCRIPTION,
    group: 'bad-message',
    json: true,
  });
  const answer = await trial.answer('state', reading);
  expectEqual('the state of a group without one', answer.ok && (answer.state ?? ''), '');
}
