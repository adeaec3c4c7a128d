import { setTimeout as sleep } from 'node:timers/promises';
import { freePortRange } from '../../../support/free-ports.ts';
import type { Program } from '../../../support/program.ts';
import { PATIENCE_MILLISECONDS, type StepCluster } from '../steps/step-cluster.ts';
import type { Release } from './wallets.mjs';

type Role = 'worker' | 'web';

interface Member {
  readonly program: Program;
  readonly release: Release;
  readonly port: number;
}

/** The workers, or the web servers. */
export class Fleet {
  readonly #steps: StepCluster;
  readonly #role: Role;
  /** Those that serve, the oldest first. */
  readonly #members: Member[] = [];

  constructor(steps: StepCluster, role: Role) {
    this.#steps = steps;
    this.#role = role;
  }

  /** Successive turns give different web servers. */
  port(turn: number): number {
    return this.#at(turn % this.#members.length).port;
  }

  async start(release: Release): Promise<void> {
    const port = await freePortRange(1);
    const variables = { ROLE: this.#role, RELEASE: release, PORT: `${port}` };
    const program = this.#steps.startProgram('test/long/ledger/wallet/wallet-main.mjs', variables);
    await program.printed('serving wallets');
    this.#members.push({ program, release, port });
  }

  /** Kills the oldest process, and starts its release again. */
  async crash(): Promise<void> {
    const { program, release } = this.#at(0);
    await this.#steps.killWorker(program);
    this.#members.shift();
    await this.start(release);
  }

  /** Starts a process of the new release, and then asks one of the old release to end. */
  async upgradeOne(): Promise<void> {
    await this.start('new');
    const place = this.#members.findIndex(({ release }) => release === 'old');
    const { program } = this.#at(place);
    this.#members.splice(place, 1);
    this.#steps.workers.delete(program);
    const end = await Promise.race([
      program.end('SIGTERM'),
      sleep(PATIENCE_MILLISECONDS, 'no end', { ref: false }),
    ]);
    if (end === 0) return;
    await program.end('SIGKILL');
    throw new Error(`SIGTERM to a ${this.#role} process gives ${end}:\n${program.stderr}`);
  }

  #at(place: number): Member {
    const member = this.#members[place];
    if (member === undefined) throw new RangeError(`there is no ${this.#role} process at place ${place}`);
    return member;
  }
}
