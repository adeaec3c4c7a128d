import { EventEmitter } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { RefusalError } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { serveRequestsInTurn } from '../../src/server/requests-in-turn.ts';

/** Answers each request twice. The request `slow` waits until the stream is aborted. */
function served() {
  const written: string[] = [];
  const call = Object.assign(new EventEmitter(), { write: (response: string) => written.push(response) });
  const outlet = { add() {}, close() {}, async writable() {}, async empty() {} };
  const controller = new AbortController();
  const control = { controller, openOutlet: () => outlet as never };
  const ended = serveRequestsInTurn<string, string>(
    call as never,
    control,
    async function* (request, signal) {
      if (request === 'wrong') throw new RefusalError('UNKNOWN_TOPIC', 'no such topic');
      if (request === 'slow') await new Promise((resolve) => signal.addEventListener('abort', resolve));
      yield* [`${request}1`, `${request}2`];
    },
  ).then(
    () => 'OK',
    ({ code }: RefusalError) => code,
  );
  const send = async (...requests: string[]) => {
    for (const request of requests) {
      call.emit('data', request);
      await turn();
    }
  };
  return { call, controller, ended, send, written };
}

test('answers one request after the other, also the one that comes with the end', async () => {
  const { call, ended, send, written } = served();
  await send('a');
  call.emit('data', 'b');
  call.emit('end');
  expect(await ended).toBe('OK');
  expect(written).toEqual(['a1', 'a2', 'b1', 'b2']);
});

test('the first refusal ends the stream', async () => {
  const { ended, send, written } = served();
  await send('a', 'wrong', 'b');
  expect(await ended).toBe('UNKNOWN_TOPIC');
  expect(written).toEqual(['a1', 'a2']);
});

test('a request that cannot be decoded ends the stream', async () => {
  const { call, ended } = served();
  call.emit('data', new RefusalError('INVALID_REQUEST', 'unknown field'));
  expect(await ended).toBe('INVALID_REQUEST');
});

test('keeps at most one request that waits for its turn', async () => {
  const { ended, send, written } = served();
  await send('slow', 'a', 'b');
  expect(await ended).toBe('INVALID_REQUEST');
  expect(written).toEqual([]);
});

test('an idle stream ends when its client cancels it, and when the node shuts down', async () => {
  const [cancelled, stopped] = [served(), served()];
  await Promise.all([cancelled.send('a'), stopped.send('a')]);
  cancelled.call.emit('cancelled');
  stopped.controller.abort(new RefusalError('SHUTTING_DOWN', 'this node is shutting down'));
  expect([await cancelled.ended, await stopped.ended]).toEqual(['OK', 'SHUTTING_DOWN']);
});
