/** What an operator looks at: lists, figures and previews. None may fail with an internal error. */
import type { Action } from '../operations/actions.ts';
import { SUBSCRIPTION } from '../operations/clients.ts';
import { isRemoved, ORDERS } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import { checkParkedAtLeaders, checkReports } from './node-views.ts';

const WORK = [ORDERS, SUBSCRIPTION] as const;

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
  overview: ({ clients }) => clients.admin.cluster.overview(),
  nodeReports: checkReports,
  parkedAtLeaders: checkParkedAtLeaders,
  previewReset: ({ clients, random }) =>
    clients.admin.subscriptions.reset(...WORK, random.pick(['earliest', 'latest'] as const), {
      dryRun: true,
    }),
  previewRetention: ({ clients }) =>
    clients.admin.topics.previewRetention({ topic: ORDERS, retention: '500ms', retentionBytes: 0 }),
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
