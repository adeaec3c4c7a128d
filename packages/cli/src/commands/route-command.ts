import type { ClusterAdmin, RouteFilter } from '@seriatim/client';
import type {
  DescribeTrafficResponse,
  GroupTraffic,
  PartitionTraffic,
  PlannedMove,
  Route,
} from '@seriatim/protocol';
import { count, fromNow, size } from '@seriatim/protocol/words';
import { say, withAdmin } from '../options/clients.ts';
import { type TopicOptions, UsageError } from '../options/usage.ts';
import { UNKNOWN } from '../output/figures.ts';
import { type Columns, writeTable } from '../output/table.ts';
import { note, type Terminal, write, writeJson } from '../output/terminal.ts';
import { moveListed } from './move-listed.ts';
import { isSilent, noneText, noteSilent, type Outage, reading, unknownField } from './outage.ts';
import { leaderText } from './topic-command.ts';

const ROUTES: Columns<Route> = {
  Group: ({ group }) => group,
  Partition: ({ partition }) => partition,
  Leader: leaderText,
  Messages: (route) => (isSilent(route) ? UNKNOWN : route.lastSequence),
  'Last message': (route) => {
    if (isSilent(route)) return UNKNOWN;
    return route.lastAccessMs === 0 ? '' : fromNow(route.lastAccessMs);
  },
  Pinned: ({ pinned }) => (pinned ? 'yes' : 'no'),
  State: ({ asleep }) => (asleep ? 'asleep' : 'awake'),
};

/** The code of a partition whose leader has measured for less than 30 s. */
const NOT_MEASURED = 'NOT_READY';

const TRAFFIC: Columns<PartitionTraffic> = {
  Partition: ({ partition }) => partition,
  Receives: ({ code, bytesPerSecond }) => {
    if (code === '') return `${size(bytesPerSecond)}/s`;
    return code === NOT_MEASURED ? 'no figures yet' : UNKNOWN;
  },
  'Messages/s': ({ code, messagesPerSecond }) => (code === '' ? messagesPerSecond : UNKNOWN),
  'Load, % of mean': ({ percentOfMean }) => percentOfMean,
};

const GROUPS: Columns<GroupTraffic> = {
  Group: ({ group }) => group,
  Partition: ({ partition }) => partition,
  Sends: ({ bytesPerSecond }) => `${size(bytesPerSecond)}/s`,
  'Messages/s': ({ messagesPerSecond }) => messagesPerSecond,
};

const MOVES: Columns<PlannedMove> = {
  Group: ({ group }) => group,
  'From partition': ({ fromPartition }) => fromPartition,
  'To partition': ({ toPartition }) => toPartition,
};

/** `route get` */
export async function getRoute(
  terminal: Terminal,
  options: TopicOptions & { readonly group: string },
): Promise<void> {
  await reading(terminal, options, async (admin, call, outage) => {
    const route = await admin.routes.get(options.topic, options.group, call);
    if (options.json) await writeJson(terminal, routeLine(route, outage));
    else await writeTable(terminal, [route], ROUTES);
  });
}

/** `route list`: routes are shown as they arrive, so that a million of them need little memory. */
export async function listRoutes(
  terminal: Terminal,
  options: TopicOptions & Omit<RouteFilter, 'awakeOnly'> & { readonly awake?: boolean },
): Promise<void> {
  const { topic, partition, prefix, awake } = options;
  await reading(terminal, options, async (admin, _call, outage) => {
    const routes = admin.routes.list({ topic, partition, prefix, awakeOnly: awake });
    if (options.json) for await (const route of routes) await writeJson(terminal, routeLine(route, outage));
    else
      await writeTable(
        terminal,
        routes,
        ROUTES,
        noneText(outage, 'such groups', 'There are no such groups.'),
      );
  });
}

/** Options of `route move`. */
interface MoveOptions extends TopicOptions {
  readonly group?: string;
  readonly to: number;
  readonly from?: number;
  readonly count?: number;
}

/** `route move` */
export async function moveGroups(terminal: Terminal, options: MoveOptions): Promise<void> {
  const { topic, group, count: wanted, from, to } = options;
  const isOne = group !== undefined && from === undefined && wanted === undefined;
  const areSome = group === undefined && from !== undefined && wanted !== undefined;
  if (!isOne && !areSome) throw new UsageError('name either a group, or both --from and --count');
  await withAdmin(options, async (admin, call) => {
    const move = (groups: readonly string[]): Promise<number> => admin.routes.move(topic, groups, to, call);
    const moved =
      group === undefined
        ? await moveListed(await firstGroups(admin, topic, from, wanted), move)
        : await move([group]);
    const text = `${count(moved, 'group')} now in partition ${to}`;
    await say(terminal, options, { topic, partition: to, moved }, text);
  });
}

/** `route pin` and `route unpin`. `to`: null lets the group move again. */
export async function pinGroup(
  terminal: Terminal,
  options: TopicOptions & { readonly group: string; readonly to?: number | null },
): Promise<void> {
  const { topic, group } = options;
  const partition = await withAdmin(options, async (admin, call) => {
    const to = options.to === undefined ? (await admin.routes.get(topic, group, call)).partition : options.to;
    await admin.routes.pin(topic, group, to, call);
    return to;
  });
  const text = partition === null ? 'the group may move again' : `pinned to partition ${partition}`;
  await say(terminal, options, { topic, group, pinnedTo: partition }, text);
}

/** `route stats` */
export async function showTraffic(
  terminal: Terminal,
  options: TopicOptions & { readonly top: number },
): Promise<void> {
  const { topic, top } = options;
  const { partitions, groups, outage } = await reading(terminal, options, async (admin, call, outage) => ({
    ...(await admin.topics.traffic(topic, top, call)),
    outage,
  }));
  const codes = partitions.flatMap(({ code }) => (code === '' || code === NOT_MEASURED ? [] : code));
  const silent = noteSilent(terminal, codes.length, partitions.length, codes);
  if (options.json)
    return writeJson(terminal, { topic, partitions, groups, ...unknownField(outage, silent) });
  const notYet = 'No figures yet; try again in 30 s.';
  const young = partitions.filter(({ code }) => code === NOT_MEASURED).length;
  if (young === partitions.length) {
    note(terminal, notYet);
    return;
  }
  // Without the load of each partition there is no mean.
  const isCompared = partitions.every(({ code }) => code === '');
  await writeTable(terminal, partitions, isCompared ? TRAFFIC : { ...TRAFFIC, 'Load, % of mean': () => '–' });
  if (isCompared && leavesOutGroups(partitions)) {
    note(terminal, 'The load leaves out groups that alone exceed the mean.');
  }
  await write(terminal.stdout, '\n');
  const empty = young > 0 ? notYet : 'No group has sent anything lately.';
  await writeTable(terminal, groups, GROUPS, noneText(outage, 'groups that send', empty, silent));
}

/** Whether the partition that receives most seems to have less than the mean. */
function leavesOutGroups(partitions: readonly PartitionTraffic[]): boolean {
  const most = Math.max(...partitions.map(({ bytesPerSecond }) => bytesPerSecond));
  return partitions.some((one) => one.bytesPerSecond === most && one.percentOfMean < 100);
}

/** `route rebalance` */
export async function rebalance(
  terminal: Terminal,
  options: TopicOptions & { readonly dryRun: boolean },
): Promise<void> {
  const { topic } = options;
  await withAdmin(options, async (admin, call) => {
    const { partitions, moves } = await admin.topics.traffic(topic, 0, call);
    const unknown = partitions.filter(({ code }) => code !== '');
    for (const { partition, code } of unknown) {
      note(terminal, `partition ${partition}: ${code === NOT_MEASURED ? 'no figures yet' : code}`);
    }
    if (unknown.length > 0) throw new Error('the traffic of some partitions is not known; try again in 30 s');
    if (options.json) await writeJson(terminal, { topic, moves });
    else if (moves.length === 0) note(terminal, 'the load is balanced: each partition is near the mean');
    else await writeTable(terminal, moves, MOVES);
    if (options.dryRun) return;
    for (const [to, groups] of groupsByTarget(moves)) {
      const moved = await moveListed(groups, (some) => admin.routes.move(topic, some, to, call));
      note(terminal, `${count(moved, 'group')} moved to partition ${to}`);
    }
  });
}

function groupsByTarget(moves: DescribeTrafficResponse['moves']): ReadonlyMap<number, readonly string[]> {
  const found = new Map<number, string[]>();
  for (const { group, toPartition } of moves) {
    const groups = found.get(toPartition) ?? [];
    found.set(toPartition, groups);
    groups.push(group);
  }
  return found;
}

/** Takes sleeping groups only if too few are awake, because moving them shifts no load. */
async function firstGroups(
  admin: ClusterAdmin,
  topic: string,
  partition: number | undefined,
  wanted = 0,
): Promise<readonly string[]> {
  const groups = new Set<string>();
  for (const awakeOnly of [true, false]) {
    for await (const { group, pinned } of admin.routes.list({ topic, partition, awakeOnly })) {
      if (!pinned) groups.add(group);
      if (groups.size === wanted) return [...groups];
    }
  }
  return [...groups];
}

function routeLine(route: Route, outage: Outage): object {
  const { topic, group, partition, epoch, leader, lastSequence, lastAccessMs, pinned, asleep } = route;
  return {
    topic,
    group,
    partition,
    epoch,
    leader,
    lastSequence,
    lastAccess: lastAccessMs,
    pinned,
    asleep,
    ...unknownField(outage, Number(isSilent(route))),
  };
}
