/** Messages on their way out: gathered over a turn into few frames per node and channel. */

import { PartsWriter } from '@seriatim/bytes';
import type { Message } from '@seriatim/raft';
import { beginRaftFrame, encodeMessage } from './message-codec.ts';
import type { Channel, NodeId, PeerTransport, ShardId } from './ports.ts';

/**
 * A frame ends when it has reached this size. So a large entry fills most of its frame, and the
 * receiver can keep it without a copy.
 */
const FRAME_BYTES = 16 * 1024;

/** The frame that is being filled for one channel of one node. */
interface OpenFrame {
  readonly node: NodeId;
  readonly channel: Channel;
  readonly writer: PartsWriter;
}

/**
 * Coalesces the messages of all shards. A frame that the transport drops is lost; Raft sends again
 * what matters.
 */
export class Outbox {
  readonly #transport: PeerTransport;
  readonly #flushMilliseconds: () => number;
  readonly #frames = new Map<NodeId, Record<Channel, OpenFrame>>();
  #busy: OpenFrame[] = [];

  constructor(transport: PeerTransport, flushMilliseconds: () => number) {
    this.#transport = transport;
    this.#flushMilliseconds = flushMilliseconds;
  }

  add(node: NodeId, shard: ShardId, message: Message): void {
    const frame = this.#framesFor(node)[channelOf(message)];
    if (frame.writer.totalBytes === 0) {
      beginRaftFrame(frame.writer, this.#flushMilliseconds());
      this.#busy.push(frame);
    }
    encodeMessage(frame.writer, shard, message);
    if (frame.writer.totalBytes >= FRAME_BYTES) {
      this.#busy.splice(this.#busy.indexOf(frame), 1);
      this.#transport.send(node, frame.channel, frame.writer.take());
    }
  }

  /** Sends everything gathered. */
  flush(): void {
    if (this.#busy.length === 0) return;
    const busy = this.#busy;
    this.#busy = [];
    for (const { node, channel, writer } of busy) this.#transport.send(node, channel, writer.take());
  }

  #framesFor(node: NodeId): Record<Channel, OpenFrame> {
    let frames = this.#frames.get(node);
    if (frames === undefined) {
      frames = {
        control: { node, channel: 'control', writer: new PartsWriter() },
        bulk: { node, channel: 'bulk', writer: new PartsWriter() },
      };
      this.#frames.set(node, frames);
    }
    return frames;
  }
}

/** Votes and heartbeats must not wait behind data. */
function channelOf(message: Message): Channel {
  return message.type === 'appendRequest' || message.type === 'appendResponse' ? 'bulk' : 'control';
}
