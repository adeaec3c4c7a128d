import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

/**
 * Ports of 127.0.0.1 that nobody listens at. All are held at once before any is let go, so they
 * differ; below the range that the kernel gives to outgoing connections, so that none of those
 * takes one while a node is down.
 */
export async function freePorts(count: number, draw: () => number = randomPort): Promise<number[]> {
  const ports: number[] = [];
  const servers: ReturnType<typeof createServer>[] = [];
  while (ports.length < count) {
    const server = createServer();
    const candidate = draw();
    server.listen({ port: candidate, host: '127.0.0.1', exclusive: true });
    try {
      await once(server, 'listening');
      servers.push(server);
      ports.push((server.address() as AddressInfo).port);
    } catch {
      // Taken: try another one.
    }
  }
  await Promise.all(
    servers.map((server) => {
      const closed = once(server, 'close');
      server.close();
      return closed;
    }),
  );
  return ports;
}

/** The first of `count` free ports in a row. */
export async function freePortRange(count: number): Promise<number> {
  const first = randomPort();
  let next = first;
  await freePorts(count, () => next++);
  return next === first + count ? first : freePortRange(count);
}

const randomPort = (): number => 10_000 + Math.floor(Math.random() * 20_000);
