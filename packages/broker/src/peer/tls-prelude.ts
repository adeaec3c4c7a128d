/**
 * Two nodes prove the cluster secret before TLS begins. A forged certificate can keep OpenSSL busy
 * for many seconds, so a node must not read the certificate of a stranger.
 *
 * Each side sends a random challenge, and then a signature over both challenges and the id of the
 * accepting node. The dialling side goes first each time.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { Socket } from 'node:net';
import { type Hellos, sign } from './handshake.ts';

/** Bytes of a challenge, and of a signature. */
const PART_BYTES = 32;

/**
 * Resolves with true if the other side knows the secret, and with false if not or on a close. The
 * accepting side also takes a proof of `nextSecret`, and then answers with that one.
 */
export async function proveBeforeTls(
  socket: Socket,
  side: keyof Hellos,
  secret: Uint8Array,
  acceptingNode: number,
  nextSecret?: Uint8Array,
): Promise<boolean> {
  const dials = side === 'dialling';
  const own = randomBytes(PART_BYTES);
  if (dials) socket.write(own);
  const other = await readPart(socket);
  if (other === null) return false;
  const challenges = dials ? { dialling: own, accepting: other } : { dialling: other, accepting: own };
  // This signs fewer bytes than two hellos have, so it is of no use in the later handshake.
  const signature = (key: Uint8Array, of: keyof Hellos): Uint8Array =>
    sign(key, of, challenges, Buffer.from(String(acceptingNode))).subarray(0, PART_BYTES);
  socket.write(dials ? signature(secret, side) : own);
  const given = await readPart(socket);
  if (given === null) return false;
  const proved = [secret, nextSecret].find(
    (key) => key !== undefined && timingSafeEqual(given, signature(key, dials ? 'accepting' : 'dialling')),
  );
  if (proved === undefined) return false;
  if (!dials) socket.write(signature(proved, side));
  return true;
}

function readPart(socket: Socket): Promise<Buffer | null> {
  return new Promise((resolve) => {
    const look = (): void => {
      const part: Buffer | null = socket.read(PART_BYTES);
      if (part === null && !socket.destroyed) return;
      socket.off('readable', look).off('close', look);
      resolve(part?.length === PART_BYTES ? part : null);
    };
    socket.on('readable', look).on('close', look);
    look();
  });
}
