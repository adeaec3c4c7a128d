import {
  BATCH_SIZE,
  type Batches,
  batchWork,
  checkBatches,
  isSettled,
  skewedBacklog,
} from '../runner/batch-worker.ts';
import { Handlers, SUBSCRIPTION } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, expectOk, type Trial } from '../runner/trial.ts';

const BACKLOG_CALLS_MAX = 200;
/** The whole batch, and two halves at each of ten levels. */
const SEARCH_CALLS_MAX = 21;
const GROUPS = 200;
const BAD = { at: 417, group: 'group-17', sequence: 3 } as const;

export const BATCH_SCENARIOS: readonly PlainScenario[] = [{ name: 'batches/bad-message', play: badMessage }];

/** Its load would slow other scenarios down, so it is not among those of the conformance run. */
export const BACKLOG_SCENARIO: PlainScenario = { name: 'batches/backlog', play: backlog };

async function backlog(trial: Trial): Promise<void> {
  const handlers = await Handlers.create(trial, { partitions: 6 });
  const messages = skewedBacklog();
  for (let at = 0; at < messages.length; at += BATCH_SIZE)
    await trial.producer.send(trial.topic, messages.slice(at, at + BATCH_SIZE));
  const batches = await workUntil(trial, handlers, () => isSettled(trial.cluster, trial.topic, SUBSCRIPTION));
  checkBatches(batches, await trial.stored());
  if (batches.length > BACKLOG_CALLS_MAX) throw new Error(`the backlog took ${batches.length} calls`);
}

async function badMessage(trial: Trial): Promise<void> {
  const { cluster, topic } = trial;
  const handlers = await Handlers.create(trial, { maxDeliveries: 3 });
  const messages = Array.from({ length: BATCH_SIZE }, (_, at) => ({
    group: `group-${at % GROUPS}`,
    value: at === BAD.at ? 'bad' : `good ${at}`,
  }));
  await trial.producer.send(topic, messages);
  const term = await trial.term();
  const waits = ({ group, sequence }: { group: string; sequence: number }): boolean =>
    group === BAD.group && sequence >= BAD.sequence;
  const stored = await trial.stored();
  const batches = await workUntil(trial, handlers, async () => {
    const { partitions } = await cluster.admin.subscriptions.get(topic, SUBSCRIPTION);
    const isRestDone = partitions[0]?.unsettled === stored.filter(waits).length;
    return isRestDone && (await handlers.explain(BAD.group)).state === 'parked';
  });

  const parked: string[] = [];
  for await (const { group } of cluster.admin.groups.listParked(topic, SUBSCRIPTION)) parked.push(group);
  expectEqual('the parked groups', parked, [BAD.group]);
  const hasBad = (batch: Batches[number]): boolean => batch.some(({ value }) => value === 'bad');
  checkBatches(
    batches.filter((batch) => !hasBad(batch)),
    stored.filter((message) => !waits(message)),
  );
  // A new leader delivers messages again.
  if ((await trial.term()) !== term) return;
  const blamed = batches.flat().filter(({ value, attempt }) => value !== 'bad' && attempt > 1);
  expectEqual('the good messages that counted a failure', blamed, []);
  const first = new Set(batches.find(hasBad)?.map(({ messageId }) => messageId));
  const search = batches.filter((batch) =>
    batch.every((one) => one.attempt === 1 && first.has(one.messageId)),
  );
  if (search.length > SEARCH_CALLS_MAX)
    throw new Error(`the bad message's batch took ${search.length} calls`);
}

async function workUntil(trial: Trial, handlers: Handlers, isDone: () => Promise<boolean>): Promise<Batches> {
  handlers.work(await trial.driver(), batchWork(trial.topic, SUBSCRIPTION));
  await trial.until('the worker to handle its batches', isDone);
  const answer = await handlers.endWorker();
  expectOk('the worker', answer);
  return answer.batches ?? [];
}
