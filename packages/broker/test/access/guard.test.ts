import { once } from 'node:events';
import { Socket } from 'node:net';
import { hashToken, NO_LIMITS } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { AuditLog } from '../../src/access/audit-log.ts';
import { Guard } from '../../src/access/guard.ts';

const IDENTITY = { name: 'a', grants: ['consume:t'], limits: NO_LIMITS, tokenHash: 'h', createdMs: 7 };
const ORIGIN = { name: 'a', createdMs: 7, address: '::1' };

function guarded() {
  const clock = new ManualClock();
  const identities = new Map([['a', IDENTITY]]);
  const audit = new AuditLog(1, clock, () => {});
  const guard = new Guard({ clock, audit, secured: true, bootstrapHashes: () => [] });
  const withToken = (hash: string) => [...identities.values()].find(({ tokenHash }) => tokenHash === hash);
  const table = { named: identities.get.bind(identities), withToken, revokedName: () => '' };
  guard.lookUpIn({ identities: () => table, catchUp: async () => {} });
  return { clock, identities, guard };
}

test('a revocation ends an open relayed stream, although the relaying node has not heard of it', () => {
  const { clock, identities, guard } = guarded();
  const ends: string[] = [];
  guard.admitRelayed({ ...ORIGIN }, () => ends.push('a stream that has ended')).release();
  const { caller, release } = guard.admitRelayed({ ...ORIGIN }, ({ code }) => {
    ends.push(code);
    release();
  });
  clock.advance(1_000);
  expect([caller.identity, ends]).toEqual([IDENTITY, []]);
  identities.delete('a');
  clock.advance(1_000);
  expect(ends).toEqual(['UNAUTHENTICATED']);
});

test.each([
  ['an earlier owner of the name', { createdMs: 6 }],
  ['an unknown identity', { name: 'b' }],
  ['a caller without credentials', { name: '', createdMs: 0 }],
])('a secured node serves no relayed stream of %s', (_, changes) => {
  const admit = () => guarded().guard.admitRelayed({ ...ORIGIN, ...changes }, () => {});
  expect(admit).toThrow(expect.objectContaining({ code: 'NOT_READY' }));
});

test('a retired connection gives way to a new one, but only at the limit of its own identity', async () => {
  const { guard, identities } = guarded();
  const limits = { ...NO_LIMITS, connections: 2 };
  for (const name of ['a', 'b'])
    identities.set(name, { ...IDENTITY, name, limits, tokenHash: hashToken(name) });
  const connect = async (token: string): Promise<Socket> => {
    const socket = new Socket();
    await guard.identify(socket, `Bearer ${token}`, 'ListTopics');
    return socket;
  };
  const [other, old] = [await connect('b'), await connect('a')];
  guard.retired(other);
  guard.retired(old);
  const second = await connect('a');
  expect(old.destroyed).toBe(false);
  await connect('a');
  expect([old, second, other].map(({ destroyed }) => destroyed)).toEqual([true, false, false]);
  await once(old, 'close');
  await expect(connect('a')).rejects.toMatchObject({ code: 'LIMIT_EXCEEDED' });
});
