import { Writable } from 'node:stream';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { EventResponse } from '../../src/web/event-response.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The visitor takes short texts at once, and a long one only at `take`. */
function setUp() {
  const visitor = { text: '', take: () => {} };
  const socket = { destroyed: false };
  const response = new Writable({
    write(chunk, _, done) {
      visitor.text += chunk;
      if (chunk.length < 100) done();
      else visitor.take = done;
    },
  });
  const events = new EventResponse({ socket }, Object.assign(response, { writeHead: () => {} }));
  return { visitor, socket, response, events };
}

it('sends comments that end no block while the stream is quiet', async () => {
  const { visitor, events } = setUp();
  await vi.advanceTimersByTimeAsync(30_000);
  events.end();
  await events.write('late');
  expect(visitor.text).toBe('retry: 1000\n:\n:\n');
  expect(vi.getTimerCount()).toBe(0);
});

it('waits for a slow visitor, and puts no comment into an event', async () => {
  const { visitor, response, events } = setUp();
  const event = 'x'.repeat(4 * 65_536);
  const writing = events.write(event);
  for (let piece = 0; piece < 4; piece++) {
    await vi.advanceTimersByTimeAsync(59_000);
    expect(response.writableLength).toBe(65_536);
    visitor.take();
  }
  await writing;
  expect(visitor.text).toBe(`retry: 1000\n${event}`);
  expect(events.isOpen).toBe(true);
});

it('disconnects a visitor who takes nothing', async () => {
  const { response, events } = setUp();
  const writing = events.write('x'.repeat(200_000));
  await vi.advanceTimersByTimeAsync(75_000);
  await writing;
  expect([response.destroyed, events.signal.aborted, vi.getTimerCount()]).toEqual([true, true, 0]);
});

it('notices a lost connection of which the response is not told', async () => {
  const { socket, events } = setUp();
  socket.destroyed = true;
  await vi.advanceTimersByTimeAsync(15_000);
  expect([events.signal.aborted, vi.getTimerCount()]).toEqual([true, 0]);
});
