import { type IdentityLimits, NO_LIMITS } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { AuditLog } from '../../src/access/audit-log.ts';
import { Caller } from '../../src/access/caller.ts';
import { Quota } from '../../src/access/quota.ts';
import { CALL_TABLE } from '../../src/api/call-table.ts';

const clock = new ManualClock();
const reached = (name: string, retryAfterMs: number) =>
  expect.objectContaining({ reached: { name, retryAfterMs } });

function callerWith(limits: Partial<IdentityLimits>, grants: string[] = []): Caller {
  const identity = {
    name: 'a',
    grants,
    limits: { ...NO_LIMITS, ...limits },
    tokenHash: '',
    createdMs: 0,
  };
  return new Caller(identity, '', new Quota(clock, identity), new AuditLog(1, clock, () => {}));
}

test('only a caller with admin on the topic may delete a group', () => {
  const needs = CALL_TABLE.DeleteGroup.needs({ topic: 't', group: 'g', who: '', why: '' }, {} as never);
  const deleteWith = (...grants: string[]): void => {
    for (const need of needs) callerWith({}, grants).require('DeleteGroup', need);
  };
  expect(() => deleteWith('produce:*', 'read:*', 'consume:*', 'resolve:*', 'admin:other')).toThrow(
    expect.objectContaining({ code: 'PERMISSION_DENIED' }),
  );
  deleteWith('admin:t');
});

test('a refusal names no placeholder if the request has no topic', () => {
  const need = { rights: ['produce'], topic: null } as const;
  expect(() => callerWith({}, ['consume:t']).require('InitProducer', need)).toThrow(
    '"a" may not call InitProducer: it needs the right produce on at least one topic',
  );
});

test.each([
  ['connections', 'connections'],
  ['streams', 'streams'],
  ['requestsInFlight', 'requests_in_flight'],
] as const)('the limit of %s has space again after a release', (what, name) => {
  const caller = callerWith({ [what]: 1 });
  const release = caller.hold('Fetch', what);
  expect(() => caller.hold('Fetch', what)).toThrow(reached(name, 100));
  release();
  caller.hold('Fetch', what);
});

test.each([
  ['messagesPerSecond', 'messages_per_second'],
  ['bytesPerSecond', 'bytes_per_second'],
])('a request above %s passes, and the next one waits for it', (limit, name) => {
  const caller = callerWith({ [limit]: 100 });
  clock.advance(60_000);
  caller.produce('Produce', 300, 300);
  expect(() => caller.hold('Produce', 'requestsInFlight')).toThrow(reached(name, 2_000));
  caller.hold('ListTopics', 'requestsInFlight');
  clock.advance(1_999);
  expect(() => caller.produce('Produce', 1, 1)).toThrow(reached(name, 1));
  clock.advance(1);
  caller.produce('Produce', 1, 1);
});

test('requests are limited, and reads are slowed down', () => {
  const caller = callerWith({ requestsPerSecond: 2, bytesPerSecond: 10 });
  for (let call = 0; call < 3; call++) caller.hold('Fetch', 'streams');
  expect(() => caller.hold('Fetch', 'streams')).toThrow(reached('requests_per_second', 500));
  expect([20, 20, 20].map((bytes) => caller.fetch(bytes))).toEqual([0, 1_000, 3_000]);
});

test.each([
  ['requestsPerSecond', 'requests_per_second'],
  ['requestsInFlight', 'requests_in_flight'],
])("a worker's merges do not count for %s, but those of other callers do", (limit, name) => {
  const mergeOften = (grant: string): Caller => {
    const caller = callerWith({ [limit]: 1 }, [grant]);
    for (let call = 0; call < 10; call++) caller.hold('MergeStates', 'requestsInFlight');
    return caller;
  };
  mergeOften('consume:t').hold('Call', 'requestsInFlight');
  for (const grant of ['resolve:t', 'produce:t'])
    expect(() => mergeOften(grant)).toThrow(reached(name, expect.any(Number)));
});
