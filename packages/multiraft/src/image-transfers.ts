import type { ImageFrame } from './image-codec.ts';
import { ImageReceiver, type ImageReceiverHost } from './image-receiver.ts';
import { ImageSender, type ImageSenderHost } from './image-sender.ts';
import type { NodeId } from './ports.ts';
import type { ShardRunner } from './shard-runner.ts';

/** The image transfers of a node, in both directions. */
export class ImageTransfers {
  readonly sender: ImageSender;
  readonly receiver: ImageReceiver;
  readonly #host: ImageReceiverHost;

  constructor(host: ImageSenderHost & ImageReceiverHost) {
    this.#host = host;
    this.sender = new ImageSender(host);
    this.receiver = new ImageReceiver(host);
  }

  /** Hands a frame to the side that it is for. */
  receive(from: NodeId, frame: ImageFrame): void {
    switch (frame.type) {
      case 'offer':
        this.receiver.offer(from, frame);
        return;
      case 'chunk':
      case 'records':
        this.receiver.chunk(from, frame);
        return;
      case 'end':
        this.receiver.end(from, frame);
        return;
      case 'inquiry':
        this.receiver.inquiry(from, frame);
        return;
      case 'request':
        this.sender.request(from, frame, this.#host.find(frame.shard));
        return;
      case 'acknowledged':
        this.sender.acknowledged(from, frame);
        return;
      case 'stored':
        this.sender.stored(from, frame);
        return;
      case 'result':
        this.sender.result(from, frame);
        return;
    }
  }

  tick(): void {
    this.sender.tick();
    this.receiver.tick();
  }

  /** Ends the transfers of a replica that closes. Resolves when nothing is written any more. */
  abandon(runner: ShardRunner): Promise<void> {
    this.sender.abandon(runner);
    return this.receiver.abandon(runner);
  }
}
