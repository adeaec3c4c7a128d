/**
 * Ports of 127.0.0.1 for tests that run side by side. A port is unused before its server starts and
 * while that server is down, so a probe alone would give it to two tests. Instead each process
 * reserves a block of ports by listening on the first one, and hands out each of the others once.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { portIsFree } from '../../scripts/lib/node-process.mjs';

/** The blocks lie below the ports that the kernel gives to outgoing connections. */
const FIRST_PORT = 10_000;
const BLOCKS = 80;
const BLOCK_PORTS = 250;

/** The ports of the newest block that are still to be handed out. */
let block = { next: 0, end: 0 };

/** Ports that no other test has, and that nobody listens on. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await freePortRange(1));
  return ports;
}

/** The first of `count` such ports in a row. */
export async function freePortRange(count: number): Promise<number> {
  if (count >= BLOCK_PORTS) throw new RangeError(`${count} ports do not fit a block of ${BLOCK_PORTS}`);
  for (;;) {
    if (block.next + count > block.end) block = await reserveBlock();
    const first = block.next;
    block.next += count;
    const free = await Promise.all(Array.from({ length: count }, (_, at) => portIsFree(first + at)));
    if (free.every(Boolean)) return first;
  }
}

/** The reservation ends with this process. */
async function reserveBlock(): Promise<typeof block> {
  const start = Math.floor(Math.random() * BLOCKS);
  for (let step = 0; step < BLOCKS; step++) {
    const port = FIRST_PORT + ((start + step) % BLOCKS) * BLOCK_PORTS;
    try {
      await once(createServer().unref().listen({ port, host: '127.0.0.1', exclusive: true }), 'listening');
      return { next: port + 1, end: port + BLOCK_PORTS };
    } catch {
      // Another process has this block.
    }
  }
  throw new Error(`all ${BLOCKS} blocks of ports from ${FIRST_PORT} are reserved`);
}
