import type { Socket } from 'node:net';
import { tcpSocketOf } from './throttled-socket.ts';

/**
 * A port always accepts this many connections, even while file descriptors are short. Somebody must
 * be able to ask what is wrong.
 */
const CONNECTIONS_MIN = 8;

/** How many connections a port may hold. */
export interface ConnectionLimits {
  readonly connectionsMax: number;
  /**
   * Highest file descriptor that a connection may have. The node keeps the higher ones for itself.
   */
  readonly descriptorMax: number;
}

/**
 * The connections of one port. A new connection is accepted as long as there is space, or an idle
 * connection to close.
 *
 * The owner calls {@link began} and {@link ended} around each call on a connection.
 */
export class ConnectionTable {
  readonly #limits: ConnectionLimits;
  /** Calls under way, by connection. */
  readonly #calls = new Map<Socket, number>();
  /** Connections without calls, the longest idle first. */
  readonly #idle = new Set<Socket>();
  /**
   * Connections whose descriptor is above the limit. When there are none, the port may grow to its
   * full limit again.
   */
  readonly #high = new Set<Socket>();
  /**
   * Most connections that the port accepts now: fewer than its limit while descriptors are short.
   */
  #capacity: number;

  constructor(limits: ConnectionLimits) {
    this.#limits = limits;
    this.#capacity = limits.connectionsMax;
  }

  /**
   * Takes a new connection. A full port closes the one that has been idle longest. If none is idle,
   * the port closes the new one and returns false.
   */
  take(socket: Socket): boolean {
    if (this.#calls.has(socket)) return true;
    const { size } = this.#calls;
    // The system assigns the lowest free descriptor. So a high one means that all lower ones are in
    // use.
    const high = descriptorOf(tcpSocketOf(socket)) > this.#limits.descriptorMax;
    if (high) this.#capacity = Math.min(this.#capacity, Math.max(size, CONNECTIONS_MIN));
    else if (this.#high.size === 0) this.#capacity = this.#limits.connectionsMax;
    if (size >= this.#capacity) {
      const [longest] = this.#idle;
      if (longest === undefined) {
        socket.destroy();
        return false;
      }
      this.#remove(longest);
      longest.destroy();
    }
    if (high) this.#high.add(socket);
    this.#calls.set(socket, 0);
    this.#idle.add(socket);
    socket.once('close', () => this.#remove(socket));
    return true;
  }

  /** True if `part` of the port's connections stays available while this one is busy. */
  hasSpare(socket: Socket, part: number): boolean {
    const { connectionsMax, descriptorMax } = this.#limits;
    const spare = Math.ceil(Math.min(connectionsMax, descriptorMax) * part);
    const busy = this.#calls.size - this.#idle.size;
    return busy + spare <= connectionsMax && descriptorOf(tcpSocketOf(socket)) + spare <= descriptorMax;
  }

  /** How many further connections the port can take beside `socket`, if it closes the idle ones. */
  available(socket: Socket): number {
    const { connectionsMax, descriptorMax } = this.#limits;
    const { size } = this.#calls;
    const capacity = this.#high.size === 0 ? connectionsMax : this.#capacity;
    const descriptors = Math.max(descriptorMax - descriptorOf(tcpSocketOf(socket)), CONNECTIONS_MIN - size);
    return this.#idle.size + Math.max(0, Math.min(capacity - size, descriptors));
  }

  began(socket: Socket): void {
    const calls = this.#calls.get(socket);
    if (calls === undefined) return;
    this.#calls.set(socket, calls + 1);
    this.#idle.delete(socket);
  }

  ended(socket: Socket): void {
    const calls = this.#calls.get(socket);
    if (calls === undefined) return;
    this.#calls.set(socket, calls - 1);
    if (calls === 1) this.#idle.add(socket);
  }

  #remove(socket: Socket): void {
    this.#calls.delete(socket);
    this.#idle.delete(socket);
    this.#high.delete(socket);
    if (this.#calls.size < this.#capacity / 2) this.#capacity = this.#limits.connectionsMax;
  }
}

/** The socket's file descriptor, which Node keeps on the handle; 0 if there is none. */
function descriptorOf(socket: Socket): number {
  const { _handle: handle } = socket as Socket & { readonly _handle?: { readonly fd?: number } | null };
  return handle?.fd ?? 0;
}
