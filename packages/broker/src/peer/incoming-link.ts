import type { Socket } from 'node:net';
import type { Channel, NodeId } from '@seriatim/multiraft';
import { runningTimeout } from '../runtime/running-timeout.ts';
import type { ClusterSecrets } from './cluster-secret.ts';
import { FrameReader, framed } from './frame-reader.ts';
import {
  decodeHello,
  decodeLinkRequest,
  encodeHello,
  encodeLinkAnswer,
  HELLO_BYTES,
  type Hello,
  type Hellos,
  type LinkAnswer,
  type LinkRequest,
  NOT_PROVED,
  SIGNED_BYTES_MAX,
  sign,
  verify,
} from './handshake.ts';
import { PROGRESS_FRAME } from './outgoing-link.ts';
import type { PeerLimits } from './peer-limits.ts';

/** A peer that has proved that it knows the secret, and what it says of itself. */
export type Caller = Hello & LinkRequest;

/** What the owner of an incoming link is asked and told. */
export interface IncomingLinkEvents {
  /** What to answer to a caller. */
  readonly decide: (caller: Caller) => Promise<LinkAnswer>;
  /** The caller was accepted for frames. */
  readonly opened: (caller: Caller) => void;
  readonly frame: (from: Caller & { readonly purpose: Channel }, frame: Uint8Array) => void;
  /** Bytes came in, before they are cut into frames. */
  readonly received: (bytes: number) => void;
  /**
   * `caller` is null when it did not prove itself; `reason` is null when the peer closed in order.
   */
  readonly closed: (caller: Caller | null, reason: string | null) => void;
}

/** The node that was dialled. A caller may prove any of its secrets. */
interface Acceptor {
  readonly node: NodeId;
  readonly secrets: () => ClusterSecrets;
}

/** How far a connection has come. */
type Phase =
  | { readonly type: 'hello' | 'deciding' | 'closing' }
  | { readonly type: 'request'; readonly hello: Hello; readonly hellos: Hellos }
  | { readonly type: 'open'; readonly caller: Caller & { readonly purpose: Channel } };

/**
 * A connection that another side dialled. The other side first proves that it knows the secret. Its
 * request is then accepted or refused. After that, its frames are handed on. Garbage and silence
 * close only the connection itself.
 *
 * Lives as long as its socket.
 */
export class IncomingLink {
  readonly #socket: Socket;
  readonly #events: IncomingLinkEvents;
  readonly #limits: PeerLimits;
  readonly #identity: Acceptor;
  readonly #reader: FrameReader;
  readonly #endTimeout: () => void;
  #phase: Phase = { type: 'hello' };
  #caller: Caller | null = null;
  #looks: NodeJS.Timeout | null = null;
  #looksWithoutProgress = 0;
  #receivedSinceLook = false;
  #reason: string | null = null;

  constructor(socket: Socket, limits: PeerLimits, identity: Acceptor, events: IncomingLinkEvents) {
    this.#socket = socket;
    this.#events = events;
    this.#limits = limits;
    this.#identity = identity;
    this.#reader = new FrameReader(HELLO_BYTES, (frame) => this.#onFrame(frame));
    this.#endTimeout = runningTimeout(limits.proofMilliseconds, () =>
      this.close('it did not prove itself in time'),
    );
    socket.on('data', (chunk: Buffer) => {
      events.received(chunk.length);
      this.#receivedSinceLook = true;
      if (this.#phase.type === 'closing') return;
      const wrong = this.#reader.push(chunk);
      if (wrong !== null) this.close(wrong);
    });
    socket.on('error', (error) => {
      this.#reason ??= error.message;
    });
    socket.on('end', () => socket.destroy());
    socket.on('close', () => {
      this.#endTimeout();
      if (this.#looks !== null) clearInterval(this.#looks);
      events.closed(this.#caller, this.#reason);
    });
  }

  /** Who is on the other side; null until it has proved that. */
  get caller(): Caller | null {
    return this.#caller;
  }

  /** Closes the connection. `reason` is for the log; null if there is nothing to log. */
  close(reason: string | null): void {
    this.#phase = { type: 'closing' };
    this.#reason ??= reason;
    this.#socket.destroy();
  }

  #onFrame(frame: Uint8Array): void {
    const phase = this.#phase;
    switch (phase.type) {
      case 'hello':
        this.#greet(frame);
        return;
      case 'request':
        this.#check(frame, phase.hello, phase.hellos);
        return;
      case 'deciding':
        this.close('a frame before the request was answered');
        return;
      case 'open':
        if (frame[0] !== PROGRESS_FRAME[0]) this.#events.frame(phase.caller, frame);
        return;
      case 'closing':
    }
  }

  #greet(frame: Uint8Array): void {
    const hello = decodeHello(frame);
    if (typeof hello === 'string') {
      this.close(hello);
      return;
    }
    const accepting = encodeHello({ purpose: hello.purpose, node: this.#identity.node });
    this.#phase = { type: 'request', hello, hellos: { dialling: Uint8Array.from(frame), accepting } };
    this.#reader.allow(SIGNED_BYTES_MAX);
    this.#socket.write(framed(accepting));
  }

  #check(frame: Uint8Array, hello: Hello, hellos: Hellos): void {
    const secrets = this.#identity.secrets();
    for (const { key } of secrets) {
      const content = verify(key, 'dialling', hellos, frame);
      const request = content === null ? null : decodeLinkRequest(content);
      if (request === null) continue;
      this.#phase = { type: 'deciding' };
      void this.#answer({ ...hello, ...request }, hellos, key);
      return;
    }
    const reason = `it calls itself node ${hello.node} and does not know the secret in ${secrets[0].file}`;
    this.#end(NOT_PROVED, reason);
  }

  async #answer(caller: Caller, hellos: Hellos, key: Uint8Array): Promise<void> {
    const answer = await this.#events.decide(caller);
    if (this.#phase.type !== 'deciding' || this.#socket.destroyed) return;
    const signed = sign(key, 'accepting', hellos, encodeLinkAnswer(answer));
    if (answer.type === 'refused' || !isChannel(caller)) {
      this.#end(signed, null);
    } else {
      this.#endTimeout();
      this.#caller = caller;
      this.#phase = { type: 'open', caller };
      this.#reader.allow(this.#limits.frameBytesMax);
      this.#looks = setInterval(() => this.#look(), this.#limits.progressMilliseconds);
      this.#socket.write(framed(signed));
      this.#events.opened(caller);
    }
  }

  /**
   * Sends a last frame. The timeout of the handshake still runs, and cuts off a peer that does not
   * close its side.
   */
  #end(frame: Uint8Array, reason: string | null): void {
    this.#reason = reason;
    this.#phase = { type: 'closing' };
    this.#socket.end(framed(frame));
  }

  /**
   * Tells the other side that bytes arrive. Closes the link after too many looks without any. It
   * counts looks, not milliseconds: after a pause of this process there is only one, and the bytes
   * that came meanwhile are read before the next.
   */
  #look(): void {
    if (this.#receivedSinceLook) {
      this.#receivedSinceLook = false;
      this.#looksWithoutProgress = 0;
      // A peer that never reads must not fill memory.
      if (this.#socket.writableLength < SIGNED_BYTES_MAX) this.#socket.write(framed(PROGRESS_FRAME));
    } else if (++this.#looksWithoutProgress >= this.#limits.looksWithoutProgressMax) {
      this.close(`no bytes arrived in ${this.#looksWithoutProgress} looks`);
    }
  }
}

const isChannel = (caller: Caller): caller is Caller & { readonly purpose: Channel } =>
  caller.purpose !== 'status';
