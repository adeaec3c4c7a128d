import type { NodeHealth } from '../../api/admin/node-report.ts';
import { VERSION } from '../../runtime/version.ts';
import type { NodeConfig } from '../config/config.ts';
import type { NodeStorage } from '../disk/open-storage.ts';
import type { Security } from '../security.ts';

/** What the node reports of itself for an overview. */
export function nodeHealth(
  config: NodeConfig,
  { store, membership }: NodeStorage,
  { tls }: Pick<Security, 'tls'>,
): NodeHealth {
  const { freeBytes, journal, damage } = store.statistics();
  const others = (membership?.members ?? []).filter(({ id }) => id !== config.nodeId);
  return {
    hasStalePeers: others.length > 0 && !others.some(({ id }) => config.peers.some((peer) => peer.id === id)),
    version: VERSION,
    httpAddress: config.listen.http,
    freeBytes,
    freeBytesMin: config.freeSpace.produceBytesMin,
    lastSyncMilliseconds: journal.lastFlushMilliseconds,
    segmentsToRepair: damage.waiting,
    certificateExpiresAt: tls?.certificates().expiresAt ?? null,
    authorityExpiresAt: tls?.certificates().authorityExpiresAt,
  };
}
