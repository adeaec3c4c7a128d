/** Links of several nodes in this process, over real sockets, closed after each test. */
import type { NodeId, PeerState } from '@seriatim/multiraft';
import { afterEach } from 'vitest';
import { defaultPeerLimits, type PeerLimits } from '../../src/peer/peer-limits.ts';
import { PeerLinks, type PeerLinksOptions } from '../../src/peer/peer-links.ts';
import { secret } from './raw-peer.ts';

export const node = (id: number): NodeId => id as NodeId;

export const testLimits: PeerLimits = {
  ...defaultPeerLimits,
  frameBytesMax: 1 << 20,
  queueBytesMax: { control: 1 << 16, bulk: 4 << 20 },
};

/** One node's links, with what they told. */
export interface Running {
  readonly links: PeerLinks;
  readonly port: number;
  readonly frames: { from: number; channel: string; frame: Buffer }[];
  readonly states: { node: number; state: PeerState }[];
  readonly log: { event: string; fields: Readonly<Record<string, unknown>> }[];
}

/** To be called once in a test file. */
export function linkedNodes() {
  const opened: PeerLinks[] = [];
  afterEach(async () => {
    for (const links of opened.splice(0).reverse()) await links.close();
  });

  async function start(id: number, options: Partial<PeerLinksOptions> = {}): Promise<Running> {
    const log: Running['log'] = [];
    const links = new PeerLinks({
      node: node(id),
      bootNumber: () => 7,
      listen: { host: '127.0.0.1', port: 0 },
      limits: testLimits,
      secret,
      admit: async () => null,
      onStatus: (from, question) => Buffer.from(`${from} asked ${Buffer.from(question).toString()}`),
      log: (event, fields) => void log.push({ event, fields }),
      ...options,
    });
    const frames: Running['frames'] = [];
    const states: Running['states'] = [];
    links.onFrame((from, channel, frame) => frames.push({ from, channel, frame: Buffer.from(frame) }));
    links.onPeerState((peer, state) => states.push({ node: peer, state }));
    opened.push(links);
    return { links, port: await links.listen(), frames, states, log };
  }

  async function pair(options: Partial<PeerLinksOptions> = {}): Promise<[Running, Running]> {
    const [a, b] = [await start(1, options), await start(2, options)];
    a.links.formed('c1');
    b.links.formed('c1');
    a.links.addPeer(node(2), { host: '127.0.0.1', port: b.port });
    b.links.addPeer(node(1), { host: '127.0.0.1', port: a.port });
    await until(() => a.links.peerState(node(2)) === 'up' && b.links.peerState(node(1)) === 'up');
    return [a, b];
  }
  return { start, pair };
}

/** Looks every few milliseconds whether the condition has come true. */
export async function until(condition: () => boolean): Promise<void> {
  for (let round = 0; !condition(); round++) {
    if (round > 500) throw new Error('the condition did not come true');
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}
