import type { ServerHttp2Stream } from 'node:http2';
import { promisify } from 'node:util';
import { gunzip, gunzipSync, inflate, inflateSync } from 'node:zlib';
import { type ServerInterceptingCallInterface, status } from '@grpc/grpc-js';
import { GRPC_MESSAGE_BYTES_MAX } from '@seriatim/protocol';
import { FairSet } from '../runtime/fair-set.ts';
import { type ArrivingRequests, HEAD_BYTES } from './arriving-requests.ts';

/** A request up to this size, before and after, is inflated at once. */
const SMALL_BYTES_MAX: number = 32 * 1024;
/** Each such piece of a larger request takes one turn of the event loop. */
const PIECE_BYTES: number = 256 * 1024;

const ENCODINGS = new Map([
  ['gzip', { now: gunzipSync, later: promisify(gunzip) }],
  ['deflate', { now: inflateSync, later: promisify(inflate) }],
]);

/** Private parts of a call in grpc-js 1.14. `message` begins with gRPC's five bytes. */
interface InnerCall {
  readonly stream: ServerHttp2Stream;
  readonly incomingEncoding: string;
  decompressMessage(message: Buffer, encoding: string): Buffer | Promise<Buffer>;
}

/** A request that no handler has taken yet. */
interface Held {
  release: () => void;
}

/**
 * Inflates requests in place of grpc-js, which would inflate all of them at once. Large ones are
 * inflated one at a time, and calls take turns. A request counts as arriving, with its real size,
 * until its handler has it.
 */
export class CompressedRequests {
  readonly #arriving: ArrivingRequests;
  /** The oldest first. */
  readonly #held = new WeakMap<ServerHttp2Stream, Held[]>();
  readonly #waiting = new FairSet<() => Promise<void>>(Number.POSITIVE_INFINITY);
  #isInflating = false;
  #lastCall = 0;

  constructor(arriving: ArrivingRequests) {
    this.#arriving = arriving;
  }

  /** Takes over a call that names an encoding. If it `isFollowed`, call {@link taken}. */
  watch(call: ServerInterceptingCallInterface, isFollowed: boolean): void {
    const inner = call as unknown as InnerCall;
    const { stream } = inner;
    const zlib = ENCODINGS.get(inner.incomingEncoding);
    if (zlib === undefined) return;
    const owner = String(++this.#lastCall);
    const all: Held[] = [];
    this.#held.set(stream, all);
    const jobs = new Set<() => Promise<void>>();
    const releaseAll = (): void => {
      for (const { release } of all.splice(0)) release();
    };
    stream.once('close', () => {
      releaseAll();
      for (const job of jobs) this.#waiting.delete(owner, job);
    });
    // The handler of a single request starts when that is inflated and the client has ended.
    const releaseIfComplete = (): void => {
      if (!isFollowed && stream.readableEnded && jobs.size === 0) releaseAll();
    };
    stream.once('end', releaseIfComplete);
    inner.decompressMessage = (message, encoding) => {
      // Reflection takes each request of its stream at once.
      if (!isFollowed && jobs.size === 0) releaseAll();
      const body = message.subarray(HEAD_BYTES);
      const small = encoding === 'identity' ? body : inflateSmall(zlib.now, body);
      const held = { release: this.#arriving.hold(stream, (small ?? body).length) };
      all.push(held);
      if (small !== null) return small;
      return new Promise((resolve, reject) => {
        const job = async (): Promise<void> => {
          try {
            const options = { chunkSize: PIECE_BYTES, maxOutputLength: GRPC_MESSAGE_BYTES_MAX };
            const bytes = await zlib.later(body, options);
            held.release();
            held.release = this.#arriving.hold(stream, bytes.length);
            resolve(bytes);
          } catch (error) {
            reject(statusOf(error));
          }
          jobs.delete(job);
          releaseIfComplete();
        };
        jobs.add(job);
        this.#waiting.add(owner, job);
        void this.#inflateWaiting();
      });
    };
  }

  /** The handler of a stream of requests has taken the next one. */
  taken(stream: ServerHttp2Stream): void {
    this.#held.get(stream)?.shift()?.release();
  }

  async #inflateWaiting(): Promise<void> {
    if (this.#isInflating) return;
    this.#isInflating = true;
    for (let job = this.#waiting.take(); job !== undefined; job = this.#waiting.take()) await job();
    this.#isInflating = false;
  }
}

/** Null if the request is large or damaged. */
function inflateSmall(now: typeof gunzipSync, body: Buffer): Buffer | null {
  if (body.length > SMALL_BYTES_MAX) return null;
  try {
    // The result is a part of a buffer of 16 KiB. A copy holds only the bytes that are counted.
    return Buffer.from(now(body, { maxOutputLength: SMALL_BYTES_MAX }));
  } catch {
    return null;
  }
}

/** grpc-js ends the call with this status. */
const statusOf = (error: unknown): { readonly code: status; readonly details: string } =>
  (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE'
    ? {
        code: status.RESOURCE_EXHAUSTED,
        details: `the request inflates to more than ${GRPC_MESSAGE_BYTES_MAX} bytes`,
      }
    : { code: status.INTERNAL, details: 'the compressed request is damaged' };
