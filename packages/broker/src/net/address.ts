import { once } from 'node:events';
import type { Server } from 'node:net';
import * as z from 'zod';

/** An address to listen at or to dial. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Checks host:port. */
export const addressSchema: z.ZodString = z
  .string()
  .max(260)
  .regex(/^(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/, 'must be host:port')
  .refine((text) => Number(text.slice(text.lastIndexOf(':') + 1)) <= 65_535, 'must have a port up to 65535');

/** Rejects when the address is taken. Resolves with the port, which matters if 0 was asked for. */
export async function listenAt(server: Server, { host, port }: HostPort): Promise<number> {
  await once(server.listen(port, host), 'listening');
  // If the system lacks descriptors or memory, `accept` fails. That costs only one connection.
  server.on('error', () => {});
  const bound = server.address();
  return typeof bound === 'object' && bound !== null ? bound.port : port;
}
