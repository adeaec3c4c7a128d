import type { ClientClock } from '@seriatim/client/internal';
import { RefusalError, type WorkOpen } from '@seriatim/protocol';
import type { NodeClock, WorkerStream, WorkHost, WorkWire } from './ports.ts';
import { TaskMemory } from './task-memory.ts';
import { WorkSession } from './work-session.ts';

/** Work streams of one node. One more is refused with TOO_MANY_CONSUMERS. */
export const WORK_STREAMS_MAX = 1_024;
/** Workers get this part of the time for stopping. The rest is for giving their groups back. */
const RESULTS_PART = 0.8;
const STOP_LOOK_MILLISECONDS = 10;

/** The Work streams of a node. Each runs one consumer of the SDK. */
export class WorkStreams {
  readonly #clock: ClientClock;
  /** A session stays here until its consumer has ended, which may be after its stream. */
  readonly #sessions = new Set<WorkSession>();
  readonly memory: TaskMemory = new TaskMemory(this.#sessions);
  #isStopping = false;

  constructor(clock: NodeClock, random: () => number) {
    this.#clock = {
      now: () => clock.now(),
      schedule: (milliseconds, task) => clock.after(milliseconds, task),
      soon: (task) => clock.soon(task),
      random,
    };
  }

  /** Opens a worker's stream. Pass its requests to the returned session. Throws a RefusalError. */
  open(host: WorkHost, wire: WorkWire): WorkSession {
    if (this.#isStopping) throw shuttingDown();
    if (this.#sessions.size >= WORK_STREAMS_MAX) {
      const message = `this node has ${WORK_STREAMS_MAX} Work streams, its limit; ask another node`;
      throw new RefusalError('TOO_MANY_CONSUMERS', message);
    }
    const session: WorkSession = new WorkSession({
      host,
      wire,
      clock: this.#clock,
      memory: this.memory,
      onClosed: () => this.#sessions.delete(session),
    });
    this.#sessions.add(session);
    return session;
  }

  /** What each worker that takes tasks has asked for. */
  opened(): WorkOpen[] {
    return [...this.#sessions].flatMap(({ opened }) => opened ?? []);
  }

  /** Ends a worker's earlier streams. It has not crashed, so their tasks count no failure. */
  endBefore(later: WorkerStream): void {
    for (const session of this.#sessions)
      if (session.precedes(later))
        session.shutDown(new RefusalError('DEADLINE', 'the worker has opened a later stream'));
  }

  /** Lets the workers finish their tasks, and ends all streams within `milliseconds`. */
  async stop(milliseconds: number): Promise<void> {
    this.#isStopping = true;
    for (const session of this.#sessions) session.drain(shuttingDown());
    await this.#untilClosed(milliseconds * RESULTS_PART);
    for (const session of this.#sessions) session.giveBack(shuttingDown());
    await this.#untilClosed(milliseconds * (1 - RESULTS_PART));
    for (const session of this.#sessions) session.shutDown(shuttingDown());
  }

  async #untilClosed(milliseconds: number): Promise<void> {
    const clock = this.#clock;
    const end = clock.now() + milliseconds;
    while (this.#sessions.size > 0 && clock.now() < end)
      await new Promise<void>((resolve) => clock.schedule(STOP_LOOK_MILLISECONDS, resolve));
  }
}

const shuttingDown = (): RefusalError =>
  new RefusalError('SHUTTING_DOWN', 'this node is shutting down; ask another node');
