/**
 * Opens the links to the other nodes, with this node's rules of who is let in and what it answers
 * before there is a cluster.
 */
import { join, resolve } from 'node:path';
import type { NodeId, PeerTransport } from '@seriatim/multiraft';
import { formationAnswer } from '../control/member/formation.ts';
import { encodeFormationAnswer } from '../control/member/forming.ts';
import { SECRET_FILE } from '../peer/cluster-secret.ts';
import { defaultPeerLimits } from '../peer/peer-limits.ts';
import { PeerLinks } from '../peer/peer-links.ts';
import { descriptorLimits, openFilesMax } from '../runtime/descriptors.ts';
import type { Logger } from '../runtime/log.ts';
import { type NodeConfig, splitAddress } from './config/config.ts';
import type { NodeStorage } from './disk/open-storage.ts';
import type { Security } from './security.ts';

/** What a node needs of its links. A simulation has its own. */
export type Links = PeerTransport &
  Pick<PeerLinks, 'formed' | 'addPeer' | 'removePeer' | 'reset' | 'peerState' | 'status'>;

/** Listens; connections are made once the cluster is known. */
export async function openPeerLinks(
  config: NodeConfig,
  storage: NodeStorage,
  log: Logger,
  { tls, watchClusterSecret }: Security,
): Promise<PeerLinks> {
  const secrets = await watchClusterSecret(
    resolve(config.clusterSecretFile ?? join(config.dataDirectory, SECRET_FILE)),
  );
  const links = new PeerLinks({
    node: config.nodeId as NodeId,
    bootNumber: () => storage.bootNumber,
    listen: splitAddress(config.listen.peer),
    limits: {
      ...defaultPeerLimits,
      connections: {
        ...defaultPeerLimits.connections,
        descriptorMax: descriptorLimits(openFilesMax()).peer,
      },
    },
    secret: secrets()[0],
    secrets,
    tls: tls ?? undefined,
    admit: (peer, bootNumber) => admit(storage, peer, bootNumber),
    onStatus: (peer) => statusFor(storage, peer),
    log: (event, fields) => log.info(fields, event),
  });
  await links.listen();
  return links;
}

/** What this node answers a peer that asks for its status. */
export function statusFor(storage: NodeStorage, peer: NodeId): Uint8Array {
  const answer = formationAnswer(storage.identity(), storage.store.identity.seenBoot(peer));
  return encodeFormationAnswer(
    answer.type === 'formed' ? { ...answer, membership: storage.membership } : answer,
  );
}

/** Says why a peer is refused. Null: it is accepted, and its boot number is stored durably. */
export async function admit(storage: NodeStorage, peer: NodeId, bootNumber: number): Promise<string | null> {
  const { identity } = storage.store;
  const noted = await identity.notePeer(peer, bootNumber);
  if (noted !== 'older') return null;
  return `boot number ${bootNumber}, but ${identity.seenBoot(peer)} was seen: the data directory of node ${peer} is an old copy`;
}
