import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { isBelowFloor } from '../../meta/levels.ts';
import type { Operation } from '../../meta/model.ts';
import { Waiters } from '../../runtime/deadline.ts';
import type { ControlContext } from '../context.ts';

/** Maximum number of jobs under way, in all operations together. Further jobs wait. */
const JOBS_MAX = 64;
/**
 * The pause before a failed job runs again. It doubles with each failure, up to the maximum. If
 * the job has a new leader to ask, it runs at once.
 */
const BACKOFF_MILLISECONDS = 50;
const BACKOFF_MILLISECONDS_MAX = 2_000;
/** Pause before a job that has more to do runs again. */
const AGAIN_MILLISECONDS = 200;
/** Time that a job may take. */
const JOB_MILLISECONDS = 5_000;

/** One of the things that an operation waits for. It may be repeated with the same effect. */
export interface OperationJob {
  /** The id of the shard or node that it is about. No two jobs of an operation share it. */
  readonly id: number;
  /**
   * The node that the job would ask now; undefined if none is known. When this changes, the job
   * runs again at once.
   */
  readonly asks: NodeId | undefined;
  /** Resolves with true when it is done, with false when it has more to do. */
  readonly run: (deadline: number) => Promise<boolean>;
}

type Context = Pick<ControlContext, 'clock' | 'state' | 'leaders' | 'submit' | 'onEvent'> & {
  readonly jobsOf: (operation: Operation) => readonly OperationJob[];
};

/** The state of a job. */
interface Attempts {
  state: 'waiting' | 'underWay' | 'done';
  pause: number;
  notBefore: number;
  /** The node that the job asked last. */
  asked: NodeId | undefined;
}

/**
 * Drives operations forward on the node that leads meta. All jobs of all operations run in
 * parallel, each until it is done. Then the operation ends. A new meta leader begins again with all
 * jobs, since each may be repeated.
 */
export class OperationDriver {
  readonly #context: Context;
  readonly #changes = new Waiters();
  /** By the id of a running operation, then by the id of its job. */
  readonly #attempts = new Map<number, Map<number, Attempts>>();
  #underWay = 0;

  constructor(context: Context) {
    this.#context = context;
    const wake = (): void => this.#changes.wake();
    context.state.onLeadershipChange(wake);
    context.state.onChange(wake);
    context.leaders.onChange(wake);
  }

  /** Runs until `signal` aborts; answers that come later change nothing. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, state } = this.#context;
    signal.addEventListener('abort', () => this.#changes.wake());
    while (!signal.aborted) {
      const next = state.leadership.confirmed ? this.#look() : Number.POSITIVE_INFINITY;
      await this.#changes.wait(clock, next - clock.now());
    }
  }

  /** Begins all jobs that are due. Returns when the next one will be. */
  #look(): number {
    const { state } = this.#context;
    // At the gate, only a node that has lost its disk must get on: the others wait for it.
    const mayRun = ({ kind }: Operation): boolean => kind === 'replaceReplicas' || !isBelowFloor(state);
    const running = state.operations().filter((one) => one.state === 'running' && mayRun(one));
    const ids = new Set(running.map(({ id }) => id));
    for (const id of this.#attempts.keys()) if (!ids.has(id)) this.#attempts.delete(id);
    return Math.min(...running.map((operation) => this.#drive(operation)));
  }

  #drive(operation: Operation): number {
    const attempts = this.#attempts.get(operation.id) ?? new Map<number, Attempts>();
    this.#attempts.set(operation.id, attempts);
    const jobs = this.#context.jobsOf(operation);
    const isOver = jobs.every(({ id }) => attempts.get(id)?.state === 'done');
    let next = Number.POSITIVE_INFINITY;
    for (const job of isOver ? [this.#endOf(operation)] : jobs) {
      const attempt = attempts.get(job.id) ?? {
        state: 'waiting',
        pause: BACKOFF_MILLISECONDS,
        notBefore: 0,
        asked: undefined,
      };
      attempts.set(job.id, attempt);
      if (attempt.state !== 'waiting') continue;
      const isOther = job.asks !== undefined && job.asks !== attempt.asked;
      if (!isOther && attempt.notBefore > this.#context.clock.now()) next = Math.min(next, attempt.notBefore);
      else if (this.#underWay < JOBS_MAX) void this.#attempt(operation, job, attempt);
    }
    return next;
  }

  #endOf({ id: operation }: Operation): OperationJob {
    const { clock, submit } = this.#context;
    const run = async (deadline: number): Promise<true> => {
      await submit({ type: 'endOperation', operation, time: clock.wallTime() }, deadline);
      return true;
    };
    return { id: 0, asks: undefined, run };
  }

  /**
   * Runs a job once. Any error may be temporary and must not end the node, so the job is tried
   * again after a pause.
   */
  async #attempt({ kind }: Operation, job: OperationJob, attempt: Attempts): Promise<void> {
    const { clock, onEvent } = this.#context;
    attempt.state = 'underWay';
    attempt.asked = job.asks;
    this.#underWay += 1;
    try {
      const isDone = await job.run(clock.now() + JOB_MILLISECONDS);
      attempt.state = isDone ? 'done' : 'waiting';
      attempt.notBefore = clock.now() + AGAIN_MILLISECONDS;
    } catch (error) {
      attempt.state = 'waiting';
      attempt.notBefore = clock.now() + attempt.pause;
      attempt.pause = Math.min(attempt.pause * 2, BACKOFF_MILLISECONDS_MAX);
      const isRefusal = error instanceof RefusalError;
      const reason = isRefusal ? `${error.code} ${error.message}` : String(error);
      if (!isRefusal || error.code !== 'NO_LEADER') onEvent(`${kind}: step ${job.id}: ${reason}`);
    }
    this.#underWay -= 1;
    this.#changes.wake();
  }
}
