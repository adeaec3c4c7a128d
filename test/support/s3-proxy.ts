import { once } from 'node:events';
import { createServer, request as httpRequest, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** A request that has passed, with the sizes of both bodies. */
export interface S3Exchange {
  readonly method: string;
  readonly url: string;
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

/** What happens to a request. A number: the proxy itself answers with this status. */
export type S3Fault = 'lose the answer' | 'cut the answer' | number | undefined;

/** Stands before an S3 server of this machine. It counts requests, and delays or breaks them. */
export class S3Proxy {
  readonly exchanges: S3Exchange[] = [];
  /** A request goes on to the server when this resolves. */
  before: (request: IncomingMessage) => S3Fault | Promise<S3Fault> = () => undefined;
  readonly #server = createServer();

  static async open(targetPort: number): Promise<S3Proxy> {
    const proxy = new S3Proxy();
    proxy.#server.on('request', (request, response) => {
      proxy.#carry(request, response, targetPort).catch(() => response.destroy());
    });
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #carry(request: IncomingMessage, response: ServerResponse, port: number): Promise<void> {
    const { method = '', url = '', headers } = request;
    const sent = await buffer(request);
    const fault = await this.before(request);
    if (typeof fault === 'number') return void response.writeHead(fault, { etag: '"proxy"' }).end();
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      httpRequest({ host: '127.0.0.1', port, method, path: url, headers }, resolve)
        .on('error', reject)
        .end(sent);
    });
    const received = await buffer(answer);
    this.exchanges.push({ method, url, sentBytes: sent.length, receivedBytes: received.length });
    if (fault === 'lose the answer') return void response.destroy();
    response.writeHead(answer.statusCode ?? 502, answer.headers);
    if (fault === 'cut the answer') response.write(received.subarray(0, 1), () => response.destroy());
    else response.end(received);
  }
}
