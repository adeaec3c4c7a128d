import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { CONNECTIONS_MAX, ConnectionPool, IDLE_MILLISECONDS } from '../../src/connection/connection-pool.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A connection that allows 8 calls takes 7 streams. */
function setUp(streams: number, callsMax = 8) {
  const closed: number[] = [];
  let count = 0;
  const connect = () => {
    const id = count++;
    return { id, close: () => void closed.push(id) };
  };
  const pool = new ConnectionPool({ address: 'n:1', first: connect(), connect, callsMax: () => callsMax });
  const reservations = Array.from({ length: streams }, () => pool.reserve());
  const ids = reservations.map((reservation) => reservation.connection().id);
  return { pool, reservations, ids, closed };
}

it('leaves space for calls on each connection, and uses a released place again', () => {
  const { pool, reservations, ids } = setUp(8);
  expect(ids).toEqual([0, 0, 0, 0, 0, 0, 0, 1]);
  reservations[0]?.release();
  reservations[0]?.release();
  expect([pool.reserve().connection().id, pool.reserve().connection().id]).toEqual([0, 1]);
});

it('closes an added connection when it has been idle, but never the first', () => {
  const { reservations, closed } = setUp(15);
  for (const reservation of reservations.slice(0, 14)) reservation.release();
  expect(closed).toEqual([]);
  vi.advanceTimersByTime(IDLE_MILLISECONDS);
  expect(closed).toEqual([1]);
});

it('keeps an idle connection that gets a stream again', () => {
  const { pool, reservations, closed } = setUp(8);
  reservations[7]?.release();
  expect(pool.reserve().connection().id).toBe(1);
  vi.advanceTimersByTime(IDLE_MILLISECONDS);
  expect(closed).toEqual([]);
});

it('refuses a stream when all connections are full', () => {
  const { pool } = setUp(7 * CONNECTIONS_MAX);
  expect(() => pool.reserve().connection()).toThrow(expect.objectContaining({ code: 'OVERLOADED' }));
});

it('adds no connection after it was closed', () => {
  const { pool, closed } = setUp(8);
  pool.close();
  expect([closed, pool.reserve().connection().id]).toEqual([[1], 0]);
});

it('fills the first connection up to two calls if a further one fails', () => {
  const { reservations, closed } = setUp(31, 32);
  const added = reservations.slice(28);
  expect(added.map((reservation) => reservation.fallBack())).toEqual([true, true, false]);
  expect(added.map((reservation) => reservation.connection().id)).toEqual([0, 0, 1]);
  added[2]?.release();
  vi.advanceTimersByTime(IDLE_MILLISECONDS);
  expect(closed).toEqual([1]);
});
