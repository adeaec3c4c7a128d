import { PartsWriter } from '@seriatim/bytes';
import type { NodeId } from '@seriatim/multiraft';
import { RefusalError, toRefusal } from '@seriatim/protocol';
import type { NodeContext } from '../contracts/context.ts';
import { pause } from '../runtime/deadline.ts';
import { CALL_KINDS, callPeer, type PeerCall } from './call.ts';
import { binary, bytes, list, oneOf, record, text, varint } from './codec.ts';
import { costOf, FRAME_TYPES, type RelayFrame, RelayStream } from './relay-stream.ts';

/** Streams between two nodes. More are refused with OVERLOADED. */
const STREAMS_MAX = 10_000;
/** A call takes no further frame at this size. Raft's entries wait behind at most one call. */
const CALL_BYTES_MAX: number = 1024 * 1024;
/** While frames of this size wait for their call, all writers wait. */
const UNSENT_BYTES_MAX: number = 32 * 1024 * 1024;
/** Each stream sends a frame at least this often, so it notices that its other end is gone. */
const PING_MILLISECONDS = 500;
/** All streams of a link end if the other node does not answer a call in this time. */
const ANSWER_MILLISECONDS = 4_000;
const RETRY_MILLISECONDS = 20;

const type = oneOf(FRAME_TYPES, 'the type of a relayed frame is not known here');
const FRAMES = list(record<RelayFrame>({ stream: text, type, taken: varint, body: bytes }));

/** Carries frames of relayed streams. The answer names the streams that the node does not have. */
export const RELAY: PeerCall<readonly RelayFrame[], readonly string[]> = {
  kind: CALL_KINDS.relay,
  request: binary(FRAMES, new PartsWriter()),
  answer: binary(list(text)),
};

/**
 * The relayed streams between this node and another one, whichever of the two opened them. One call
 * at a time carries their frames, so the frames stay in order.
 */
export class RelayLink {
  /** A stream stays until the other node has its last frame. */
  readonly streams: Map<string, RelayStream> = new Map();
  readonly #context: Pick<NodeContext, 'calls' | 'clock'>;
  readonly #peer: NodeId;
  /** The frames that wait, by stream. The streams take turns in this order. */
  readonly #unsent = new Map<string, RelayFrame[]>();
  #unsentBytes = 0;
  #isSending = false;
  #isPinging = false;

  constructor(context: Pick<NodeContext, 'calls' | 'clock'>, peer: NodeId) {
    this.#context = context;
    this.#peer = peer;
  }

  get isFull(): boolean {
    return this.#unsentBytes >= UNSENT_BYTES_MAX;
  }

  /** Opens a stream. `id` must be new on both nodes. Throws OVERLOADED. */
  open(id: string, body: Buffer): RelayStream {
    if (this.streams.size >= STREAMS_MAX) {
      const message = `the relay to node ${this.#peer} has its limit of ${STREAMS_MAX} streams; ask another node`;
      throw new RefusalError('OVERLOADED', message);
    }
    this.send({ stream: id, type: 'open', taken: 0, body });
    return this.#add(id);
  }

  /** Answers a call of the other node. `accept` gets each stream that it opens. */
  receive(frames: readonly RelayFrame[], accept: (stream: RelayStream, body: Buffer) => void): string[] {
    const unknown = new Set<string>();
    for (const frame of frames) {
      if (frame.type === 'open') accept(this.#add(frame.stream), frame.body);
      else if (!this.streams.has(frame.stream)) unknown.add(frame.stream);
      else this.streams.get(frame.stream)?.receive(frame, this.#peer);
      if (frame.type === 'end') this.#remove(frame.stream);
    }
    return [...unknown];
  }

  send(frame: RelayFrame): void {
    if (this.#unsent.get(frame.stream)?.push(frame) === undefined) this.#unsent.set(frame.stream, [frame]);
    this.#unsentBytes += costOf(frame.body);
    if (!this.#isSending) this.#context.clock.soon(() => void this.#sendAll());
    this.#isSending = true;
  }

  #add(id: string): RelayStream {
    const stream = new RelayStream(id, this);
    this.streams.set(id, stream);
    if (!this.#isPinging) void this.#pingAll();
    return stream;
  }

  async #sendAll(): Promise<void> {
    while (this.#unsent.size > 0) {
      const frames = this.#nextFrames();
      try {
        const unknown = await this.#call(frames, this.#context.clock.now() + ANSWER_MILLISECONDS);
        for (const id of unknown) this.#lose(id, 'it has restarted, or lost the connection');
        for (const { stream, type } of frames) if (type === 'end') this.#remove(stream);
      } catch (error) {
        for (const id of [...this.streams.keys()]) this.#lose(id, toRefusal(error).message);
      }
    }
    this.#isSending = false;
  }

  /** Takes one frame of each stream in turn. */
  #nextFrames(): RelayFrame[] {
    const frames: RelayFrame[] = [];
    const before = this.#unsentBytes;
    for (const [id, waiting] of this.#unsent) {
      const frame = waiting.shift() as RelayFrame;
      this.#unsent.delete(id);
      if (waiting.length > 0) this.#unsent.set(id, waiting);
      frames.push(frame);
      this.#unsentBytes -= costOf(frame.body);
      if (before - this.#unsentBytes >= CALL_BYTES_MAX) break;
    }
    return frames;
  }

  #call(frames: readonly RelayFrame[], deadline: number): Promise<readonly string[]> {
    return callPeer(this.#context.calls, this.#peer, RELAY, frames, deadline).catch(async (error) => {
      // Forwarded produce requests can use up the limits of calls for a moment.
      if (toRefusal(error).code !== 'OVERLOADED') throw error;
      await pause(this.#context.clock, RETRY_MILLISECONDS);
      return this.#call(frames, deadline);
    });
  }

  async #pingAll(): Promise<void> {
    this.#isPinging = true;
    while (this.streams.size > 0) {
      await pause(this.#context.clock, PING_MILLISECONDS);
      for (const [id, stream] of this.streams) if (!this.#unsent.has(id)) stream.tellReader();
    }
    this.#isPinging = false;
  }

  #lose(id: string, reason: string): void {
    const message = `the relayed stream has lost node ${this.#peer} (${reason}); open it again`;
    this.streams.get(id)?.close(new RefusalError('PEER_UNREACHABLE', message, { outcome: 'unknown' }));
    this.#remove(id);
  }

  #remove(id: string): void {
    for (const { body } of this.#unsent.get(id) ?? []) this.#unsentBytes -= costOf(body);
    this.#unsent.delete(id);
    this.streams.delete(id);
  }
}
