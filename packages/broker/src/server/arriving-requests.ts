import { constants, type ServerHttp2Stream } from 'node:http2';
import type { Clock } from '@seriatim/multiraft';

/**
 * A stream must begin its first request within this time, milliseconds. A connection with an open
 * stream is never closed for a new one, so silent streams could lock everybody out.
 */
const FIRST_BYTE_MILLISECONDS = 5_000;
/** A request is cancelled when no more of it has come for this time, milliseconds. */
const SILENT_MILLISECONDS = 60_000;
/**
 * While other requests of its connection arrive, a request may be waiting behind them. It then gets
 * this long instead, milliseconds. A connection's window of 8 MiB takes 262 s at 256 kbit/s.
 */
const BEHIND_OTHERS_MILLISECONDS = 300_000;
const LOOK_MILLISECONDS = 1_000;
/** Before each message gRPC sends one byte of flags and four of length. */
export const HEAD_BYTES = 5;
/**
 * Above the limit, the oldest requests are reset until the others hold only this part of it. So an
 * attacker must send an eighth of the limit to cause the next walk through all requests.
 */
const KEPT_PART = 7 / 8;

/** When the last bytes of any request came on a connection. */
export interface Inflow {
  heardAt: number;
}

interface Arriving {
  readonly stream: ServerHttp2Stream;
  readonly connection: Inflow;
  bytes: number;
  heardAt: number;
  /** How long it may be silent, milliseconds. */
  patience: number;
}

/**
 * Limits the memory of requests that are still arriving, and ends those that stand still. grpc-js
 * buffers them without a limit. A request may take any time as long as its bytes move.
 */
export class ArrivingRequests {
  readonly #clock: Clock;
  readonly #bytesMax: number;
  /** The oldest first. */
  readonly #arriving = new Set<Arriving>();
  readonly #evicted = new WeakSet<ServerHttp2Stream>();
  #bytes = 0;
  #cancelLook: () => void = () => {};

  constructor(clock: Clock, bytesMax: number) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
  }

  /** Counts the bytes of a call with one request until the client has sent all of them. */
  watch(stream: ServerHttp2Stream, connection: Inflow): void {
    const request = this.#begin(stream, connection, SILENT_MILLISECONDS);
    stream.on('data', (chunk: Buffer) => this.#heard(request, request.bytes + chunk.length));
    stream.once('end', () => this.#arrived(request)).once('close', () => this.#arrived(request));
  }

  /**
   * The same for a call with a stream of requests, which may stay open between them. After the
   * first one, a request may be silent for `patience` milliseconds.
   */
  watchEach(stream: ServerHttp2Stream, connection: Inflow, patience: number = SILENT_MILLISECONDS): void {
    const message = new MessageBytes();
    const request = this.#begin(stream, connection, FIRST_BYTE_MILLISECONDS);
    stream.on('data', (chunk: Buffer) => {
      request.patience = Math.max(request.patience, SILENT_MILLISECONDS);
      if (message.push(chunk)) {
        this.#arrived(request);
        request.patience = patience;
      }
      this.#heard(request, message.bytes);
    });
    stream.once('close', () => this.#arrived(request));
  }

  /** Counts a request that waits for its handler, until the returned function is called. */
  hold(stream: ServerHttp2Stream, bytes: number): () => void {
    const request = { stream, connection: { heardAt: 0 }, bytes: 0, heardAt: 0, patience: Infinity };
    this.#heard(request, bytes);
    return () => this.#arrived(request);
  }

  /** True if the call is about to be reset for lack of memory. Its request must not be applied. */
  isEvicted(stream: ServerHttp2Stream): boolean {
    return this.#evicted.has(stream);
  }

  /** From now on, ends requests that stand still. */
  start(): void {
    const now = this.#clock.now();
    for (const request of this.#arriving) {
      const { stream, connection, heardAt, patience } = request;
      if (now - heardAt < patience) continue;
      if (now - connection.heardAt < patience && now - heardAt < BEHIND_OTHERS_MILLISECONDS) continue;
      this.#arrived(request);
      const isUnused = patience === FIRST_BYTE_MILLISECONDS;
      stream.close(isUnused ? constants.NGHTTP2_REFUSED_STREAM : constants.NGHTTP2_CANCEL);
    }
    this.#cancelLook = this.#clock.after(LOOK_MILLISECONDS, () => this.start());
  }

  stop(): void {
    this.#cancelLook();
  }

  #begin(stream: ServerHttp2Stream, connection: Inflow, patience: number): Arriving {
    const request = { stream, connection, bytes: 0, heardAt: this.#clock.now(), patience };
    if (!stream.closed) this.#arriving.add(request);
    return request;
  }

  /** The request has `bytes` now. */
  #heard(request: Arriving, bytes: number): void {
    request.heardAt = request.connection.heardAt = this.#clock.now();
    if (bytes === 0 || request.stream.closed || this.#evicted.has(request.stream)) return;
    this.#arriving.add(request);
    this.#bytes += bytes - request.bytes;
    request.bytes = bytes;
    if (this.#bytes > this.#bytesMax) this.#makeSpace();
  }

  /** Resets the oldest requests that hold memory. */
  #makeSpace(): void {
    for (const request of this.#arriving) {
      const { stream, bytes } = request;
      if (bytes === 0) continue;
      this.#arrived(request);
      this.#evicted.add(stream);
      // gRPC reports this as UNAVAILABLE, so the client may retry the call.
      this.#clock.soon(() => stream.close(constants.NGHTTP2_REFUSED_STREAM));
      if (this.#bytes <= this.#bytesMax * KEPT_PART) return;
    }
  }

  #arrived(request: Arriving): void {
    this.#arriving.delete(request);
    this.#bytes -= request.bytes;
    request.bytes = 0;
  }
}

/** Counts the bytes of the incomplete message at the end of a stream. */
export class MessageBytes {
  /** Bytes of the incomplete message; 0 if all messages are complete. */
  bytes = 0;
  #length = 0;

  /** Returns true if the chunk completed a message. */
  push(chunk: Buffer): boolean {
    let completed = false;
    let at = 0;
    while (at < chunk.length) {
      if (this.bytes < HEAD_BYTES) {
        const byte = chunk[at++] as number;
        this.#length = this.bytes++ === 0 ? 0 : this.#length * 0x100 + byte;
      } else {
        const taken = Math.min(HEAD_BYTES + this.#length - this.bytes, chunk.length - at);
        this.bytes += taken;
        at += taken;
      }
      if (this.bytes >= HEAD_BYTES && this.bytes === HEAD_BYTES + this.#length) {
        this.bytes = 0;
        completed = true;
      }
    }
    return completed;
  }
}
