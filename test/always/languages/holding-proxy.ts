import { once } from 'node:events';
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';

const UNAVAILABLE = { ':status': 200, 'content-type': 'application/grpc', 'grpc-status': 14 };

/** A gRPC proxy. It answers pings itself, so its node can't tell that a client has left. */
export class HoldingProxy {
  readonly #server = createServer();
  readonly #node: ReturnType<typeof connect>;
  #marker: string | null = null;
  #held: { readonly headers: IncomingHttpHeaders; readonly body: Buffer } | null = null;

  constructor(nodePort: number) {
    this.#node = connect(`http://127.0.0.1:${nodePort}`).on('error', () => {});
    this.#server.on('stream', (stream, headers) => this.#pass(stream, headers));
  }

  async listen(port: number): Promise<void> {
    await once(this.#server.listen(port, '127.0.0.1'), 'listening');
  }

  /** Keeps the next request that contains `marker`, and ends its call with UNAVAILABLE. */
  hold(marker: string): void {
    this.#marker = marker;
    this.#held = null;
  }

  /** Passes that request on. Resolves with the node's error message and response. */
  async deliver(): Promise<string> {
    if (this.#held === null) throw new Error('no request was held');
    const request = this.#node.request(this.#held.headers).end(this.#held.body);
    let message = '';
    for (const event of ['response', 'trailers'])
      request.on(event, (headers) => {
        message += decodeURI(headers['grpc-message'] ?? '');
      });
    const body = await request.toArray();
    return message + body.join('');
  }

  close(): void {
    this.#node.destroy();
    this.#server.close();
  }

  #pass(near: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    const far = this.#node.request(headers);
    let trailers: object = { 'grpc-status': 14 };
    for (const stream of [near, far]) stream.on('error', () => {});
    far.on('trailers', (given) => {
      trailers = given;
    });
    far.on('response', (given) => {
      if (near.closed || near.headersSent) return;
      const endStream = 'grpc-status' in given;
      near.respond(given, { endStream, waitForTrailers: !endStream });
      if (!endStream) far.pipe(near);
    });
    near.on('wantTrailers', () => near.sendTrailers(trailers));
    near.on('end', () => far.end()).on('close', () => far.destroy());
    near.on('data', (body: Buffer) => {
      if (this.#marker === null || !body.includes(this.#marker)) return void far.write(body);
      this.#marker = null;
      this.#held = { headers, body };
      far.unpipe(near).destroy();
      if (near.headersSent) near.end();
      else near.respond(UNAVAILABLE, { endStream: true });
    });
  }
}
