import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { fairCauses, fairFindings } from '../../../src/api/admin/fair-share.ts';
import { finding } from '../../../src/api/admin/findings.ts';
import { type NodeReport, sumFigures } from '../../../src/api/admin/node-report.ts';
import { overviewOf } from '../../../src/api/admin/overview.ts';
import type { TopicView } from '../../../src/contracts/cluster.ts';
import type { KeptMessages, SubscriptionFigures } from '../../../src/contracts/repair.ts';
import { FakeMetaShard, registerNodes, topicCommand } from '../../meta/fakes.ts';
import { createCommand } from '../../meta/subscription-command.ts';

const PARKED: SubscriptionFigures = {
  id: 1,
  unsettled: 53,
  lost: 0,
  groupsBlocked: 0,
  groupsParked: 53,
  groupsReady: 0,
  groupsRetrying: 0,
  parkedMessages: 53,
  failuresMax: 0,
  oldestUnsettledMs: 0,
  consumers: 1,
  storedPerSecond: 0,
  settledPerSecond: 0,
  ratesUnknown: false,
  causes: [],
  retryingCauses: [],
};

const EMPTY_PARTITION = {
  messages: 0,
  sleepingGroups: 0,
  outboxes: [],
  idHolders: [],
  timerOverdueMs: 0,
  behind: [],
};

/** The overview when, of three nodes, only node 1 answers. It leads `led` of two partitions. */
function overviewWith(led: number, metaLeader: number | undefined, more: Partial<NodeReport> = {}) {
  const { state, report } = clusterWith(led, more);
  return overviewOf(state, [report], metaLeader, 0);
}

function clusterWith(led: number, more: Partial<NodeReport> = {}) {
  const meta = new FakeMetaShard(3);
  registerNodes(meta, 3);
  meta.apply(topicCommand('t', 2, 3));
  const state = meta.state(1);
  const topic = state.topics()[0] as TopicView;
  meta.apply(createCommand(topic.id, 's', 'token'));
  const report: NodeReport = {
    node: 1 as NodeId,
    version: '1',
    httpAddress: '',
    freeBytes: 1,
    freeBytesMin: 0,
    lastSyncMilliseconds: 0,
    ...more,
    hasStalePeers: false,
    segmentsToRepair: 0,
    certificateExpiresAt: null,
    partitions: topic.partitions.slice(0, led).map(({ shard }) => ({ ...EMPTY_PARTITION, shard })),
    sleepDamage: [],
    subscriptions: [...state.subscriptions(topic.id)].map(({ id }) => ({ ...PARKED, id })),
  };
  return { state, report };
}

function findingsWith(...cluster: Parameters<typeof overviewWith>): string[] {
  const { findings } = overviewWith(...cluster);
  return findings.map(({ critical, problem }) => `${critical ? 'critical' : 'warning'}: ${problem}`);
}

test('names the silent nodes before what follows from them, and gives lower bounds', () => {
  expect(findingsWith(1, undefined)).toEqual([
    'critical: Node 2 (127.0.0.1:7102) does not answer.',
    'critical: Node 3 (127.0.0.1:7103) does not answer.',
    expect.stringContaining('critical: The cluster has no leader.'),
    'critical: No leader answers for 1 partition of topic t.',
    'warning: Subscription s of t has at least 53 parked groups with 53 messages.',
  ]);
});

test('only warns of silent nodes, and gives exact figures, while every shard has a leader', () => {
  expect(findingsWith(2, 1)).toEqual([
    'warning: Node 2 (127.0.0.1:7102) does not answer.',
    'warning: Node 3 (127.0.0.1:7103) does not answer.',
    'warning: Subscription s of t has 53 parked groups with 53 messages.',
  ]);
});

test('does not know the rates while one partition has not measured them', () => {
  const sum = (ratesUnknown: boolean) => sumFigures([PARKED, { ...PARKED, ratesUnknown }]).get(1);
  expect([sum(true)?.ratesUnknown, sum(false)?.ratesUnknown]).toEqual([true, false]);
});

test('names a disk whose write has not ended', () => {
  expect(findingsWith(2, 1, { isDiskStalled: true })).toContain(
    'warning: The disk of node 1 has finished no write for more than a second.',
  );
});

test('names the stalls of a node, also those of a kind that only a later release has', () => {
  const stalls = [{ kind: 'newer', count: 1, milliseconds: 3_000, longestMilliseconds: 3_000 }];
  expect(overviewWith(2, 1, { stalls }).notes.map(({ problem }) => problem)).toEqual([
    expect.stringMatching(/^Node 1 stalled 1 time .* unknown kind \(newer\)\. That took 3 s/),
  ]);
});

test('has a note for a short stall, and a finding for stalls that go on', () => {
  const stalls = [{ kind: 'no-cpu', count: 1, milliseconds: 3_000, longestMilliseconds: 3_000 }];
  const { findings, notes } = overviewWith(2, 1, { stalls });
  expect(notes).toHaveLength(1);
  expect(findings).toEqual(overviewWith(2, 1).findings);
  const lasting = overviewWith(2, 1, { stalls: stalls.map((one) => ({ ...one, milliseconds: 15_001 })) });
  expect([lasting.notes, lasting.findings.filter(({ runbook }) => runbook === 23).length]).toEqual([[], 1]);
});

test.each([
  [90, []],
  [89, ['The certificate authority of node 1 expires in 89 days.']],
  [0, ['The certificate authority of node 1 has expired.']],
])('says whether an authority needs a renewal with %i days left', (days, problems) => {
  const { findings, notes } = overviewWith(2, 1, { authorityExpiresAt: days * 86_400_000 });
  expect(findings.filter(({ runbook }) => runbook === 15).map(({ problem }) => problem)).toEqual(problems);
  expect(notes).toEqual([]);
});

const HOUR = 3_600_000;
const CAUSE = { id: 'c', text: 'HTTP 503', groups: 2, waiting: 2, firstMs: 0, lastMs: 0, examples: ['a'] };

/** The findings and notes of a subscription with parked groups, and with these figures. */
function troublesWith(...parts: Partial<SubscriptionFigures>[]) {
  const { state, report } = clusterWith(2);
  const subscriptions = parts.map((part) => ({ ...PARKED, unsettled: 60, ...part }));
  const { findings, notes } = overviewOf(state, [{ ...report, subscriptions }], 1, 0);
  return { findings: findings.filter(({ subscription }) => subscription === 's'), notes };
}

test('counts a partition once if its old and its new leader both report it', () => {
  const { state, report } = clusterWith(2);
  const old = { ...report, subscriptions: [{ ...PARKED, causes: [CAUSE] }] };
  expect(overviewOf(state, [old, { ...old, node: 2 as NodeId }], 1, 0)).toMatchObject({
    subscriptions: [{ unsettled: 53, groupsParked: 53 }],
    causes: [CAUSE],
  });
});

test('names each trouble of a subscription beside all others', () => {
  const oldest = { ready: HOUR, retrying: HOUR, paused: HOUR, postponed: HOUR, blocked: HOUR };
  const { findings } = troublesWith({ oldest, lost: 1, groupsRetrying: 2 });
  expect(findings.map(({ runbook }) => runbook)).toEqual([7, 27, 28, 6, 29, 29, 29]);
});

test.each([
  [2, 1_000, 0, 0],
  [3, 1_000, 1, 0],
  [1, 60_000, 1, 0],
  [1, 300_001, 0, 1],
])(
  'after %i failures in %i ms, retries have %i notes and %i findings',
  (failuresMax, retrying, ...counts) => {
    const figures = { failuresMax, oldest: { retrying }, groupsRetrying: 2, retryingCauses: [CAUSE] };
    const { findings, notes } = troublesWith(figures);
    const named = [notes, findings].map((all) => all.filter(({ problem }) => problem.includes('HTTP 503')));
    expect(named.map(({ length }) => length)).toEqual(counts);
  },
);

test('keeps each kind of finding, and a cause of each subscription, when it cuts the lists', () => {
  const findings = ['Resume: a', 'Resume: b', 'Resume: c', 'Start one.'].map((text) => finding(6, '', text));
  expect(fairFindings(findings, 3)).toEqual([findings[0], findings[1], findings[3]]);
  const causes = [...'abbb'].map((subscription, groups) => ({ ...CAUSE, topic: 't', subscription, groups }));
  expect(fairCauses(causes, 2)).toEqual([causes[3], causes[0]]);
});

test('has a finding for dead letters, and a note for retries whose age is unknown', () => {
  const { findings, notes } = troublesWith(
    { failuresMax: 3, groupsRetrying: 2 },
    { deadLetterCause: 'HTTP 400' },
  );
  expect(findings.map(({ problem }) => problem)).toContainEqual(
    expect.stringContaining('dead-letter topic. One cause is "HTTP 400"'),
  );
  expect(notes.map(({ problem }) => problem)).toEqual(['Subscription s of t has 2 retrying groups.']);
});

test.each([
  ['a', 4, 1, 'At 4 of these deaths they held group "a", more often than any other group.'],
  ['', 4, 1, 'At 4 of these deaths they held messages without a group, more often than any other group.'],
  ['b', 1, 2, 'No group stands out.'],
  [
    'b',
    3,
    2,
    'They held group "b" and 2 other groups at 3 deaths each, so the cause can be any of these, or none.',
  ],
])('says which group dying consumers held: "%s" at %i deaths', (group, held, groups, text) => {
  const other = { count: 5, group: 'b', held: Math.min(3, held), groups: 1 };
  // The last part is from a node of 0.2.0.
  const parts = [{ deaths: { count: 4, group, held, groups } }, { deaths: other }, {}];
  const problem = `Consumers of subscription s of t keep dying or hanging, at least 5 times recently. ${text}`;
  for (const ordered of [parts, parts.toReversed()]) {
    // The topic keeps the finding from callers without a right on it.
    expect(troublesWith(...ordered).findings.filter(({ runbook }) => runbook === 36)).toMatchObject([
      { topic: 't', problem },
    ]);
  }
});

test('advises more consumers only if an old message waits for one', () => {
  const advice = (oldest: SubscriptionFigures['oldest']) =>
    troublesWith({ oldest }).findings.find(({ runbook }) => runbook === 6)?.advice;
  expect(advice({ ready: HOUR, running: HOUR })).toContain('add consumers');
  expect(advice({ ready: 0, running: HOUR })).toMatch(/^Its group is running/);
});

test.each<[string, Partial<KeptMessages>, Partial<KeptMessages>]>([
  ['refuses', { refuses: true, sizeRatio: 0.1 }, { sizeRatio: 0.9 }],
  ['is fuller', { sizeRatio: 0.9, overdue: 1 }, { sizeRatio: 0.6, overdue: 9 }],
  ['is more overdue', { overdue: 9 }, { overdue: 1 }],
  [
    'refuses, beside a report of 0.2.0',
    { refuses: true },
    { group: undefined, state: undefined, sizeRatio: 2 },
  ],
])('names the group of the partition that %s', (_, worse, other) => {
  const base = { overdue: 5, sizeRatio: 0 };
  const parts = [
    { kept: { ...base, group: 'worse', state: 'parked', ...worse } },
    { kept: { ...base, group: 'other', state: 'ready', ...other } },
  ] as const;
  for (const ordered of [parts, parts.toReversed()]) {
    expect(troublesWith(...ordered).findings.filter(({ runbook }) => runbook === 34)).toMatchObject([
      {
        critical: worse.refuses === true,
        problem: expect.stringContaining('10 messages beyond the retention'),
        advice: expect.stringContaining('group resolve t s worse --retry'),
      },
    ]);
  }
});
