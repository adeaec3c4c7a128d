import { setTimeout as sleep } from 'node:timers/promises';
import { RefusalError } from '@seriatim/protocol';
import { UnreachableError } from '../contracts/error.ts';
import type { BrokerConnection } from '../contracts/ports.ts';
import { LOOK_MILLISECONDS, type Neighbours } from './node-channel.ts';
import { describeNodes } from './node-discovery.ts';

/** The suspect gets twice the time of the first other answer, plus this many looks. */
const PAUSE_LOOKS = 8;
/** If nobody has answered by then, the client's own link is down. */
const LOOKS_MAX = 50;
/** Two, because one of the others may be down too. */
const OTHERS_MAX = 2;
/** The pause after a check that found nothing. It spares a slow link. */
const REST_MILLISECONDS = 1_000;
/** A probe outlives its check: with TLS, a node distrusts an address that hangs up early. */
const PROBE_MILLISECONDS = 10_000;

/** One question on a new connection. An open connection might wait behind its own data. */
interface Probe {
  hasAnswer: boolean;
}

/** Tells a frozen node from a link that pauses. It compares the node's answer with those of others. */
export class SilenceCheck implements Neighbours {
  readonly #connect: (address: string) => BrokerConnection;
  /** The address of each connection that the client has open. */
  readonly #addresses = new Map<BrokerConnection, string>();
  /** The addresses at which a socket has connected. */
  readonly #reached = new Set<string>();
  /** A check stays here during its rest. The connections to one address share it. */
  readonly #checks = new Map<string, Promise<boolean>>();
  readonly #probing = new Set<BrokerConnection>();

  constructor(connect: (address: string) => BrokerConnection) {
    this.#connect = connect;
  }

  add(connection: BrokerConnection, address: string): void {
    this.#addresses.set(connection, address);
  }

  /** The probes end with the client's last connection. */
  remove(connection: BrokerConnection): void {
    const address = this.#addresses.get(connection);
    if (address === undefined) return;
    this.#addresses.delete(connection);
    if (![...this.#addresses.values()].includes(address)) this.#reached.delete(address);
    if (this.#addresses.size > 0) return;
    for (const probing of this.#probing) probing.close();
    this.#probing.clear();
  }

  noteReached(address: string): void {
    this.#reached.add(address);
  }

  canCompare(address: string): boolean {
    return [...this.#reached].some((other) => other !== address);
  }

  isFrozen(address: string): Promise<boolean> {
    const known = this.#checks.get(address);
    if (known !== undefined) return known;
    const check = this.#compare(address);
    this.#checks.set(address, check);
    void check.then(async (isFrozen) => {
      if (!isFrozen) await pause(REST_MILLISECONDS);
      this.#checks.delete(address);
    });
    return check;
  }

  async #compare(address: string): Promise<boolean> {
    const others = this.#othersThan(address).map((other) => this.#probe(other));
    if (others.length === 0) return false;
    const suspect = this.#probe(address);
    let verdictAt = Number.POSITIVE_INFINITY;
    for (let looks = 1; looks <= LOOKS_MAX; looks++) {
      await pause(LOOK_MILLISECONDS);
      if (suspect.hasAnswer) return false;
      if (others.some(({ hasAnswer }) => hasAnswer)) verdictAt = Math.min(verdictAt, 2 * looks + PAUSE_LOOKS);
      if (looks >= verdictAt) return true;
    }
    return false;
  }

  /** Prefers connected addresses, because the client may be unable to reach the others. */
  #othersThan(suspect: string): string[] {
    const all = [...this.#addresses].filter(([, address]) => address !== suspect);
    const connected = all.filter(([connection]) => connection.ready());
    return [...new Set([...connected, ...all].map(([, address]) => address))].slice(0, OTHERS_MAX);
  }

  #probe(address: string): Probe {
    const probe = { hasAnswer: false };
    // A connection that can't be made gives no answer.
    this.#ask(address, probe).catch(() => {});
    return probe;
  }

  async #ask(address: string, probe: Probe): Promise<void> {
    const connection = this.#connect(address);
    this.#probing.add(connection);
    const end = performance.now() + PROBE_MILLISECONDS;
    while (this.#probing.has(connection) && performance.now() < end) {
      probe.hasAnswer = await describeNodes(connection, end - performance.now()).then(() => true, isAnswer);
      if (probe.hasAnswer) break;
      await pause(LOOK_MILLISECONDS);
    }
    if (this.#probing.delete(connection)) connection.close();
  }
}

/** A node's refusal is an answer too. */
const isAnswer = (error: unknown): boolean =>
  error instanceof RefusalError && !(error instanceof UnreachableError);

const pause = (milliseconds: number): Promise<void> => sleep(milliseconds, undefined, { ref: false });
