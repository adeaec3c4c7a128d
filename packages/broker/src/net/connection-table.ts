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
  readonly #extraMax: number;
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

  /** While all its connections are busy, the port takes `extraMax` more. */
  constructor(limits: ConnectionLimits, extraMax = 0) {
    this.#limits = limits;
    this.#extraMax = extraMax;
    this.#capacity = limits.connectionsMax;
  }

  /** True while more connections are busy than the port may have without the extra ones. */
  get isOverfull(): boolean {
    return this.#calls.size - this.#idle.size > this.#capacity;
  }

  /**
   * Takes a new connection. A full port closes the one that has been idle longest. If none is idle,
   * it closes the new one and returns false. Busy connections that fill the port raise its limit
   * by `extraMax`.
   */
  take(socket: Socket): boolean {
    if (this.#calls.has(socket)) return true;
    const { size } = this.#calls;
    // The system assigns the lowest free descriptor. So a high one means that all lower ones are in
    // use.
    const high = descriptorOf(tcpSocketOf(socket)) > this.#limits.descriptorMax;
    if (high) this.#capacity = Math.min(this.#capacity, Math.max(size, CONNECTIONS_MIN));
    else if (this.#high.size === 0) this.#capacity = this.#limits.connectionsMax;
    const mayTakeExtra = size - this.#idle.size >= this.#capacity;
    if (size >= this.#capacity + (mayTakeExtra ? this.#extraMax : 0)) {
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
