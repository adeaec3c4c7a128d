/**
 * Clients that mean no good, as a process of their own, against one node until it is killed.
 *
 *   node attack.mjs '{"ports":{"client":…,"peer":…,"http":…},"topic":…,"readers":100,"idle":1000,"floods":4,"garbage":4}'
 */
import { randomBytes } from 'node:crypto';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';

const { ports, topic, readers, idle, floods, garbage } = JSON.parse(process.argv[2] ?? '{}');
const HOST = '127.0.0.1';
/** A connection that was closed is opened again after this time. */
const AGAIN_MILLISECONDS = 200;
const nothing = () => {};

/** Keeps `count` connections open that run `use` once.
 * @param {number} count
 * @param {number} port
 * @param {(socket: import('node:net').Socket) => void} use
 */
function keepOpen(count, port, use) {
  const open = () => {
    const socket = connect({ host: HOST, port }, () => use(socket));
    socket.on('error', nothing);
    socket.on('close', () => setTimeout(open, AGAIN_MILLISECONDS));
    socket.resume();
  };
  for (let one = 0; one < count; one++) open();
}

/** Reads partition 0 from its beginning in responses of 4 MiB, and takes none of them. */
function unreadStreams() {
  const name = Buffer.from(topic);
  // topic = 1, from = 4 (earliest), response_bytes = 7
  const fetch = Buffer.concat([Buffer.from([10, name.length]), name, FROM_EARLIEST, FOUR_MEBIBYTES]);
  const length = Buffer.alloc(5);
  length.writeUInt32BE(fetch.length, 1);
  const session = connectHttp2(`http://${HOST}:${ports.client}`);
  session.on('error', nothing);
  session.on('close', () => setTimeout(unreadStreams, AGAIN_MILLISECONDS));
  const open = () => {
    if (session.destroyed) return;
    const stream = session.request({
      ':method': 'POST',
      ':path': '/seriatim.v1.Broker/Fetch',
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    stream.on('error', nothing);
    stream.on('close', () => setTimeout(open, AGAIN_MILLISECONDS));
    stream.end(Buffer.concat([length, fetch]));
  };
  for (let one = 0; one < readers; one++) open();
}

/** @param {number} type @param {number} flags @param {number} stream @param {Buffer} body */
function frame(type, flags, stream, body) {
  const head = Buffer.alloc(9);
  head.writeUIntBE(body.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, body]);
}

/** @param {string} name @param {string} value */
const header = (name, value) =>
  Buffer.concat([
    Buffer.from([0, name.length]),
    Buffer.from(name),
    Buffer.from([value.length]),
    Buffer.from(value),
  ]);

/** Thousands of calls that are cancelled as soon as they are opened. */
function resetFlood() {
  const headers = Buffer.concat([
    Buffer.from([0x83, 0x86]),
    header(':path', '/seriatim.v1.Broker/ListTopics'),
    header(':authority', 'x'),
    header('content-type', 'application/grpc'),
    header('te', 'trailers'),
  ]);
  const frames = [Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), frame(4, 0, 0, Buffer.alloc(0))];
  for (let call = 0; call < 5_000; call++) {
    const stream = call * 2 + 1;
    frames.push(frame(1, 5, stream, headers), frame(3, 0, stream, Buffer.from([0, 0, 0, 8])));
  }
  return Buffer.concat(frames);
}

const FROM_EARLIEST = Buffer.from([4 * 8, 1]);
const FOUR_MEBIBYTES = Buffer.from([7 * 8, 0x80, 0x80, 0x80, 0x02]);

if (readers > 0) unreadStreams();
for (const port of Object.values(ports)) {
  keepOpen(idle, port, nothing);
  keepOpen(garbage, port, (socket) => socket.write(randomBytes(64 * 1024)));
}
const flood = resetFlood();
keepOpen(floods, ports.client, (socket) => socket.write(flood));
