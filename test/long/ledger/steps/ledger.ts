/** Transfers money between accounts, while workers and nodes are killed and groups move. */
import { Reader } from '@seriatim/client';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { random, randomBelow } from '../../../support/random.mjs';
import { ACCOUNTS, Account, Entry, nameOf, OPENED, SUBSCRIPTION, transferOf } from './account.ts';
import type { Book } from './audit.ts';
import { PATIENCE_MILLISECONDS, StepCluster } from './step-cluster.ts';

const TOPIC = 'accounts';
const PARTITIONS = 6;
const WORKERS = 2;
const ROUND_TRANSFERS_MAX = 20_000;
const GROUPS_PER_MOVE = 25;
/** Each round kills the next of these. */
const VICTIMS = ['worker', 'leader', 'all nodes'] as const;
/** With small images, a restart begins from an image and not only from the log. */
const SETTINGS = { storage: { imageAfterBytes: '1MiB', segmentBytes: '4MiB' } };

export interface LedgerResult {
  readonly books: readonly Book[];
  readonly kills: number;
  /** Kills that came while messages were unsettled or unsent. */
  readonly killsDuringWork: number;
  /** Accounts that have messages in more than one partition. */
  readonly moved: number;
}

export function ledger(transfers: number, report: (line: string) => void = () => {}): Promise<LedgerResult> {
  return StepCluster.run({ settings: SETTINGS }, async (steps) => {
    const { nodes } = steps;
    await createLedger(steps, TOPIC);
    for (let count = 0; count < WORKERS; count++) steps.startWorker('ledger', TOPIC);
    const kills = Math.max(VICTIMS.length, Math.ceil(transfers / ROUND_TRANSFERS_MAX));
    const firstOf = (round: number): number => Math.floor((round * transfers) / kills);
    let killsDuringWork = 0;
    for (let round = 0; round < kills; round++) {
      const [from, to] = [firstOf(round), firstOf(round + 1)];
      const victim = VICTIMS[round % VICTIMS.length] ?? 'worker';
      // The kills follow the workers' progress, so that they hit steps on a machine of any speed.
      const before = await steps.progress(TOPIC, ({ unsettled }) => unsettled <= to - from);
      const settled = before.stored - before.unsettled + random() * (to - from);
      const disturb = async (): Promise<void> => {
        await move(steps);
        const now = await steps.progress(TOPIC, ({ stored, unsettled }) => stored - unsettled >= settled);
        if (now.unsettled + now.unsent > 0) killsDuringWork++;
        report(`up to transfer ${to}: killing ${victim}, ${now.unsettled} unsettled, ${now.unsent} unsent`);
        await Promise.all([move(steps), kill(steps, victim)]);
      };
      await Promise.all([steps.send(TOPIC, from, to, messageOf), disturb()]);
    }
    await steps.drained(TOPIC);
    await until('the end of the moves', PATIENCE_MILLISECONDS, async () =>
      (await nodes.admin.operations.list()).every(({ endedMs }) => endedMs > 0),
    );
    return { ...(await readBooks(steps, TOPIC)), kills, killsDuringWork };
  });
}

export async function createLedger({ nodes }: StepCluster, topic: string): Promise<void> {
  const accounts = nodes.cluster.topic(topic, { schema: Entry });
  await accounts.create({ partitions: PARTITIONS });
  // The kill of a worker can count as a failure, and must not park a group.
  await accounts.createSubscription(SUBSCRIPTION, {
    steps: true,
    emitsTo: [topic],
    maxDeliveries: 1_000,
    backoff: 10,
  });
}

export function messageOf(id: number): { group: string; value: string } {
  const { group, value } = transferOf(id);
  return { group, value: JSON.stringify(value) };
}

function move({ nodes }: StepCluster): Promise<void> {
  return until('a move', PATIENCE_MILLISECONDS, async () => {
    const groups = new Set(Array.from({ length: GROUPS_PER_MOVE }, () => nameOf(randomBelow(ACCOUNTS))));
    await nodes.admin.routes.move(TOPIC, [...groups], randomBelow(PARTITIONS));
    return true;
  });
}

async function kill(steps: StepCluster, victim: (typeof VICTIMS)[number]): Promise<void> {
  const { nodes, workers } = steps;
  if (victim === 'worker') {
    const [oldest] = workers;
    if (oldest !== undefined) await steps.killWorker(oldest);
    steps.startWorker('ledger', TOPIC);
    return;
  }
  if (victim === 'leader') await nodes.kill(await nodes.leaderOf(TOPIC, randomBelow(PARTITIONS)));
  else await nodes.killAll();
  await nodes.startAll();
}

export async function readBooks(
  steps: StepCluster,
  topic: string,
): Promise<Pick<LedgerResult, 'books' | 'moved'>> {
  const groups = Array.from({ length: ACCOUNTS }, (_, number) => nameOf(number));
  const logs = new Map(
    groups.map((group) => [group, { entries: [] as Entry[], partitions: new Set<number>() }]),
  );
  const reader = new Reader({ cluster: steps.nodes.cluster });
  for await (const { group, partition, sequence, value } of reader.read({ topic, untilEnd: true })) {
    const log = logs.get(group);
    if (log === undefined) throw new Error(`${group} is no account`);
    if (log.entries[sequence - 1] !== undefined) throw new Error(`${group} has sequence ${sequence} twice`);
    log.entries[sequence - 1] = Entry.parse(JSON.parse(`${value}`));
    log.partitions.add(partition);
  }
  const states = await steps.states(topic, groups);
  const books = [...logs].map(([group, { entries }], at) => {
    if (Object.keys(entries).length < entries.length) throw new Error(`${group} lacks a sequence`);
    return {
      group,
      entries,
      state: states[at] === undefined ? OPENED : Account.parse(JSON.parse(`${states[at]}`)),
    };
  });
  return { books, moved: [...logs.values()].filter(({ partitions }) => partitions.size > 1).length };
}
