import type { Clock, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { beforeEach, expect, test } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../../testkit/test/support/manual-clock.ts';
import type { TopicId } from '../../../src/contracts/cluster.ts';
import type { IdGap } from '../../../src/contracts/move.ts';
import type { PartitionAdministration } from '../../../src/contracts/subscription.ts';
import { OperationJobs } from '../../../src/control/leader/operation-jobs.ts';
import { groupColumns } from '../../../src/meta/command-codec.ts';
import type { MetaState } from '../../../src/meta/state.ts';
import { FakeLeaders, FakeMetaShard, registerNodes, topicCommand, utf8 } from '../../meta/fakes.ts';

const TOPIC = 1 as TopicId;
const GROUPS = Array.from({ length: 600 }, (_, at) => `g${at}`);

let meta: FakeMetaShard;
let state: MetaState;
/** Partitions that can't be asked. */
let unreachable: Set<number>;
/** Groups that a seal leaves out. */
let waiting: Set<string>;
let refusesInstall: boolean;
/** What the next installation lacks. */
let gaps: IdGap[];
/** What partitions were asked: the call and the groups. */
let asked: string[];

beforeEach(() => {
  meta = new FakeMetaShard(1);
  state = meta.state(1);
  unreachable = new Set();
  waiting = new Set();
  refusesInstall = false;
  gaps = [];
  asked = [];
  registerNodes(meta, 3);
  meta.run(topicCommand('orders', 4, 3));
  meta.run({ type: 'assignRoutes', topics: [groupColumns(TOPIC, GROUPS.map(utf8))] });
});

const partitionOf = (group: string): number => {
  const name = utf8(group);
  return state.routePartition(TOPIC, state.findRoute(TOPIC, name, 0, name.length));
};

function administrationOf(shard: ShardId): PartitionAdministration {
  const partition = state.shardOwner(shard)?.partition.partition ?? -1;
  const ask = async <T>(call: string, answer: T): Promise<T> => {
    if (unreachable.has(partition)) throw new RefusalError('NO_LEADER', `partition ${partition}`);
    asked.push(`${call} ${partition}`);
    return answer;
  };
  return {
    seal: async (routes) => {
      const groups = routes.map(({ group }) => group).filter((group) => !waiting.has(group));
      if (groups.length === 0) throw new RefusalError('OVERLOADED', 'too many ids');
      return ask('seal', { groups, records: new Uint8Array(0) });
    },
    install: async () => {
      if (refusesInstall) throw new RefusalError('OVERLOADED', 'too many commands');
      return ask('install', gaps.splice(0));
    },
    idPiece: (gap) => ask(`piece ${gap.from} from`, { ...gap, records: new Uint8Array(0) }),
    installIds: (_, piece) => {
      const rest = piece.from + 1 < piece.count ? { ...piece, from: piece.from + 1 } : null;
      return ask(`route ${partitionOf(piece.group)}, piece to`, rest);
    },
    remainders: () => ask('remainders', []),
  } as Partial<PartitionAdministration> as PartitionAdministration;
}

/** Runs the job of an operation that moves all groups to a partition. */
async function move(to: number, before = (): void => {}, milliseconds = 5_000): Promise<boolean> {
  meta.run({ type: 'moveGroups', topic: TOPIC, groups: GROUPS, to, token: 'one', time: 1 });
  const clock: Clock = new ManualClock(REAL_TURNS);
  const jobs = new OperationJobs({
    clock,
    state,
    leaders: new FakeLeaders(),
    administration: { at: administrationOf },
    submit: async (command) => meta.run(command) as never,
    ask: () => Promise.reject(new Error('not needed here')),
    alive: () => true,
  });
  const operation = state.operations().find(({ kind }) => kind === 'moveGroups');
  const job = operation === undefined ? undefined : jobs.of(operation)[0];
  if (job === undefined) throw new Error('there is no job');
  before();
  return job.run(clock.now() + milliseconds);
}

test('groups of a partition that answers move, although another one does not', async () => {
  unreachable.add(1);
  const left = GROUPS.filter((group) => partitionOf(group) === 1);
  await expect(move(0)).rejects.toMatchObject({ code: 'NO_LEADER' });
  expect(GROUPS.filter((group) => partitionOf(group) !== 0)).toEqual(left);
});

test('a route changes only after the last piece of ids', async () => {
  const group = GROUPS.find((one) => partitionOf(one) === 1) ?? '';
  unreachable = new Set([2, 3]);
  gaps = [{ group, routeEpoch: 1, origin: 1, count: 3, from: 1 }];
  await expect(move(0)).rejects.toMatchObject({ code: 'NO_LEADER' });
  expect(asked.filter((call) => call.includes('piece'))).toEqual([
    'piece 1 from 1',
    'route 1, piece to 0',
    'piece 2 from 1',
    'route 1, piece to 0',
  ]);
  expect(partitionOf(group)).toBe(0);
});

test('groups that must wait hold up no other group of their move', async () => {
  const groups = GROUPS.filter((group) => partitionOf(group) === 1);
  waiting = new Set(groups.filter((_, at) => at < 60 || at % 7 === 0));
  await expect(move(0)).rejects.toMatchObject({ code: 'OVERLOADED' });
  expect(GROUPS.filter((group) => partitionOf(group) !== 0)).toEqual([...waiting]);
  waiting.clear();
  expect(await move(0)).toBe(true);
  expect(GROUPS.filter((group) => partitionOf(group) !== 0)).toEqual([]);
});

test.each([
  [1, 2],
  [2, 1],
])('waiting groups of partition %i do not hide the error of partition %i', async (busy, silent) => {
  waiting = new Set(GROUPS.filter((group) => partitionOf(group) === busy));
  unreachable.add(silent);
  await expect(move(0)).rejects.toMatchObject({ code: 'NO_LEADER', message: `partition ${silent}` });
});

test('waiting groups hide no error when the time is over', async () => {
  waiting = new Set(GROUPS.filter((group) => partitionOf(group) === 1));
  unreachable.add(2);
  await expect(move(0, undefined, 0)).rejects.toMatchObject({ code: 'NO_LEADER' });
});

test('no further groups of a partition are sealed after a refused installation', async () => {
  refusesInstall = true;
  await expect(move(0)).rejects.toMatchObject({ code: 'OVERLOADED' });
  expect(asked.filter((call) => call === 'seal 1')).toHaveLength(1);
});

test('no group is sealed while the partition that it moves to does not answer', async () => {
  unreachable.add(0);
  await expect(move(0)).rejects.toMatchObject({ code: 'NO_LEADER' });
  expect(asked).toEqual([]);
});

test('a move ends when its topic is deleted', async () => {
  expect(await move(0, () => meta.run({ type: 'deleteTopic', name: 'orders', token: 'two', time: 2 }))).toBe(
    true,
  );
  expect(asked).toEqual([]);
});
