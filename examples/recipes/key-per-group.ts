/** Encrypts the data of each group with a key of its own. Destroying that key erases all copies. */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';
import type { Cluster } from 'seriatim';

/** The keys of one topic. Keep them outside the broker and its backups, as in a key service. */
export interface KeyStore {
  get(group: string): Promise<Buffer | undefined>;
  /** Stores `key` durably, unless the group has one. Atomic. Resolves with the group's key. */
  getOrSet(group: string, key: Buffer): Promise<Buffer>;
  destroy(group: string): Promise<void>;
}

/** A sealed value has the id of its key, the nonce, the tag, and then the encrypted bytes. */
const [ID_END, NONCE_END, TAG_END] = [8, 20, 36];
const CIPHER = 'aes-256-gcm';

const idOf = (key: Buffer): Buffer => createHash('sha256').update(key).digest().subarray(0, ID_END);

/**
 * Encrypts a message's value, a state, or a timer's value. The bytes differ each time, so a repeat
 * with an id fails with ID_REUSED. The first send is then stored, and `details.receipt` names it.
 */
export async function seal(keys: KeyStore, group: string, plain: string | Uint8Array): Promise<Buffer> {
  const key = await keys.getOrSet(group, randomBytes(32));
  const nonce = randomBytes(NONCE_END - ID_END);
  const cipher = createCipheriv(CIPHER, key, nonce);
  const encrypted = Buffer.concat([cipher.update(plain), cipher.final()]);
  return Buffer.concat([idOf(key), nonce, cipher.getAuthTag(), encrypted]);
}

/** Resolves with null if the value's key was destroyed. Rejects if its content was changed. */
export async function unseal(keys: KeyStore, group: string, sealed: Uint8Array): Promise<Buffer | null> {
  const key = await keys.get(group);
  // A group that is used again has a new key.
  if (key === undefined || !idOf(key).equals(sealed.subarray(0, ID_END))) return null;
  const nonce = sealed.subarray(ID_END, NONCE_END);
  const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_END - NONCE_END });
  decipher.setAuthTag(sealed.subarray(NONCE_END, TAG_END));
  return Buffer.concat([decipher.update(sealed.subarray(TAG_END)), decipher.final()]);
}

/**
 * Erases a group. If it rejects, call it again. Resolves with false if the topic has no such group:
 * the name is wrong, or the group has ended.
 */
export async function erase(
  cluster: Cluster,
  keys: KeyStore,
  topic: string,
  group: string,
): Promise<boolean> {
  // The key goes first, so that the data is gone even while the cluster is down.
  await keys.destroy(group);
  const { existed } = await cluster.admin.groups.delete(topic, group, { why: 'erasure' });
  // A step that was running may have made a new key, and sealed old data with it.
  await keys.destroy(group);
  return existed;
}
