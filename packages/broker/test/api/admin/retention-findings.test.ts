import { expect, test } from 'vitest';
import { retentionFindings } from '../../../src/api/admin/retention-findings.ts';
import type { ReportedSubscription } from '../../../src/api/admin/subscription-findings.ts';
import type { KeptMessages } from '../../../src/contracts/repair.ts';

type Figures = Partial<ReportedSubscription>;

function findingsOf(kept: Partial<KeptMessages>, figures: Figures = {}, canExpire = true) {
  const one = { topic: 't', name: 's', paused: false, consumers: 1, oldestUnsettledMs: 8_000, ...figures };
  const all = { ...one, kept: { overdue: 0, sizeRatio: 0, ...kept } };
  return [...retentionFindings(all as ReportedSubscription, canExpire)];
}

test.each<[Partial<KeptMessages>, Figures, string, string]>([
  [{ state: 'ready' }, { consumers: 0 }, 'Start its worker.', 'subscription delete t s'],
  [{ state: 'ready' }, {}, 'workers are behind', 'subscription lag t s'],
  [{ state: 'parked' }, {}, 'parked group.', 'group resolve t s g --retry'],
  [{ state: 'parked' }, { consumers: 0 }, 'and start a worker', 'group resolve t s g --retry'],
  [{ state: 'parked', group: '' }, {}, 'parked group', 'group causes t s'],
  [{ state: 'parked', group: "it's $(x)" }, {}, 'parked group', `group resolve t s 'it'\\''s $(x)' --retry`],
  [{ state: 'parked', group: '--discard' }, {}, 'parked group', 'group resolve --retry -- t s --discard'],
  [{ state: 'paused' }, { paused: true }, 'It is paused', 'subscription resume t s'],
  [{ state: 'paused' }, {}, 'group is paused', 'subscription resume t s --group g'],
  [{ state: 'ready' }, { oldest: { blocked: 8_000 } }, 'is blocked', 'group explain t s g'],
  [{ state: 'retrying' }, {}, 'is retrying', 'group explain t s g'],
  [{ group: undefined }, { consumers: 0 }, 'Start its worker.', 'subscription delete t s'],
])('gives the remedy for %j with %j', (kept, figures, remedy, command) => {
  const [{ advice } = { advice: '' }] = findingsOf({ sizeRatio: 0.5, group: 'g', ...kept }, figures);
  expect(advice).toContain(remedy);
  expect(advice.split(': npx seriatim ')[1]).toBe(command);
});

test('warns from half of the size limit on, and is critical while producers are refused', () => {
  expect(findingsOf({ sizeRatio: 0.49 })).toEqual([]);
  expect(findingsOf({ sizeRatio: 0.95 })).toMatchObject([
    { critical: false, problem: 'Subscription s of t holds back 95 % of the size limit.' },
  ]);
  expect(findingsOf({ sizeRatio: 1, overdue: 2, group: 'g', refuses: true })).toMatchObject([
    {
      critical: true,
      problem:
        'Subscription s of t holds back 100 % of the size limit and keeps 2 messages beyond the retention. Its oldest unsettled message is of group "g". Producers are refused with BACKLOG_FULL.',
    },
  ]);
});

test('offers only the other ways that fit', () => {
  const ways = (...given: Parameters<typeof findingsOf>) =>
    findingsOf(...given)[0]?.advice.match(/--retention-bytes|--expire-after|Disk space/g);
  expect(ways({ sizeRatio: 1, refuses: true })).toEqual(['--retention-bytes', '--expire-after']);
  expect(ways({ overdue: 1, refuses: true }, {}, false)).toEqual(['Disk space']);
});

test.each<[KeptMessages['state'], Figures, number]>([
  ['ready', {}, 0],
  ['retrying', {}, 0],
  ['ready', { oldestUnsettledMs: 600_001 }, 1],
  ['ready', { consumers: 0 }, 1],
  ['parked', {}, 1],
  ['paused', {}, 1],
])('a %s group beyond a short retention, with %j, has %i findings', (state, figures, findings) => {
  expect(findingsOf({ overdue: 3, state }, figures)).toHaveLength(findings);
});
