/** A machine with a simulated disk that loses, when power fails, all that was not synced. */
import type { NodeId } from '@seriatim/multiraft';
import { expect } from 'vitest';
import type { DiskSpeed } from '../../../testkit/src/simulation/simulated-disk.ts';
import type { Loss } from '../../../testkit/src/simulation/simulated-file.ts';
import type { LostNodeStore, NodeStoreOptions, OpenedNodeStore } from '../../src/open-node-store.ts';
import { smallConfig } from '../support/fixture.ts';
import type { Library } from './mistake.ts';

/** Virtual milliseconds within which everything that a check waits for ends. */
const PATIENCE = 5_000;
/** Takes its time for each step, so that a node can stop between any two. */
const UNHURRIED_DISK: DiskSpeed = { readMax: 0.2, writeMax: 2, syncMin: 0.5, syncMax: 2 };
/** Where the store lies on the disk. */
export const DIRECTORY = 'data';

/**
 * Runs one process at a time. Each promise of the package must be awaited by {@link Machine.wait}.
 */
export class Machine {
  readonly disk: InstanceType<Library['SimulatedDisk']>;
  readonly #library: Library;
  readonly #scheduler: InstanceType<Library['Scheduler']>;
  readonly #random: InstanceType<Library['Random']>;
  #process: InstanceType<Library['SimulatedProcess']>;

  constructor(library: Library, seed = 'machine') {
    this.#library = library;
    this.#scheduler = new library.Scheduler();
    this.#random = new library.Random(seed);
    this.disk = new library.SimulatedDisk(this.#scheduler, this.#random.fork('disk'));
    this.#process = new library.SimulatedProcess(this.#scheduler, 1, 1);
  }

  /** Lets time go on. */
  run(milliseconds: number): Promise<void> {
    return this.#scheduler.run(this.#scheduler.now + milliseconds);
  }

  /** Lets time go on until something is done; fails when it is never done, or rejects. */
  async wait<T>(done: Promise<T>): Promise<T> {
    const outcome: { value?: T; error?: unknown; isOver: boolean } = { isOver: false };
    done.then(
      (value) => Object.assign(outcome, { value, isOver: true }),
      (error: unknown) => Object.assign(outcome, { error, isOver: true }),
    );
    for (let waited = 0; !outcome.isOver && waited < PATIENCE; waited += 5) await this.run(5);
    expect(outcome).toMatchObject({ isOver: true });
    expect(outcome.error).toBeUndefined();
    return outcome.value as T;
  }

  /** Opens the store, which must be whole. */
  async open(change: Partial<NodeStoreOptions> = {}): Promise<OpenedNodeStore> {
    const opened = await this.tryOpen(change);
    expect(opened.type === 'lost' ? opened.reason : 'open').toBe('open');
    return opened as OpenedNodeStore;
  }

  /** Opens the store, which may be lost. */
  tryOpen(change: Partial<NodeStoreOptions> = {}): Promise<OpenedNodeStore | LostNodeStore> {
    return this.wait(this.#library.openNodeStore(this.options(change)));
  }

  /** The options of a store on this machine. */
  options(change: Partial<NodeStoreOptions> = {}): NodeStoreOptions {
    return {
      directory: DIRECTORY,
      node: 1 as NodeId,
      files: this.files,
      lock: async () => async () => {},
      clock: this.#process.clock,
      random: () => this.#random.next(),
      onFault: (error) => expect(error).toBeUndefined(),
      config: smallConfig,
      ...change,
    };
  }

  /** The disk as the process that runs now sees it. */
  get files(): InstanceType<Library['SimulatedFileSystem']> {
    return new this.#library.SimulatedFileSystem(this.disk, this.#process);
  }

  /** The process ends where it is; what it wrote is in the memory of the machine, synced or not. */
  killProcess(): void {
    this.#process.kill();
    this.#process = new this.#library.SimulatedProcess(this.#scheduler, 1, 1);
  }

  /** Only what was synced is left, unless `loss` says otherwise. */
  losePower(loss: Loss = 'all'): void {
    this.killProcess();
    this.disk.crash(loss);
  }

  /** Power fails, and the store is opened again. */
  reopen(): Promise<OpenedNodeStore> {
    this.losePower();
    return this.open();
  }
}

/**
 * Does the same on one machine after the other. On each, the process is killed or the power fails a
 * little later, until `act` ends before that. `act` and `check` share what `prepare` gives.
 */
export async function stopAnywhere<T>(
  library: Library,
  prepare: (machine: Machine) => Promise<T>,
  act: (prepared: T) => Promise<unknown>,
  check: (machine: Machine, prepared: T) => Promise<void>,
): Promise<void> {
  for (const stop of ['killProcess', 'losePower'] as const) {
    for (let moment = 0.5, isOver = false; !isOver; moment += 0.5) {
      const machine = new Machine(library);
      const prepared = await prepare(machine);
      machine.disk.speed = UNHURRIED_DISK;
      void act(prepared).then(() => {
        isOver = true;
      });
      await machine.run(moment);
      machine[stop]();
      await check(machine, prepared);
      expect(moment).toBeLessThan(PATIENCE);
    }
  }
}
