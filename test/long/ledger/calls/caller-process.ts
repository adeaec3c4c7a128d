import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { CallOutcome } from '@seriatim/testkit';
import type { ProcessCluster } from '../../../support/process-cluster.ts';
import { repository } from '../../../support/source-files.ts';
import type { Report, Task } from './caller-main.ts';

const PROGRAM = fileURLToPath(new URL('caller-main.ts', import.meta.url));

/** A process that runs caller-main.ts. */
export class CallerProcess {
  /** Resolves when the process takes tasks, or has ended. */
  readonly started: Promise<unknown>;
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;
  readonly #waiting = new Map<number, (outcome: CallOutcome) => void>();
  readonly #unsent: Task[] = [];
  #tasks = 0;
  #state: 'running' | 'killed' | 'ended' = 'running';

  constructor(nodes: ProcessCluster, topic: string) {
    const options = { cwd: repository, execArgv: ['--import', 'tsx'] };
    const child = fork(PROGRAM, [topic, JSON.stringify(nodes.ports)], options);
    this.#child = child;
    child.on('message', (reports: readonly Report[]) => {
      for (const [number, outcome] of reports) this.#finish(number, outcome);
    });
    this.#ended = new Promise((resolve) => child.once('close', resolve)).then(() => {
      if (this.#state === 'running') nodes.unexpectedEnds.push('a caller ended by itself');
      this.#state = 'ended';
      for (const number of this.#waiting.keys()) this.#finish(number, {});
    });
    this.started = Promise.race([new Promise((resolve) => child.once('message', resolve)), this.#ended]);
  }

  /** The outcome is empty if the process ends first. */
  attempt(task: Omit<Task, 'number'>): Promise<CallOutcome> {
    if (this.#state === 'ended') return Promise.resolve({});
    const number = this.#tasks++;
    // A send fails only if the process has ended, and its end answers all tasks.
    if (this.#unsent.push({ ...task, number }) === 1)
      setImmediate(() => this.#child.send(this.#unsent.splice(0), () => {}));
    return new Promise((resolve) => this.#waiting.set(number, resolve));
  }

  async kill(): Promise<void> {
    if (this.#state === 'running') this.#state = 'killed';
    this.#child.kill('SIGKILL');
    await this.#ended;
  }

  #finish(number: number, outcome: CallOutcome): void {
    this.#waiting.get(number)?.(outcome);
    this.#waiting.delete(number);
  }
}
