import { setTimeout as sleep } from 'node:timers/promises';
import { RefusalError } from '@seriatim/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { SilenceCheck } from '../../../src/connection/silence-check.ts';
import { UnreachableError } from '../../../src/contracts/error.ts';
import type { BrokerConnection } from '../../../src/contracts/ports.ts';

const answer = async () => ({});
const silent = () => new Promise(() => {});
const unreachable = () => Promise.reject(new UnreachableError('PEER_UNREACHABLE', 'no connection'));

function setUp(nodes: Record<string, () => Promise<unknown>>) {
  const [asked, closed]: [string[], string[]] = [[], []];
  const connectionTo = (address: string) =>
    ({
      call: nodes[address],
      ready: () => nodes[address] !== unreachable,
      close: () => closed.push(address),
    }) as unknown as BrokerConnection;
  const check = new SilenceCheck((address) => {
    asked.push(address);
    return connectionTo(address);
  });
  const connections = Object.keys(nodes).map((address) => {
    const connection = connectionTo(address);
    check.add(connection, address);
    return connection;
  });
  const close = (): void => {
    for (const connection of connections) check.remove(connection);
  };
  onTestFinished(close);
  return { check, asked, closed, close };
}

it('keeps its probe after the verdict, until the client closes', async () => {
  const refusal = () => Promise.reject(new RefusalError('OVERLOADED', 'busy'));
  const { check, closed, close } = setUp({ a: silent, b: refusal });
  expect(await check.isFrozen('a')).toBe(true);
  expect(closed).toEqual(['b']);
  close();
  expect(closed).toEqual(['b', 'a']);
});

it('waits for another node that answers late', async () => {
  const { check } = setUp({ a: silent, b: () => sleep(600, {}) });
  expect(await check.isFrozen('a')).toBe(true);
});

it('asks two connected addresses, and rests after the node has answered', async () => {
  const { check, asked } = setUp({ a: answer, b: unreachable, c: answer, d: answer, e: answer });
  expect([await check.isFrozen('a'), await check.isFrozen('a')]).toEqual([false, false]);
  expect(asked).toEqual(['c', 'd', 'a']);
});

it('asks nobody if the client has one address', async () => {
  const { check, asked } = setUp({ a: silent });
  expect(await check.isFrozen('a')).toBe(false);
  expect(asked).toEqual([]);
});
