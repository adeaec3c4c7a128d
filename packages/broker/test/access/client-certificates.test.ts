import { expect, test } from 'vitest';
import { ClientCertificates } from '../../src/access/client-certificates.ts';

test('a renewed process does not hide another one with the old certificate', () => {
  const clients = new ClientCertificates({ now: () => 0 });
  const leave = clients.use('shop', 10);
  clients.use('shop', 99);
  expect(clients.soonest()).toEqual([{ name: 'shop', expiresAt: 10 }]);
  leave();
  expect(clients.soonest()).toEqual([{ name: 'shop', expiresAt: 99 }]);
});

test('a client that has left counts for a day, unless it is revoked', () => {
  let hours = 0;
  const clients = new ClientCertificates({ now: () => hours * 3_600_000 });
  clients.use('connected', 1);
  for (const name of ['daily', 'revoked']) clients.use(name, 2)();
  const listed: string[][] = [];
  for (hours of [24, 26]) {
    clients.prune((name) => name !== 'revoked');
    listed.push(clients.soonest().map(({ name }) => name));
  }
  expect(listed).toEqual([['connected', 'daily'], ['connected']]);
});

test('only the 20 clients that expire first are reported', () => {
  const clients = new ClientCertificates({ now: () => 0 });
  for (let end = 999; end >= 0; end--) clients.use(`client-${end}`, end);
  expect(clients.soonest().map(({ expiresAt }) => expiresAt)).toEqual([...Array(20).keys()]);
});
