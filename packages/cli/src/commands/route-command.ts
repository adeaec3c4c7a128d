import type { Admin, RouteFilter } from '@seriatim/client';
import type {
  DescribeTrafficResponse,
  GroupTraffic,
  PartitionTraffic,
  PlannedMove,
  Route,
} from '@seriatim/protocol';
import { count, fromNow, size } from '@seriatim/protocol/words';
import { withAdmin } from '../options/clients.ts';
import { type CommonOptions, UsageError } from '../options/usage.ts';
import { type Columns, writeTable } from '../output/table.ts';
import { note, type Terminal, write, writeJson } from '../output/terminal.ts';

const ROUTES: Columns<Route> = {
  Group: ({ group }) => group,
  Partition: ({ partition }) => partition,
  Leader: ({ leader }) => (leader === 0 ? 'none' : `node ${leader}`),
  Messages: ({ lastSequence }) => lastSequence,
  'Last message': ({ lastAccessMs }) => (lastAccessMs === 0 ? '' : fromNow(lastAccessMs)),
  Pinned: ({ pinned }) => (pinned ? 'yes' : 'no'),
};

/** The code of a partition whose leader has measured for less than 30 s. */
const NOT_MEASURED = 'NOT_READY';

const TRAFFIC: Columns<PartitionTraffic> = {
  Partition: ({ partition }) => partition,
  // A partition that could not be asked has a code in place of numbers.
  Receives: ({ code, bytesPerSecond }) => {
    if (code === '') return `${size(bytesPerSecond)}/s`;
    return code === NOT_MEASURED ? 'no figures yet' : code;
  },
  'Messages/s': ({ messagesPerSecond }) => messagesPerSecond,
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
  topic: string,
  group: string,
  options: CommonOptions,
): Promise<void> {
  const route = await withAdmin(options, (admin) =>
    admin.getRoute(topic, group, { timeoutMilliseconds: options.timeout }),
  );
  if (options.json) await writeJson(terminal, routeLine(route));
  else await writeTable(terminal, [route], ROUTES);
}

/** `route list`: routes are shown as they arrive, so that a million of them need little memory. */
export async function listRoutes(
  terminal: Terminal,
  filter: RouteFilter,
  options: CommonOptions,
): Promise<void> {
  await withAdmin(options, async (admin) => {
    const routes = admin.listRoutes(filter);
    if (options.json) for await (const route of routes) await writeJson(terminal, routeLine(route));
    else await writeTable(terminal, routes, ROUTES, 'There are no such groups.');
  });
}

/** Options of `route move`. */
interface MoveOptions extends CommonOptions {
  readonly to: number;
  readonly from?: number;
  readonly count?: number;
}

/** `route move` */
export async function moveGroups(
  terminal: Terminal,
  topic: string,
  group: string | undefined,
  options: MoveOptions,
): Promise<void> {
  const { count: wanted, from, to } = options;
  const isOne = group !== undefined && from === undefined && wanted === undefined;
  const areSome = group === undefined && from !== undefined && wanted !== undefined;
  if (!isOne && !areSome) throw new UsageError('name either a group, or both --from and --count');
  await withAdmin(options, async (admin) => {
    const groups = group === undefined ? await firstGroups(admin, topic, from, wanted) : [group];
    const moved = await admin.moveGroups(topic, groups, to, { timeoutMilliseconds: options.timeout });
    if (options.json) await writeJson(terminal, { topic, partition: to, moved });
    else note(terminal, `${count(moved, 'group')} now in partition ${to}`);
  });
}

/** `route pin` and `route unpin`. `to`: null lets the group move again. */
export async function pinGroup(
  terminal: Terminal,
  topic: string,
  group: string,
  options: CommonOptions & { readonly to?: number | null },
): Promise<void> {
  const call = { timeoutMilliseconds: options.timeout };
  const partition = await withAdmin(options, async (admin) => {
    const to = options.to === undefined ? (await admin.getRoute(topic, group, call)).partition : options.to;
    await admin.pinGroup(topic, group, to, call);
    return to;
  });
  if (options.json) await writeJson(terminal, { topic, group, pinnedTo: partition });
  else note(terminal, partition === null ? 'the group may move again' : `pinned to partition ${partition}`);
}

/** `route stats` */
export async function showTraffic(
  terminal: Terminal,
  topic: string,
  options: CommonOptions & { readonly top: number },
): Promise<void> {
  const { partitions, groups } = await withAdmin(options, (admin) =>
    admin.describeTraffic(topic, options.top, { timeoutMilliseconds: options.timeout }),
  );
  if (options.json) {
    await writeJson(terminal, { topic, partitions, groups });
    return;
  }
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
  await writeTable(terminal, groups, GROUPS, young > 0 ? notYet : 'No group has sent anything lately.');
}

/** Whether the partition that receives most seems to have less than the mean. */
function leavesOutGroups(partitions: readonly PartitionTraffic[]): boolean {
  const most = Math.max(...partitions.map(({ bytesPerSecond }) => bytesPerSecond));
  return partitions.some((one) => one.bytesPerSecond === most && one.percentOfMean < 100);
}

/** `route rebalance` */
export async function rebalance(
  terminal: Terminal,
  topic: string,
  options: CommonOptions & { readonly dryRun: boolean },
): Promise<void> {
  await withAdmin(options, async (admin) => {
    const callOptions = { timeoutMilliseconds: options.timeout };
    const { partitions, moves } = await admin.describeTraffic(topic, 0, callOptions);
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
      const moved = await admin.moveGroups(topic, groups, to, callOptions);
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

async function firstGroups(
  admin: Admin,
  topic: string,
  partition: number | undefined,
  wanted = 0,
): Promise<readonly string[]> {
  const groups: string[] = [];
  for await (const { group, pinned } of admin.listRoutes({ topic, partition })) {
    if (pinned) continue;
    groups.push(group);
    if (groups.length === wanted) break;
  }
  return groups;
}

function routeLine(route: Route): Record<string, string | number | boolean> {
  const { topic, group, partition, epoch, leader, lastSequence, lastAccessMs, pinned } = route;
  return { topic, group, partition, epoch, leader, lastSequence, lastAccess: lastAccessMs, pinned };
}
