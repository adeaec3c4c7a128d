/** What an operator looks at: lists, figures and previews. None may fail with an internal error. */
import type { Action } from '../operations/actions.ts';
import { SUBSCRIPTION } from '../operations/clients.ts';
import { isRemoved, ORDERS } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';

const WORK = [ORDERS, SUBSCRIPTION] as const;
/** An overview asks no quorum, and callers share it. So it may miss the messages of this time. */
const OVERVIEW_AGE_MILLISECONDS = 8_000;
const NO_GENERATION = -1;

export const VIEWS: Readonly<Record<string, Action>> = {
  listParked: (scene) => checkParked(scene),
  listWaiting: ({ clients }) => collect(clients.admin.groups.listWaiting(...WORK)),
  listRoutes: ({ clients, random }) =>
    collect(clients.admin.routes.list({ topic: ORDERS, awakeOnly: random.chance(0.5) })),
  listTimers: ({ clients }) => clients.admin.timers.list(ORDERS),
  describeTopic: ({ clients: { admin } }) =>
    Promise.all([admin.topics.get(ORDERS), admin.topics.traffic(ORDERS, 5)]),
  describeLag: async ({ clients, world }) => {
    const { partitions } = await clients.admin.subscriptions.get(...WORK, { topGroups: 5 });
    const failed = partitions.find(({ code }) => code === 'INTERNAL');
    if (failed !== undefined) world.faults.push(`internal: the lag is ${JSON.stringify(failed)}`);
  },
  overview: (scene) => checkOverview(scene),
  previewReset: ({ clients, random }) =>
    clients.admin.subscriptions.reset(...WORK, random.pick(['earliest', 'latest'] as const), {
      dryRun: true,
    }),
  previewRetention: ({ clients }) =>
    clients.admin.topics.previewRetention({ topic: ORDERS, retentionMs: 500, retentionBytes: 0 }),
};

export async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** Each listed group must have the message that the list calls its head. */
async function checkParked({ clients, ledger, random, world }: Scene): Promise<void> {
  const options = random.pick([{}, { limit: 2 }, { limit: 100 }]);
  for await (const { group, partition, headOffset, headSequence } of clients.admin.groups.listParked(
    ...WORK,
    options,
  )) {
    const heads = ledger
      .of(group)
      .filter((one) => one.partition === partition && one.sequence === headSequence);
    if (!heads.some((head) => head.offset >= headOffset || isRemoved(head)))
      world.faults.push(`list: ${group} is not parked with #${headSequence} at ${partition}/${headOffset}`);
  }
}

/** If each partition has answered once, the figures count each message once. */
async function checkOverview(scene: Scene): Promise<void> {
  const { checker, clients, ledger, now: asked, world } = scene;
  const { nodes, subscriptions, topics } = await clients.admin.cluster.overview();
  const answers = nodes.reduce((sum, { ledPartitions }) => sum + ledPartitions, 0);
  const partitions = topics.reduce((sum, topic) => sum + topic.partitions, 0);
  const figures = subscriptions.find(({ topic, name }) => topic === ORDERS && name === SUBSCRIPTION);
  if (figures === undefined || answers !== partitions || topics.some((topic) => topic.silentPartitions > 0))
    return;
  const stored = ledger.all(ORDERS);
  const { length: least } = scene.groups.flatMap((group) => {
    const open = ledger
      .of(group)
      .filter(
        (message) =>
          message.storedAt < asked - OVERVIEW_AGE_MILLISECONDS && !checker.isDone(message, NO_GENERATION),
      );
    const blocking = open.findIndex(({ value }) => value.includes('poison'));
    return blocking < 0 ? [] : open.slice(blocking);
  });
  if (figures.unsettled < least || figures.unsettled > stored.length)
    world.faults.push(
      `figures: ${figures.unsettled} messages are unsettled, not ${least} to ${stored.length}`,
    );
  scene.count('overviewsChecked');
}
