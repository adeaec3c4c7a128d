/**
 * The identity file of a node: who it is, how often it has started, and the highest boot number it
 * has seen of each peer. Peers notice a disk that was reset to an older state: its boot number is
 * lower than one they have seen. The file also names the journal, so a missing journal is noticed.
 */

import { join } from 'node:path/posix';
import type { NodeId } from '@seriatim/multiraft';
import type { FileSystem } from '../files/ports.ts';
import { readSmallFile, writeSmallFile } from '../files/small-file.ts';
import { earlierVersionOf, VERSION_WITHOUT_MEMBERSHIP } from './earlier/readable-formats.ts';

const IDENTITY_FILE = 'identity';
const IDENTITY_VERSION = 5;
/** Written until the upgrade is finished, so that the previous release can still start. */
const VERSION_AT_LEVEL_10 = 4;

/** What a node knows of itself. */
export interface Identity {
  /** Empty until the node joins a cluster. */
  readonly clusterId: string;
  readonly node: NodeId;
  /** 1 at the first start, one more at each. */
  readonly bootNumber: number;
  /**
   * Boot number of the last start at which the node joined its cluster, or 0 if it never did. Peers
   * have never seen a higher one.
   */
  readonly joinedBoot: number;
  /** Random number that names its journal. */
  readonly journal: number;
  /**
   * True once the first file of the journal is durable. Until then, a missing journal is no loss.
   */
  readonly journalBegun: boolean;
  /**
   * Number of the journal's last frame at the last orderly stop, or 0 if there was none. A journal
   * that ends before this frame is damaged.
   */
  readonly lastFrame: number;
  /** Boot numbers of the starts that found the journal lost and began a new one. */
  readonly losses: readonly number[];
  /**
   * The cluster gave this node new replicas while it ran with its old ones. The next start sets the
   * old ones aside.
   */
  readonly isReplaced?: boolean;
  /**
   * The directory comes from the release that kept images in LevelDB. That program would miss the
   * image files and give up its replicas, so it must not start here again.
   */
  readonly isConverted?: boolean;
  /** A restore made this directory, and was its first start. */
  readonly isRestored?: boolean;
  /** The cluster's feature level. It decides which formats the node may write here. */
  readonly featureLevel?: number;
  /** The nodes of the cluster, in the broker's own form. */
  readonly membership?: unknown;
  /** What the node's clock showed last, in the broker's own form. Null: it was lost. */
  readonly time?: unknown;
  /** Highest boot number seen of each peer. */
  readonly peers: Readonly<Record<string, number>>;
}

/**
 * `damaged`: the identity file exists but can't be trusted, and the other files may be damaged too.
 */
export type IdentityRead =
  | { readonly type: 'found'; readonly identity: Identity }
  | { readonly type: 'missing' | 'damaged' };

/** Reads the identity in a node's directory. Throws for an unknown version. */
export async function readIdentity(files: FileSystem, directory: string): Promise<IdentityRead> {
  const read = await readSmallFile(files, join(directory, IDENTITY_FILE));
  if (read.type !== 'found') return read;
  const { version, ...known } = JSON.parse(read.text) as Identity & { readonly version: number };
  if (!Number.isInteger(version) || version < VERSION_WITHOUT_MEMBERSHIP || version > IDENTITY_VERSION)
    throw new Error(
      `identity has version ${version}, this program reads version ${IDENTITY_VERSION}: upgrade this node`,
    );
  // Files written before these fields were added do not have them.
  const { lastFrame = 0, joinedBoot = known.bootNumber } = known;
  return { type: 'found', identity: { ...known, lastFrame, joinedBoot } };
}

/** Replaces the identity; durable when it resolves. */
export function writeIdentity(files: FileSystem, directory: string, identity: Identity): Promise<void> {
  const version = versionOf(identity);
  return writeSmallFile(files, join(directory, IDENTITY_FILE), JSON.stringify({ version, ...identity }));
}

function versionOf(identity: Identity): number {
  const { featureLevel = 0 } = identity;
  if (featureLevel > 10) return IDENTITY_VERSION;
  return featureLevel === 10 ? VERSION_AT_LEVEL_10 : earlierVersionOf(identity);
}

/**
 * True when the node never joined a cluster. Then it has confirmed nothing, and its disk held
 * nothing that others rely on.
 */
export function hasNeverJoined({ clusterId, losses }: Identity): boolean {
  return clusterId === '' && losses.length === 0;
}

/** Holds a node's identity and writes its changes one after another. */
export class IdentityKeeper {
  readonly #files: FileSystem;
  readonly #directory: string;
  #identity: Identity;
  #last: Promise<void> = Promise.resolve();

  constructor(files: FileSystem, directory: string, identity: Identity) {
    this.#files = files;
    this.#directory = directory;
    this.#identity = identity;
  }

  get current(): Identity {
    return this.#identity;
  }

  /**
   * Notes that the node joins a cluster at this start. The note is durable when the call resolves.
   * No peer may see the boot number before that. Rejects when the node belongs to another cluster.
   */
  async joinCluster(clusterId: string): Promise<void> {
    const known = this.#identity.clusterId;
    if (known !== '' && known !== clusterId) {
      throw new Error(`this node belongs to cluster ${known}, not to ${clusterId}`);
    }
    await this.update({ clusterId, joinedBoot: this.#identity.bootNumber });
  }

  /**
   * Notes a peer's boot number. `older` means that a higher one was seen before. Then that peer's
   * disk was reset to an older state, and the peer must not vote. Resolves when the number is
   * durable, even if an earlier call noted it.
   */
  async notePeer(peer: NodeId, bootNumber: number): Promise<'known' | 'newer' | 'older'> {
    const seen = this.#identity.peers[peer] ?? 0;
    if (bootNumber < seen) return 'older';
    if (bootNumber === seen) {
      await this.#last;
      return 'known';
    }
    await this.update({ peers: { ...this.#identity.peers, [peer]: bootNumber } });
    return 'newer';
  }

  /** Highest boot number seen of a peer, 0: it was never seen. */
  seenBoot(peer: NodeId): number {
    return this.#identity.peers[peer] ?? 0;
  }

  /** Changes fields; durable when it resolves. */
  update(change: Partial<Identity>): Promise<void> {
    this.#identity = { ...this.#identity, ...change };
    const identity = this.#identity;
    const written = this.#last.then(() => writeIdentity(this.#files, this.#directory, identity));
    this.#last = written.catch(() => {});
    return written;
  }
}
