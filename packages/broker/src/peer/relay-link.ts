import type { NodeId } from '@seriatim/multiraft';
import { RefusalError, toRefusal } from '@seriatim/protocol';
import type { NodeContext } from '../contracts/context.ts';
import { pause } from '../runtime/deadline.ts';
import { CALL_KINDS, callPeer, type PeerCall } from './call.ts';
import { binary, bytes, list, oneOf, record, text, varint } from './codec.ts';
import { costOf, FRAME_TYPES, type RelayFrame, RelayStream } from './relay-stream.ts';

/** A call takes no further frame at this size. Raft's entries wait behind at most one call. */
const CALL_BYTES_MAX: number = 1024 * 1024;
/** The streams of a link share this many bytes for their windows. */
const WINDOWS_BYTES_MAX: number = 32 * 1024 * 1024;
/** Each stream sends a frame at least this often, so it notices that its other end is gone. */
const PING_MILLISECONDS = 500;
/** All streams of a link end if the other node does not answer a call in this time. */
const ANSWER_MILLISECONDS = 4_000;
/** The pause before a call is repeated that was refused as OVERLOADED. */
const RETRY_MILLISECONDS = 20;

const type = oneOf(FRAME_TYPES, 'the type of a relayed frame is not known here');

/** Carries frames of relayed streams. The answer names the streams that the node does not have. */
export const RELAY: PeerCall<readonly RelayFrame[], readonly string[]> = {
  kind: CALL_KINDS.relay,
  request: binary(list(record<RelayFrame>({ stream: text, type, taken: varint, body: bytes }))),
  answer: binary(list(text)),
};

/**
 * The relayed streams between this node and another one, whichever of the two opened them. One call
 * at a time carries their frames. So frames stay in order, and any number of streams puts only one
 * call into the queue that Raft's entries use.
 */
export class RelayLink {
  readonly #context: Pick<NodeContext, 'calls' | 'clock'>;
  readonly #peer: NodeId;
  /** A stream stays until the other node has its last frame. */
  readonly #streams = new Map<string, RelayStream>();
  /** The streams that have frames to send, in the order of their turns. */
  readonly #ready = new Set<RelayStream>();
  #isSending = false;
  #cancelPing: (() => void) | null = null;

  constructor(context: Pick<NodeContext, 'calls' | 'clock'>, peer: NodeId) {
    this.#context = context;
    this.#peer = peer;
  }

  get size(): number {
    return this.#streams.size;
  }

  /** Adds this node's end of a stream. */
  add(id: string): RelayStream {
    const stream: RelayStream = new RelayStream(id, {
      share: () => WINDOWS_BYTES_MAX / this.#streams.size,
      wake: () => this.#wake(stream),
    });
    this.#streams.set(id, stream);
    this.#cancelPing ??= this.#context.clock.after(PING_MILLISECONDS, () => this.#ping());
    return stream;
  }

  /** Answers a call of the other node. `accept` gets each stream that it opens. */
  receive(frames: readonly RelayFrame[], accept: (stream: RelayStream, body: Buffer) => void): string[] {
    const unknown = new Set<string>();
    for (const frame of frames) {
      const stream = this.#streams.get(frame.stream);
      if (stream !== undefined) {
        if (frame.type === 'end') this.#remove(stream);
        stream.receive(frame, this.#peer);
      } else if (frame.type === 'open') accept(this.add(frame.stream), frame.body);
      else unknown.add(frame.stream);
    }
    return [...unknown];
  }

  #wake(stream: RelayStream): void {
    this.#ready.add(stream);
    if (this.#isSending) return;
    this.#isSending = true;
    this.#context.clock.soon(() => void this.#sendAll());
  }

  async #sendAll(): Promise<void> {
    while (this.#ready.size > 0) {
      const frames = this.#nextFrames();
      try {
        for (const id of await this.#call(frames)) this.#lose(id, 'it has restarted, or lost the connection');
        for (const { stream, type } of frames) if (type === 'end') this.#remove(this.#streams.get(stream));
      } catch (error) {
        for (const id of [...this.#streams.keys()]) this.#lose(id, toRefusal(error).message);
      }
    }
    this.#isSending = false;
  }

  /** Takes one frame of each stream in turn. */
  #nextFrames(): RelayFrame[] {
    const frames: RelayFrame[] = [];
    let size = 0;
    for (const stream of this.#ready) {
      this.#ready.delete(stream);
      const frame = stream.unsent.shift() as RelayFrame;
      if (stream.unsent.length > 0) this.#ready.add(stream);
      frames.push(frame);
      size += costOf(frame.body);
      if (size >= CALL_BYTES_MAX) break;
    }
    return frames;
  }

  async #call(frames: readonly RelayFrame[]): Promise<readonly string[]> {
    const { calls, clock } = this.#context;
    const deadline = clock.now() + ANSWER_MILLISECONDS;
    for (;;) {
      try {
        return await callPeer(calls, this.#peer, RELAY, frames, deadline);
      } catch (error) {
        // Forwarded produce requests can use up the limits of calls for a moment.
        if (toRefusal(error).code !== 'OVERLOADED') throw error;
        await pause(clock, RETRY_MILLISECONDS);
      }
    }
  }

  #ping(): void {
    for (const stream of this.#streams.values()) if (stream.unsent.length === 0) stream.tellState();
    const { clock } = this.#context;
    this.#cancelPing = this.size === 0 ? null : clock.after(PING_MILLISECONDS, () => this.#ping());
  }

  #lose(id: string, reason: string): void {
    const stream = this.#streams.get(id);
    this.#remove(stream);
    const message = `the relayed stream has lost node ${this.#peer} (${reason}); open it again`;
    stream?.close(new RefusalError('PEER_UNREACHABLE', message, { outcome: 'unknown' }));
  }

  #remove(stream: RelayStream | undefined): void {
    if (stream === undefined) return;
    this.#streams.delete(stream.id);
    this.#ready.delete(stream);
  }
}
