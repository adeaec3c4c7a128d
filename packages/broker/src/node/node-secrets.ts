import { hashToken } from '@seriatim/protocol';
import { decodeText } from '@seriatim/protocol/text';
import type { WatchedFiles } from '../net/watched-files.ts';
import {
  type ClusterSecret,
  type ClusterSecrets,
  fingerprintOf,
  openClusterSecret,
  parseClusterSecret,
  SECRET_CHARACTERS_MIN,
} from '../peer/cluster-secret.ts';

const EMPTY = Buffer.alloc(0);

/**
 * The admin token and the cluster secret of a node. Each can have a successor in `FILE.next`, which
 * the node accepts too. The operator ends a change by renaming that file to `FILE`. So the
 * successor is watched first: see {@link WatchedFiles}.
 */
export class NodeSecrets {
  /** The hashes of the admin token and of its successor. */
  adminHashes: () => readonly string[] = () => [];
  readonly #files: WatchedFiles;
  #clusterSecrets: (() => ClusterSecrets) | null = null;

  constructor(files: WatchedFiles) {
    this.#files = files;
  }

  /** Those of the cluster secret and of its successor. A node without links has none. */
  get fingerprints(): string[] {
    return this.#clusterSecrets?.().map(fingerprintOf) ?? [];
  }

  /** Rejects if the file is not valid. An empty file switches the successor off too. */
  async watchAdminToken(file: string): Promise<void> {
    const setting = 'adminTokenFile';
    const next = await this.#watchNext(setting, file, (bytes) => parseToken([bytes]));
    const current = await this.#files.require({ setting, paths: [file], parse: parseToken });
    this.adminHashes = () => (current() === null ? [] : [current(), next()].filter((hash) => hash !== null));
  }

  /** Creates the file if it is missing. Rejects if it is not valid. */
  async watchClusterSecret(file: string): Promise<() => ClusterSecrets> {
    const setting = 'clusterSecretFile';
    let announced: ClusterSecret | undefined;
    const next = await this.#watchNext(setting, file, (bytes, path) => {
      announced = parseClusterSecret(bytes, path);
      return announced;
    });
    let current = await openClusterSecret(file);
    // The other nodes might not know any other content, so that takes effect only at a start.
    const parse = ([bytes = EMPTY]: readonly Buffer[]): void => {
      const found = parseClusterSecret(bytes, file);
      if (![current, announced].some((known) => known && Buffer.compare(known.key, found.key) === 0)) {
        throw new Error(`a running node takes a new cluster secret only if it has seen it in ${file}.next`);
      }
      current = found;
    };
    await this.#files.follow({ setting, paths: [file], parse }, undefined);
    this.#clusterSecrets = () => {
      const successor = next();
      return successor === null ? [current] : [current, successor];
    };
    return this.#clusterSecrets;
  }

  #watchNext<Value>(
    setting: string,
    file: string,
    parseOne: (bytes: Buffer, path: string) => Value,
  ): Promise<() => Value | null> {
    const path = `${file}.next`;
    const parse = ([bytes = EMPTY]: readonly Buffer[]): Value | null =>
      bytes.toString().trim() === '' ? null : parseOne(bytes, path);
    return this.#files.follow({ setting, paths: [path], isOptional: true, parse }, null);
  }
}

function parseToken([bytes = EMPTY]: readonly Buffer[]): string | null {
  const token = decodeText(bytes).trim();
  if (token === '') return null;
  if (token.length >= SECRET_CHARACTERS_MIN && /^[!-~]+$/.test(token)) return hashToken(token);
  throw new Error(`a token needs at least ${SECRET_CHARACTERS_MIN} ASCII characters, without spaces`);
}
