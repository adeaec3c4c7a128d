import type { OutboxStop, ReportOutboxRequest } from '@seriatim/protocol';
import { RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import type { Caller } from '../../../src/access/caller.ts';
import { OUTBOX_WATCH_HANDLERS } from '../../../src/api/admin/outbox-watch.ts';
import { overviewOf } from '../../../src/api/admin/overview.ts';
import { relayFindings } from '../../../src/api/admin/relay-findings.ts';
import type { ApiContext } from '../../../src/api/context.ts';
import { restoredMeta } from '../../../src/backup/restored-meta.ts';
import type { MetaCommand } from '../../../src/meta/execute.ts';
import { FEATURE_LEVEL, FLOOR_LEVEL } from '../../../src/meta/levels.ts';
import { MetaState } from '../../../src/meta/state.ts';
import { relayMetrics } from '../../../src/node/metrics/relay-metrics.ts';
import { FakeMetaShard, ids, registerNodes } from '../../meta/fakes.ts';

const NAME = 'shop.public.seriatim_outbox';
const IDLE: ReportOutboxRequest = {
  name: NAME,
  key: '7',
  backlog: { oldestMs: 0, stops: [] },
  errorCode: '',
};
const FAILING = { backlog: null, errorCode: 'ECONNREFUSED' };
const STOP: OutboxStop = {
  topic: 'orders',
  group: 'ann',
  groups: 2,
  messageId: 'm-1',
  code: 'WRITER_UNKNOWN',
  waitedMs: 61_000,
};
const waiting = (oldestMs: number, ...stops: OutboxStop[]) => ({ backlog: { oldestMs, stops } });

/** All times are seconds. */
function cluster(featureLevel = FEATURE_LEVEL) {
  const meta = new FakeMetaShard(3);
  registerNodes(meta, 3);
  const state = meta.state(1);
  const contextAt = (at: number) =>
    ({
      clock: { wallTime: () => at * 1_000 },
      state: { featureLevel, relays: state.relays },
      async submitChecked(command: MetaCommand) {
        const result = meta.run(command);
        if (result.type === 'refused') throw new RefusalError(result.code, result.message);
        return result;
      },
    }) as unknown as ApiContext;
  const callerOf = (name: string) =>
    ({ identity: { name, grants: [name === 'other' ? 'produce:other' : 'produce:*'] } }) as unknown as Caller;
  const { ForgetOutbox, ReportOutbox } = OUTBOX_WATCH_HANDLERS;
  return {
    state,
    report: (at: number, fields: Partial<ReportOutboxRequest> = {}, who = 'shop') =>
      ReportOutbox(contextAt(at), { ...IDLE, ...fields }, 0, callerOf(who)),
    forget: (id: string) => ForgetOutbox(contextAt(0), { id }, 0, callerOf('admin')),
    findings: (at: number) => [...relayFindings(state.relays, at * 1_000, true)],
    /** The causes that the alert sees. */
    causes: (at: number) =>
      relayMetrics(state, { wallTime: () => at * 1_000 })
        .flatMap(({ samples }) => [...samples()])
        .flatMap(([{ cause }, value]) => (value === 1 ? cause : [])),
  };
}

it('an outbox is late when its report is a minute overdue, until the next one', async () => {
  const { report, findings, causes, state } = cluster();
  await report(0);
  expect([findings(70), causes(70)]).toEqual([[], []]);
  const id = state.relays[0]?.id;
  expect(causes(71)).toEqual(['no-relay']);
  expect(findings(180)).toMatchObject([
    {
      problem: `No relay of PostgreSQL outbox ${NAME} (${id}) has reported for 3 minutes.`,
      advice: expect.stringMatching(`: npx seriatim outbox forget ${id}$`),
      runbook: 35,
      topic: '',
    },
  ]);
  await report(200, {}, 'a new token');
  expect([findings(200), state.relays.length]).toEqual([[], 1]);
});

it('a message may wait for a minute, also in a stopped group', async () => {
  const { report, findings, causes } = cluster();
  await report(0, waiting(60_000, { ...STOP, waitedMs: 60_000 }));
  expect([findings(9), causes(9)]).toEqual([[], []]);
  await report(10, waiting(120_000));
  expect(causes(10)).toEqual(['slow']);
  expect(findings(10)[0]?.problem).toContain('is behind. A message has waited for 2 minutes.');
});

it('a stopped group is a finding of its topic, with its code and what to do', async () => {
  const { report, findings, causes } = cluster();
  const other = { ...STOP, topic: 'mail', code: 'constructor', groups: 1 };
  await report(0, waiting(61_000, STOP, other, { ...STOP, topic: 'new', waitedMs: 1 }));
  expect(causes(0)).toEqual(['stopped-group']);
  expect(findings(0)).toMatchObject([
    {
      topic: 'orders',
      problem: expect.stringContaining(
        `can't send to group "ann" of topic orders (WRITER_UNKNOWN). The message with the id m-1 has waited for 1 minute. At least 2 groups`,
      ),
      advice: expect.stringContaining('retry(id)'),
    },
    { topic: 'mail', advice: expect.stringContaining('status() gives the reason') },
  ]);
  expect(causes(71)).toEqual(['no-relay']);
});

it('a relay without its database is the cause only while no other relay works', async () => {
  const { report, findings, causes } = cluster();
  for (let at = 0; at <= 100; at += 10) await Promise.all([report(at), report(at, FAILING)]);
  expect(causes(100)).toEqual([]);
  for (let at = 110; at <= 170; at += 10) await report(at, FAILING);
  expect([causes(170), causes(171), causes(201)]).toEqual([[], ['no-database'], ['no-relay']]);
  expect(findings(171)[0]?.problem).toContain("can't use its database (ECONNREFUSED)");
});

it('a relay that has never reached its database shows for as long as it says so', async () => {
  const { report, causes } = cluster();
  for (let at = 0; at <= 80; at += 10) await report(at, { ...FAILING, key: '' });
  expect([causes(80), causes(111)]).toEqual([['no-database'], []]);
});

it('who knows only the name and the id of an outbox does not silence it', async () => {
  const { report, causes, state } = cluster();
  await report(0);
  await report(100, { key: state.relays[0]?.id ?? '' }, 'other');
  expect([causes(100), state.relays.length]).toEqual([['no-relay'], 2]);
});

it('a producer puts no words into the findings of a topic on which it has no right', async () => {
  const { report, findings } = cluster();
  await report(0, waiting(61_000, STOP), 'other');
  await report(0, { key: '8', ...waiting(61_000, { ...STOP, topic: '' }) });
  const denied = { topic: '', problem: expect.stringContaining('has no right (PERMISSION_DENIED)') };
  expect(findings(0)).toMatchObject([denied, denied]);
  expect(JSON.stringify(findings(0))).not.toMatch(/ann|m-1|orders/);
});

it('a quick repeat counts if it has a much longer wait', async () => {
  const { report, causes } = cluster();
  await report(0, {}, 'other');
  await report(1, waiting(61_000));
  expect(causes(1)).toEqual(['slow']);
});

it('an outbox stays until an operator ends it, unless it has reported only briefly', async () => {
  const { report, forget, causes, state } = cluster();
  await report(0);
  for (const key of ['7', 'test']) await report(600, { key });
  expect([causes(4_200).length, causes(4_201).length, causes(1e8).length]).toEqual([2, 1, 1]);
  const id = state.relays[0]?.id ?? '';
  expect([await forget(id), await forget(id)]).toEqual([{ existed: true }, { existed: false }]);
  expect(causes(4_201)).toEqual([]);
  await expect(forget(NAME)).rejects.toThrow('16 hexadecimal digits');
});

it('a report from a clock that was far ahead hides no silence', async () => {
  const { report, causes } = cluster();
  await report(0);
  await report(1_000);
  expect(causes(100)).toEqual(['no-relay']);
});

it('a cluster without a leader blames no relay for its silence', async () => {
  const { report, state } = cluster();
  await report(0);
  expect(overviewOf(state, [], undefined, 100_000).findings.map(({ runbook }) => runbook)).not.toContain(35);
});

it('limits the outboxes of an identity and of the cluster, and goes on with the known ones', async () => {
  const { report, state } = cluster();
  for (let at = 0; at < 512; at++) {
    await report(0, { key: `${at}` }, `team ${at >> 6}`);
    if (at === 63) await expect(report(0, { key: 'more' }, 'team 0')).rejects.toThrow('64 for each identity');
  }
  await expect(report(0, { key: 'more' }, 'team 9')).rejects.toThrow('512 in all');
  await report(10, { key: '0' }, 'team 0');
  expect(state.relays[0]?.look?.at).toBe(10_000);
  await report(4_000, { key: 'more' }, 'team 0');
  expect(state.relays).toHaveLength(1);
});

it.each([
  [{ name: '' }, 'needs a name'],
  [{ key: '' }, 'needs a key'],
  [{ name: 'n'.repeat(257) }, '256 characters'],
  [waiting(0, { ...STOP, group: 'g'.repeat(257) }), '256 characters'],
  [waiting(0, { ...STOP, code: 'call skip()' }), 'codes and ids'],
  [{ errorCode: '\u001b[2J' }, 'codes and ids'],
  [waiting(0, STOP, STOP, STOP, STOP), '3 stops'],
])('refuses the bad report %#', (fields, text) => expect(cluster().report(0, fields)).rejects.toThrow(text));

it('writes nothing for a quick repeat, or before the upgrade is finished', async () => {
  const [current, earlier] = [cluster(), cluster(FLOOR_LEVEL)];
  await current.report(0);
  const before = [current.state.appliedIndex, earlier.state.appliedIndex];
  await current.report(4);
  await earlier.report(0);
  expect(await earlier.forget('0'.repeat(16))).toEqual({ existed: false });
  expect([current.state.appliedIndex, earlier.state.appliedIndex]).toEqual(before);
});

it('an image keeps the outboxes, and a restore forgets them with a note', async () => {
  const { report, state } = cluster();
  await report(0, waiting(61_000, STOP));
  const copy = new MetaState();
  copy.restore([...state.image()]);
  expect(copy.relays).toMatchObject([{ name: NAME, look: { stops: [STOP] } }]);
  const order = { backup: 'a', nodes: ids(3), labels: new Map(), topics: [] };
  const { tables, notes } = restoredMeta(state.image(), order);
  expect([tables.relays, notes]).toEqual([[], [expect.stringContaining('PostgreSQL outboxes')]]);
});
