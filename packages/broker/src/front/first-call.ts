import type { Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { DecodeError } from '@seriatim/bytes';
import type { FailureListener } from '@seriatim/protocol';
import type { Guard } from '../access/guard.ts';
import { methodAt, refusalHeaders } from './call-headers.ts';
import { EMPTY_SETTINGS, OpeningReader } from './opening-reader.ts';

/** A client with credentials must acknowledge the settings within this time. */
const ACKNOWLEDGE_MILLISECONDS = 10_000;
/** A client gets this long to read its refusal. */
const REFUSAL_MILLISECONDS = 2_000;

/**
 * Checks the credentials of a connection's first call, before Node's HTTP/2 sees the connection.
 * That is native code, and an attacker has made it abort the process.
 *
 * Resolves with true if they are valid; the socket then gives its bytes again. Otherwise this
 * answers the call and ends the connection. The port still checks every call.
 */
export async function checkFirstCall(
  socket: Socket,
  onAuthenticated: () => void,
  { guard, onFailure }: { readonly guard: Guard; readonly onFailure: FailureListener },
): Promise<boolean> {
  const reader = new OpeningReader();
  socket.write(EMPTY_SETTINGS);
  if (!(await readUntil(socket, reader, () => reader.headers !== null))) return false;
  const { name } = methodAt(reader.headers?.get(':path'));
  try {
    await guard.identify(socket, reader.headers?.get('authorization'), name);
  } catch (error) {
    onFailure(name, error);
    socket.end(reader.refusal(refusalHeaders(error))).resume();
    setTimeout(() => socket.destroy(), REFUSAL_MILLISECONDS).unref();
    return false;
  }
  onAuthenticated();
  const timer = setTimeout(() => socket.destroy(), ACKNOWLEDGE_MILLISECONDS);
  await readUntil(socket, reader, () => reader.isAcknowledged);
  // HTTP/2 bypasses the socket's queue. Node aborts if one of our writes is still under way.
  while (!socket.destroyed && socket.writableLength > 0) await pause(1);
  clearTimeout(timer);
  if (!socket.readable) socket.destroy();
  else socket.unshift(reader.replay());
  return !socket.destroyed;
}

/** Resolves with false if the connection has ended. */
function readUntil(socket: Socket, reader: OpeningReader, isDone: () => boolean): Promise<boolean> {
  return new Promise((resolve) => {
    const look = (): void => {
      try {
        for (let chunk = socket.read(); chunk !== null; chunk = socket.read()) {
          const answers = reader.push(chunk);
          if (answers.length > 0) socket.write(answers);
        }
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        socket.destroy();
      }
      if (!socket.destroyed && !isDone()) return;
      socket.off('readable', look).off('close', look);
      resolve(!socket.destroyed);
    };
    socket.on('readable', look).on('close', look);
    look();
  });
}
