import type { Links } from '../peers.ts';

/** The links of a node for tests. It has no peers, and no other node can reach it. */
export const NO_LINKS: Links = {
  send: () => false,
  onFrame: () => {},
  onPeerState: () => {},
  drain: (drained) => drained(),
  formed: () => {},
  addPeer: () => {},
  removePeer: () => {},
  reset: () => {},
  peerState: () => 'down',
  status: async () => ({ type: 'none', reason: 'silent' }),
};
