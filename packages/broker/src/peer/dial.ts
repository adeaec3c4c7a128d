import { X509Certificate } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { NodeId } from '@seriatim/multiraft';
import type { HostPort } from '../net/address.ts';
import { type Certificates, namesNode } from '../net/certificates.ts';
import { runningTimeout } from '../runtime/running-timeout.ts';
import type { ClusterSecret } from './cluster-secret.ts';
import { FrameReader, framed } from './frame-reader.ts';
import {
  ANSWER_BYTES_MAX,
  decodeHello,
  decodeLinkAnswer,
  encodeHello,
  encodeLinkRequest,
  type Hellos,
  type LinkRequest,
  type Purpose,
  sign,
  verify,
} from './handshake.ts';
import { proveBeforeTls } from './tls-prelude.ts';

/** Who dials, and the secret that proves it to the other side. */
export interface LinkIdentity extends Omit<LinkRequest, 'body'> {
  readonly node: NodeId;
  readonly secret: ClusterSecret;
  /** Called if the other side seems to know another secret. */
  readonly onSecretRefused: () => void;
  /** With these, the link uses mutual TLS. */
  readonly certificates?: Certificates | undefined;
}

/** What {@link dial} is given. */
export interface DialOptions {
  readonly address: HostPort;
  /** The node that is expected there. */
  readonly to: NodeId;
  readonly purpose: Purpose;
  readonly identity: LinkIdentity;
  readonly body: Uint8Array;
  /** Connecting and the handshake together may take this long. */
  readonly connectMilliseconds: number;
}

/** What happens to a dialled connection. */
export interface DialEvents {
  /** The other side is the expected node and agrees; `body` is its answer. Write to `socket`. */
  readonly accepted: (body: Uint8Array, socket: Socket) => void;
  /** The other side sent a frame after it had accepted. */
  readonly frame: () => void;
  /** The connection is over; always called once. `gone`: nothing listens at the address. */
  readonly closed: (reason: string, gone: boolean) => void;
}

/**
 * Opens a connection to another node: both sides prove that they know the secret, then the other
 * side accepts or refuses.
 *
 * Destroy the socket to end the connection.
 */
export function dial(options: DialOptions, events: DialEvents): Socket {
  const { address, to, identity, connectMilliseconds } = options;
  const { certificates, secret } = identity;
  const tcp = connect({ ...address, noDelay: true });
  let reason = 'closed by the peer';
  let gone = false;
  const endTimeout = runningTimeout(connectMilliseconds, () => tcp.destroy(new Error('no answer in time')));
  const failed = (error: NodeJS.ErrnoException): void => {
    reason = error.message;
    gone = error.code === 'ECONNREFUSED';
  };
  const begin = (socket: Socket): void =>
    greet(socket, options, {
      frame: events.frame,
      accepted: (body) => {
        endTimeout();
        events.accepted(body, socket);
      },
    });
  tcp.on('error', failed).on('close', () => {
    endTimeout();
    events.closed(reason, gone);
  });
  return tcp.on('connect', async () => {
    if (certificates === undefined) return begin(tcp);
    reason = `node ${to} uses no TLS, or knows another cluster secret than ${secret.file}`;
    // The connection may be reported as closed before the proof ends, so this listens first.
    tcp.prependListener('close', identity.onSecretRefused);
    if (!(await proveBeforeTls(tcp, 'dialling', secret.key, to)) || tcp.destroyed) return void tcp.destroy();
    tcp.off('close', identity.onSecretRefused);
    reason = 'closed by the peer';
    const secure = startTls(tcp, to, certificates);
    secure.on('error', failed).on('secureConnect', () => begin(secure));
  });
}

/** Does the handshake of the link, and then hands on its frames. */
function greet(socket: Socket, options: DialOptions, events: Omit<DialEvents, 'closed'>): void {
  const { to, purpose, identity } = options;
  const hello = encodeHello({ purpose, node: identity.node });
  let hellos: Hellos | null = null;
  let accepted = false;
  const reader = new FrameReader(ANSWER_BYTES_MAX, (frame) => {
    if (socket.destroyed) return;
    if (accepted) {
      events.frame();
    } else if (hellos === null) {
      const wrong = wrongHello(frame, to);
      if (wrong !== null) return void socket.destroy(new Error(wrong));
      hellos = { dialling: hello, accepting: Uint8Array.from(frame) };
      const request = encodeLinkRequest({ ...identity, body: options.body });
      socket.write(framed(sign(identity.secret.key, 'dialling', hellos, request)));
    } else {
      const answer = readAnswer(frame, hellos, to, identity);
      if (typeof answer === 'string') return void socket.destroy(new Error(answer));
      accepted = true;
      events.accepted(answer, socket);
    }
  });
  socket.on('data', (chunk: Buffer) => {
    const wrong = reader.push(chunk);
    if (wrong !== null) socket.destroy(new Error(wrong));
  });
  socket.on('end', () => socket.destroy());
  socket.write(framed(hello));
}

/** The certificate must name the node. Its address does not matter. */
function startTls(socket: Socket, node: NodeId, certificates: Certificates): Socket {
  return connectTls({
    socket,
    secureContext: certificates.context,
    rejectUnauthorized: true,
    checkServerIdentity: (_host, { raw }) =>
      namesNode(new X509Certificate(raw), node)
        ? undefined
        : new Error(`its certificate is not that of node ${node}`),
  });
}

function wrongHello(frame: Uint8Array, to: NodeId): string | null {
  const hello = decodeHello(frame);
  if (typeof hello === 'string') return hello;
  return hello.node === to ? null : `node ${hello.node} answered, not ${to}`;
}

/** The body of an answer that accepts, or a text that says why there is none. */
function readAnswer(
  frame: Uint8Array,
  hellos: Hellos,
  to: NodeId,
  { secret, onSecretRefused }: LinkIdentity,
): Uint8Array | string {
  const content = verify(secret.key, 'accepting', hellos, frame);
  if (content === null) {
    onSecretRefused();
    return `node ${to} knows another cluster secret than this node (${secret.file}): copy the running cluster's secret to the new node, and restart it`;
  }
  const answer = decodeLinkAnswer(content);
  return answer.type === 'accepted' ? answer.body : `refused: ${answer.reason}`;
}
