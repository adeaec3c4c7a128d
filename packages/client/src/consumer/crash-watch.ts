import type { Lease } from './lease.ts';
import type { LeaseRegistry } from './lease-registry.ts';

/** The uncaught exceptions of this process. One listener counts them, and keeps no consumer alive. */
let exceptions = 0;
let isCounting = false;

/**
 * An uncaught exception is a crash, also if the program then closes its consumers. If they said
 * that they close, the message that has caused it would end one process after the other, for ever.
 */
export class CrashWatch {
  readonly #leases: LeaseRegistry;
  #seen: number = exceptions;
  /** The leases that were in hand at the last exception, with their acknowledged sequence. */
  #inHand: { readonly lease: Lease; readonly ackTo: number }[] = [];

  constructor(leases: LeaseRegistry) {
    this.#leases = leases;
    // Unlike a listener of `uncaughtException`, a monitor does not keep the process from ending.
    if (!isCounting) process.on('uncaughtExceptionMonitor', () => exceptions++);
    isCounting = true;
  }

  /** True while the application works on a message that it had at an uncaught exception. */
  get isCrashing(): boolean {
    this.look();
    return this.#inHand.some(({ lease, ackTo }) => lease.inHand && lease.ackTo === ackTo);
  }

  /** Call this regularly. */
  look(): void {
    if (this.#seen === exceptions) return;
    this.#seen = exceptions;
    const leases = [...this.#leases.all()].filter(({ inHand }) => inHand);
    this.#inHand = leases.map((lease) => ({ lease, ackTo: lease.ackTo }));
  }
}
