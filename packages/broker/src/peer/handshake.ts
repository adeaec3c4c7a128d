/**
 * How two nodes prove to each other that they know the cluster's secret. Neither side remembers,
 * answers or decodes anything else before that:
 *
 * | Frame | From | Holds |
 * |---|---|---|
 * | {@link Hello} | dialling side | who it says it is, what the connection is for, a random challenge |
 * | {@link Hello} | accepting side | the same for itself |
 * | {@link LinkRequest}, signed | dialling side | everything that is to be believed |
 * | {@link LinkAnswer}, signed | accepting side | yes, or no and why; or {@link NOT_PROVED} alone, unsigned |
 *
 * The signature is an HMAC-SHA-256 with the secret as its key. It covers the signing side, both
 * hellos and the content, so it is not valid on another connection, for another purpose, or when it
 * is sent back to its maker.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { Channel, NodeId } from '@seriatim/multiraft';

/** Version of everything said on a peer connection. */
const PEER_PROTOCOL_VERSION = 2;
const MAGIC = 0x53524d31; // "SRM1"
const PURPOSES: readonly Purpose[] = ['control', 'bulk', 'status'];
const CHALLENGE_BYTES = 32;
const SIGNATURE_BYTES = 32;
const PROCESS_BYTES = 8;

/** Length of a hello, the only frame that is read from a node that has proved nothing. */
export const HELLO_BYTES: number = 10 + CHALLENGE_BYTES;
/** Most bytes of a signed answer. The membership of the largest cluster fits. */
export const ANSWER_BYTES_MAX = 32_768;
/** Most bytes of a signed request. */
export const SIGNED_BYTES_MAX = 4_096;
/** Sent alone instead of an answer: the request's signature was made with another secret. */
export const NOT_PROVED: Uint8Array = new Uint8Array([0]);

/** What a connection is for: a channel of frames, or one question and its answer. */
export type Purpose = Channel | 'status';

/** The first frame of each side. Nothing in it is proved. */
export interface Hello {
  readonly purpose: Purpose;
  readonly node: NodeId;
}

/** What the dialling side signs. */
export interface LinkRequest {
  /** Rises with each start of a node's process. */
  readonly bootNumber: number;
  /**
   * Drawn by each process at its start: two processes with the same node id differ in it. 16
   * hexadecimal digits.
   */
  readonly process: string;
  /** Empty before the cluster is formed. At most 255 bytes. */
  readonly clusterId: string;
  /** The question of a `status` connection, opaque here; empty otherwise. */
  readonly body: Uint8Array;
}

/** What the accepting side signs. */
export type LinkAnswer =
  | { readonly type: 'accepted'; readonly body: Uint8Array }
  | { readonly type: 'refused'; readonly reason: string };

/** Both hellos of a connection, as they were sent. */
export interface Hellos {
  readonly dialling: Uint8Array;
  readonly accepting: Uint8Array;
}

/** A hello with a new challenge. */
export function encodeHello(hello: Hello): Uint8Array {
  const head = Buffer.alloc(HELLO_BYTES - CHALLENGE_BYTES);
  head.writeUInt32BE(MAGIC, 0);
  head.writeUInt8(PEER_PROTOCOL_VERSION, 4);
  head.writeUInt8(PURPOSES.indexOf(hello.purpose), 5);
  head.writeUInt32LE(hello.node, 6);
  return Buffer.concat([head, randomBytes(CHALLENGE_BYTES)]);
}

/** Reads a hello; a string says what is wrong with it. */
export function decodeHello(frame: Uint8Array): Hello | string {
  const bytes = asBuffer(frame);
  if (bytes.length < 5 || bytes.readUInt32BE(0) !== MAGIC) return 'not a hello of this protocol';
  const version = bytes.readUInt8(4);
  if (version !== PEER_PROTOCOL_VERSION) {
    return `peer protocol version ${version}, this node speaks ${PEER_PROTOCOL_VERSION}`;
  }
  if (bytes.length !== HELLO_BYTES) return `a hello of ${bytes.length} bytes`;
  const purpose = PURPOSES[bytes.readUInt8(5)];
  return purpose === undefined ? 'an unknown purpose' : { purpose, node: bytes.readUInt32LE(6) as NodeId };
}

/** Puts the signature of one side in front of what it says. */
export function sign(
  secret: Uint8Array,
  side: keyof Hellos,
  hellos: Hellos,
  content: Uint8Array,
): Uint8Array {
  return Buffer.concat([signature(secret, side, hellos, content), content]);
}

/** What the other side signed; null: it does not know the secret. */
export function verify(
  secret: Uint8Array,
  side: keyof Hellos,
  hellos: Hellos,
  frame: Uint8Array,
): Uint8Array | null {
  if (frame.length < SIGNATURE_BYTES) return null;
  const content = frame.subarray(SIGNATURE_BYTES);
  const expected = signature(secret, side, hellos, content);
  return timingSafeEqual(frame.subarray(0, SIGNATURE_BYTES), expected) ? content : null;
}

function signature(secret: Uint8Array, side: keyof Hellos, hellos: Hellos, content: Uint8Array): Buffer {
  const { dialling, accepting } = hellos;
  // Hellos have one length, so no two different conversations give the same bytes.
  return createHmac('sha256', secret)
    .update(side === 'dialling' ? 'D' : 'A')
    .update(dialling)
    .update(accepting)
    .update(content)
    .digest();
}

/** Bytes of a request, to be signed. */
export function encodeLinkRequest(request: LinkRequest): Uint8Array {
  const boot = Buffer.alloc(8);
  boot.writeDoubleLE(request.bootNumber);
  const cluster = Buffer.from(request.clusterId, 'utf8');
  const process = Buffer.from(request.process, 'hex');
  return Buffer.concat([boot, process, Buffer.from([cluster.length]), cluster, request.body]);
}

/** Reads a request whose signature holds; null if it is too short or has no valid boot number. */
export function decodeLinkRequest(content: Uint8Array): LinkRequest | null {
  const bytes = asBuffer(content);
  const clusterAt = 8 + PROCESS_BYTES + 1;
  const clusterEnd = clusterAt + (bytes[clusterAt - 1] ?? 0);
  if (bytes.length < clusterAt || bytes.length < clusterEnd) return null;
  const bootNumber = bytes.readDoubleLE(0);
  if (!Number.isSafeInteger(bootNumber) || bootNumber < 0) return null;
  return {
    bootNumber,
    process: bytes.toString('hex', 8, 8 + PROCESS_BYTES),
    clusterId: bytes.toString('utf8', clusterAt, clusterEnd),
    body: bytes.subarray(clusterEnd),
  };
}

/** Draws the word that tells this process from others with the same node id. */
export const drawProcess = (): string => randomBytes(PROCESS_BYTES).toString('hex');

/** Bytes of an answer, to be signed. */
export function encodeLinkAnswer(answer: LinkAnswer): Uint8Array {
  if (answer.type === 'accepted') return Buffer.concat([Buffer.from([1]), answer.body]);
  return Buffer.from(`\0${answer.reason.slice(0, 500)}`, 'utf8');
}

/** Reads an answer whose signature holds. */
export function decodeLinkAnswer(content: Uint8Array): LinkAnswer {
  const body = asBuffer(content).subarray(1);
  return content[0] === 1 ? { type: 'accepted', body } : { type: 'refused', reason: body.toString('utf8') };
}

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
