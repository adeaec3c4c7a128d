import type { Index } from '@seriatim/raft';
import { expect, it } from 'vitest';
import { restoredMeta } from '../../../src/backup/restored-meta.ts';
import type { TopicId } from '../../../src/contracts/cluster.ts';
import { decodeCommand, encodeCommand } from '../../../src/meta/command-codec.ts';
import { executeCommand, type MetaCommand } from '../../../src/meta/execute.ts';
import { readImage, writeImage } from '../../../src/meta/image.ts';
import { MetaTables } from '../../../src/meta/meta-tables.ts';
import { MetaState } from '../../../src/meta/state.ts';
import { finish, ids, topicCommand } from '../fakes.ts';
import { createCommand } from '../subscription-command.ts';

const ORDERS = 1 as TopicId;
const NODE = { clientAddress: '', peerAddress: '', pid: 1, bootNumber: 1, featureLevel: 11 };
const REGISTRATIONS = ids(3).map((id) => ({ type: 'registerNode', id, ...NODE }) as const);
const raise = (level: number): MetaCommand => ({ type: 'raiseFeatureLevel', level });

const AT_LEVEL_10: readonly MetaCommand[] = [
  { type: 'form', clusterId: 'old', nodes: ids(3) },
  ...REGISTRATIONS,
  raise(9),
  topicCommand('orders', 1, 3),
  createCommand(ORDERS, 'billing', 'a'),
  createCommand(ORDERS, 'sqs', 'b'),
  raise(10),
];

function applied(commands: readonly MetaCommand[], tables = new MetaTables()): MetaTables {
  for (const command of commands) executeCommand(tables, decodeCommand(encodeCommand(command)), 1 as Index);
  return tables;
}
const imageOf = (tables: MetaTables): Uint8Array[] => [...writeImage(tables, 1 as Index)];
const copyOf = (tables: MetaTables): MetaTables => finish(readImage(imageOf(tables))).tables;
const waiting = ({ subscriptions }: MetaTables): string[] =>
  subscriptions.of(ORDERS).flatMap(({ name, retainUnread }) => (retainUnread ? name : []));

it('level 11 lets all subscriptions wait but those of SQS queues, and changes nothing else', () => {
  const tables = applied(AT_LEVEL_10);
  const [billing, sqs] = tables.subscriptions.of(ORDERS);
  expect(waiting(tables)).toEqual([]);
  tables.subscriptions.takeChanged();
  applied([raise(11)], tables);
  expect(tables.subscriptions.of(ORDERS)).toEqual([{ ...billing, retainUnread: true }, sqs]);
  expect([...tables.subscriptions.takeChanged()]).toEqual([ORDERS]);
});

const LATER = [
  raise(11),
  createCommand(ORDERS, 'loose', 'c'),
  createCommand(ORDERS, 'hour', 'd', { expireAfterMilliseconds: 3_600_000 }),
  raise(11),
];

it('switches once, and alike in a replay and from an image', () => {
  const replayed = applied([...AT_LEVEL_10, ...LATER]);
  expect(waiting(replayed)).toEqual(['billing']);
  const fromImage = applied(LATER, copyOf(applied(AT_LEVEL_10)));
  expect(Buffer.concat(imageOf(fromImage))).toEqual(Buffer.concat(imageOf(replayed)));
  expect(copyOf(replayed).subscriptions.of(ORDERS)).toEqual(replayed.subscriptions.of(ORDERS));
});

function firstLevelOf(tables: MetaTables): number {
  const state = new MetaState();
  state.restore(imageOf(tables));
  return state.firstLevel;
}

it('a new cluster begins at level 11', () => {
  expect(firstLevelOf(applied(REGISTRATIONS))).toBe(11);
});

it.each([
  [10, AT_LEVEL_10],
  [11, [...AT_LEVEL_10, ...LATER]],
])('a restore keeps level %i and all settings', (level, commands) => {
  const old = applied(commands);
  const order = { backup: 'a', nodes: ids(3), labels: new Map(), topics: [] };
  const registrations = REGISTRATIONS.map((one) => ({ ...one, restoredAt: 50 }));
  const tables = applied(registrations, copyOf(restoredMeta(imageOf(old), order).tables));
  expect(firstLevelOf(tables)).toBe(level);
  applied([raise(level)], tables);
  expect(tables.subscriptions.of(ORDERS)).toEqual(old.subscriptions.of(ORDERS));
  expect(waiting(applied([raise(11)], tables))).toEqual(['billing']);
});
