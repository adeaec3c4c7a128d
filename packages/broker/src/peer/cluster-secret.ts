/**
 * The secret by which the nodes of a cluster know each other: a file with the same text on all of
 * them.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { fsyncSync } from 'node:fs';
import { link, mkdir, open, readFile, unlink } from 'node:fs/promises';
import { dirname } from 'node:path';
import { decodeText } from '@seriatim/protocol/text';

/** Name of the secret's file in the data directory, when no other file is set. */
export const SECRET_FILE = 'cluster-secret';

/** Fewest characters of a secret. A shorter one could be guessed from a recorded handshake. */
export const SECRET_CHARACTERS_MIN = 32;

/** A secret and where it came from, for messages. */
export interface ClusterSecret {
  readonly key: Uint8Array;
  /** Only for messages: the path, and a remark if the file is in UTF-16. */
  readonly file: string;
}

/** The secret of a node. During a change, the next one follows it. */
export type ClusterSecrets = readonly [ClusterSecret, ...ClusterSecret[]];

/** Lets nodes compare their secrets. It tells no more than a recorded handshake. */
export const fingerprintOf = ({ key }: ClusterSecret): string =>
  createHmac('sha256', key).update('fingerprint').digest('hex').slice(0, 16);

/**
 * Reads the secret, or creates one if the file does not exist. Processes that create the same
 * shared file at once all get the same secret. Rejects if the file can't be read or created, or if
 * the secret is too short.
 */
export async function openClusterSecret(file: string): Promise<ClusterSecret> {
  try {
    const found = await readSecret(file);
    if (found !== null) return found;
    await createSecret(file);
    const created = await readSecret(file);
    if (created === null) throw new Error(`${file} was removed while the node started`);
    return created;
  } catch (cause) {
    if (codeOf(cause) === undefined) throw cause;
    // An error of the system names no setting, and sometimes no path.
    throw new Error(`clusterSecretFile: can't use ${file}`, { cause });
  }
}

async function readSecret(file: string): Promise<ClusterSecret | null> {
  let bytes: Buffer;
  try {
    bytes = await readFile(file);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return null;
    throw error;
  }
  return parseClusterSecret(bytes, file);
}

/** The whole file is one secret, even if it has several lines. Throws if it is too short. */
export function parseClusterSecret(bytes: Buffer, file: string): ClusterSecret {
  // All releases must derive the same key from the same file, even from random bytes or UTF-16. So
  // the key does not come from `decodeText`. `trim` also removes the byte order mark of UTF-8.
  const text = bytes.toString('utf8').trim();
  if (text.length < SECRET_CHARACTERS_MIN) {
    throw new Error(
      `the cluster secret in ${file} has ${text.length} characters, it needs ${SECRET_CHARACTERS_MIN}: copy the file of another node, or remove it to have one made`,
    );
  }
  const remark = isUtf16(bytes) ? ', a file in UTF-16, so all nodes need an exact copy of it' : '';
  return { key: Buffer.from(text, 'utf8'), file: file + remark };
}

function isUtf16(bytes: Buffer): boolean {
  try {
    return decodeText(bytes).trim() !== bytes.toString('utf8').trim();
  } catch {
    return false;
  }
}

/**
 * Writes a draft, then links it to its name. So the file appears with all of its content or not at
 * all, and never replaces another one.
 */
async function createSecret(file: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  const draft = `${file}.${randomBytes(4).toString('hex')}`;
  const handle = await open(draft, 'wx', 0o600);
  try {
    await handle.writeFile(`${randomBytes(32).toString('hex')}\n`);
    // Under Yarn's Plug'n'Play, the handle can't sync.
    fsyncSync(handle.fd);
    await link(draft, file);
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
  } finally {
    await handle.close();
    await unlink(draft);
  }
}

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;
