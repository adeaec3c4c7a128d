import { seededRandom } from '../../../test/support/random.mjs';
import type { Index, Message } from '../src/index.ts';
import * as sources from '../src/index.ts';
import { configurationOf, type Library, Replica, replicaId, type World } from './replica.ts';

/** All times are milliseconds. */
export interface SlowClusterOptions {
  readonly seed: number;
  readonly voters: number;
  /** A sync takes a time drawn from this range. */
  readonly sync: readonly [min: number, max: number];
  /** One way. */
  readonly latency: readonly [min: number, max: number];
  readonly library?: Library;
}

interface Member {
  readonly replica: Replica;
  /** Its ticks fall on this remainder, so that replicas seldom act in the same moment. */
  readonly phase: number;
  alive: boolean;
  /** Writes that the sync under way makes durable, and when. */
  syncing: number;
  syncedAt: number;
}

const TICK_MILLISECONDS = 25;
/** Time passes in steps of this length. */
const STEP_MILLISECONDS = 5;

/**
 * Replicas with production's times, whose disks and network take time. Other shards keep each disk
 * busy: a write waits for the sync under way before its own begins.
 */
export class SlowCluster implements World {
  readonly library: Library;
  readonly images: Map<Index, readonly string[]> = new Map();
  readonly #options: SlowClusterOptions;
  readonly #random: () => number;
  readonly #members: Member[] = [];
  #travelling: { readonly arrival: number; readonly message: Message }[] = [];
  /** When the last message between two replicas arrives: a connection keeps its order. */
  readonly #arrivals = new Map<string, number>();
  #now = 0;

  constructor(options: SlowClusterOptions) {
    this.library = options.library ?? sources;
    this.#options = options;
    this.#random = seededRandom(options.seed);
    const ids = Array.from({ length: options.voters }, (_, i) => i + 1);
    for (const id of ids) {
      const settings = {
        random: seededRandom(options.seed * 31 + id),
        electionTimeoutTicks: 1_000 / TICK_MILLISECONDS,
        heartbeatTicks: 100 / TICK_MILLISECONDS,
        refusedCampaignTicks: { min: 50 / TICK_MILLISECONDS, max: 150 / TICK_MILLISECONDS },
      };
      const replica = new Replica(id, this, settings, configurationOf(ids));
      replica.holdWrites = true;
      const phase = STEP_MILLISECONDS * this.#draw(0, TICK_MILLISECONDS / STEP_MILLISECONDS - 1);
      this.#members.push({ replica, phase, alive: true, syncing: 0, syncedAt: 0 });
    }
  }

  get leader(): Replica | undefined {
    return this.#members.find(({ alive, replica }) => alive && replica.raft.status().role === 'leader')
      ?.replica;
  }

  send(message: Message): void {
    const [min, max] = this.#options.latency;
    const connection = `${message.from}>${message.to}`;
    const arrival = Math.max(this.#now + this.#draw(min, max), this.#arrivals.get(connection) ?? 0);
    this.#arrivals.set(connection, arrival);
    this.#travelling.push({ arrival, message });
  }

  /** Lets time pass until some living replica leads, at most so long. Returns how long it took. */
  untilLed(limit: number): number {
    const began = this.#now;
    while (this.leader === undefined && this.#now - began < limit) {
      this.run(STEP_MILLISECONDS);
    }
    return this.#now - began;
  }

  run(milliseconds: number): void {
    for (let passed = 0; passed < milliseconds; passed += STEP_MILLISECONDS) {
      this.#now += STEP_MILLISECONDS;
      for (const member of this.#members) {
        if (!member.alive) {
          continue;
        }
        if (this.#now % TICK_MILLISECONDS === member.phase) {
          member.replica.raft.tick();
        }
        if (member.syncedAt <= this.#now) {
          this.#sync(member);
        }
        work(member.replica);
      }
      this.#deliver();
    }
  }

  /**
   * These processes are gone. `noticed`: connections to them are refused; otherwise nobody learns
   * why they are silent.
   */
  kill(ids: readonly number[], noticed: boolean): void {
    for (const member of this.#members) {
      member.alive &&= !ids.includes(member.replica.id);
    }
    for (const { replica, alive } of this.#members) {
      for (const id of alive && noticed ? ids : []) {
        replica.raft.nodeRefused(replicaId(id), true);
      }
    }
  }

  #sync(member: Member): void {
    const { replica } = member;
    replica.completeWrites(member.syncing);
    work(replica);
    member.syncing = replica.pendingWrites.length;
    member.syncedAt = this.#now + this.#draw(...this.#options.sync);
  }

  #deliver(): void {
    let arrived = this.#takeArrived();
    while (arrived.length > 0) {
      for (const message of arrived) {
        const to = this.#members.find(({ replica }) => replica.id === message.to);
        if (to?.alive === true) {
          to.replica.raft.step(message);
          work(to.replica);
        }
      }
      arrived = this.#takeArrived();
    }
  }

  #takeArrived(): Message[] {
    if (!this.#travelling.some(({ arrival }) => arrival <= this.#now)) {
      return [];
    }
    const arrived = this.#travelling.filter(({ arrival }) => arrival <= this.#now);
    this.#travelling = this.#travelling.filter(({ arrival }) => arrival > this.#now);
    return arrived.map(({ message }) => message);
  }

  #draw(min: number, max: number): number {
    return min + Math.floor(this.#random() * (max - min + 1));
  }
}

function work(replica: Replica): void {
  while (replica.work()) {
    // Each turn handles one Ready.
  }
}
