import type { Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { DecodeError } from '@seriatim/bytes';
import type { Clock } from '@seriatim/multiraft';
import { CLUSTER_HEADER, type FailureListener, RefusalError } from '@seriatim/protocol';
import type { Guard } from '../access/guard.ts';
import { methodAt, refusalHeaders } from './call-headers.ts';
import {
  EMPTY_SETTINGS,
  HEADER_BYTES_MAX,
  headerBlock,
  type OpeningCall,
  OpeningReader,
} from './opening-reader.ts';

/** A client with credentials must acknowledge the settings within this time. */
const ACKNOWLEDGE_MILLISECONDS = 10_000;
/** After its first refusal, a connection has this long to bring a call with valid credentials. */
const REFUSED_MILLISECONDS = 1_000;
/** A client gets this long to read the end of its connection. */
const END_MILLISECONDS = 2_000;
/** Most calls that a connection is refused, and most checks of credentials that they may cause. */
const REFUSALS_MAX = 256;
const CHECKS_MAX = 16;
/** For this time, calls with the same credentials get the same refusal without a new check. */
const SAME_REFUSAL_MILLISECONDS = 100;

interface FirstCallOptions {
  readonly clock: Clock;
  readonly guard: Guard;
  readonly onFailure: FailureListener;
}

interface Refusal {
  readonly error: unknown;
  readonly block: Buffer;
  readonly until: number;
}

/**
 * Checks the credentials of a connection's first calls, before Node's HTTP/2 sees the connection.
 * That is native code, and an attacker has made it abort the process.
 *
 * Resolves with true when a call has valid ones; the socket then gives its bytes again. Each call
 * before it gets its refusal here. If none comes, this ends the connection. The port still checks
 * every call.
 */
export async function checkFirstCall(
  socket: Socket,
  onAuthenticated: () => void,
  options: FirstCallOptions,
): Promise<boolean> {
  const reader = new OpeningReader();
  socket.write(EMPTY_SETTINGS);
  if (!(await refuseUntilValid(socket, reader, options))) {
    if (socket.writable) socket.end(reader.goAway()).resume();
    setTimeout(() => socket.destroy(), END_MILLISECONDS).unref();
    return false;
  }
  onAuthenticated();
  const timer = setTimeout(() => socket.destroy(), ACKNOWLEDGE_MILLISECONDS);
  await readUntil(socket, reader, () => (reader.isAcknowledged ? true : null));
  // HTTP/2 bypasses the socket's queue. Node aborts if one of our writes is still under way.
  while (!socket.destroyed && socket.writableLength > 0) await pause(1);
  clearTimeout(timer);
  if (!socket.readable) socket.destroy();
  else socket.unshift(reader.replay());
  return !socket.destroyed;
}

/** Resolves with false if the connection has ended, or has reached a limit. */
async function refuseUntilValid(
  socket: Socket,
  reader: OpeningReader,
  { clock, guard, onFailure }: FirstCallOptions,
): Promise<boolean> {
  const refusals = new Map<string, Refusal>();
  const refuse = (call: OpeningCall, name: string, { error, block }: Refusal): void => {
    onFailure(name, error);
    if (socket.writable) socket.write(reader.refuse(call, block));
  };
  const refusalOf = (error: unknown): Refusal => ({
    error,
    block: headerBlock(refusalHeaders(error)),
    until: clock.now() + SAME_REFUSAL_MILLISECONDS,
  });
  let timeout: AbortSignal | undefined;
  for (let [refused, checks] = [0, 0]; refused < REFUSALS_MAX; refused++) {
    const call = await readUntil(socket, reader, () => reader.nextCall(), timeout);
    if (call === null) return false;
    const { name } = methodAt(call.headers?.get(':path'));
    if (call.headers === null) {
      const message = `until a connection has shown valid credentials, a call may have ${HEADER_BYTES_MAX} bytes of headers`;
      refuse(call, name, refusalOf(new RefusalError('INVALID_REQUEST', message)));
      return false;
    }
    const authorization = call.headers.get('authorization');
    const cluster = call.headers.get(CLUSTER_HEADER);
    const key = JSON.stringify([authorization, cluster]);
    let refusal = refusals.get(key);
    if (refusal === undefined || refusal.until < clock.now()) {
      if (++checks > CHECKS_MAX) return false;
      refusal = await guard.identify(socket, authorization, name, cluster).then(() => undefined, refusalOf);
      if (refusal === undefined) return true;
      refusals.set(key, refusal);
    }
    refuse(call, name, refusal);
    timeout ??= AbortSignal.timeout(REFUSED_MILLISECONDS);
  }
  return false;
}

/** Reads until `find` has a result. Resolves with null if the connection or the time ends first. */
function readUntil<Result>(
  socket: Socket,
  reader: OpeningReader,
  find: () => Result | null,
  timeout?: AbortSignal,
): Promise<Result | null> {
  return new Promise((resolve) => {
    const look = (): void => {
      let result: Result | null = null;
      try {
        for (let chunk = socket.read(); chunk !== null; chunk = socket.read()) {
          const answers = reader.push(chunk);
          if (answers.length > 0) socket.write(answers);
        }
        result = find();
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        socket.destroy();
      }
      if (!socket.destroyed && result === null && timeout?.aborted !== true) return;
      socket.off('readable', look).off('close', look);
      timeout?.removeEventListener('abort', look);
      resolve(socket.destroyed ? null : result);
    };
    socket.on('readable', look).on('close', look);
    timeout?.addEventListener('abort', look);
    look();
  });
}
