import type { NodeId, PeerTransport } from '@seriatim/multiraft';

/** The node that all inputs come from. */
export const PEER = 2 as NodeId;

/** A transport that delivers frames at once and keeps what is sent. */
export class FakeLink implements PeerTransport {
  readonly sent: Buffer[] = [];
  deliver: (frame: Uint8Array) => void = () => {};

  send(_to: NodeId, _channel: string, parts: readonly Uint8Array[]): boolean {
    this.sent.push(Buffer.concat(parts));
    return true;
  }

  onFrame(handler: Parameters<PeerTransport['onFrame']>[0]): void {
    this.deliver = (frame) => handler(PEER, 'control', frame);
  }

  onPeerState(): void {}

  drain(drained: () => void): void {
    drained();
  }
}
