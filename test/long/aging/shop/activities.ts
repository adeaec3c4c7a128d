import type { SeriatimError } from '@seriatim/client';
import { pause } from '../../../../scripts/lib/node-process.mjs';

const PROBLEMS_KEPT_MAX = 20;
const RETRY_MILLISECONDS = 500;

/** Runs the parts of the load. It counts and retries the SDK's errors. Any other is a problem. */
export class Activities {
  readonly problems: string[] = [];
  /** Finished rounds, by activity. */
  readonly rounds: Record<string, number> = {};
  /** By activity and error code. */
  readonly retries: Record<string, number> = {};
  /** What has to end before the run is over. So an error that lasts fails the run. */
  readonly running = new Set<string>();
  isStopping = false;

  problem(text: string): void {
    if (this.problems.length === PROBLEMS_KEPT_MAX) return;
    this.problems.push(text);
    console.log(`PROBLEM: ${text}`);
  }

  noteRetry(name: string, { code, message }: { readonly code: string; readonly message: string }): void {
    const key = `${name} ${code}`;
    if (!(key in this.retries)) console.log(`first retry of ${key}: ${message}`);
    this.retries[key] = (this.retries[key] ?? 0) + 1;
  }

  async retry<T>(name: string, attempt: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        // The aged build has its own class of errors.
        if ((error as Error).name !== 'SeriatimError') throw error;
        this.noteRetry(name, error as SeriatimError);
        await pause(RETRY_MILLISECONDS);
      }
    }
  }

  /** Never rejects. */
  async watch(name: string, work: Promise<unknown>): Promise<void> {
    await work.catch((error: Error) => this.problem(`${name}: ${error.stack}`));
  }

  once(name: string, work: () => Promise<void>): void {
    this.running.add(name);
    void this.watch(name, work()).then(() => this.running.delete(name));
  }

  repeat(name: string, pauseMilliseconds: number, round: (count: number) => Promise<void>): void {
    this.once(name, async () => {
      for (let count = 1; !this.isStopping; count++) {
        await this.watch(name, round(count));
        this.rounds[name] = count;
        await pause(pauseMilliseconds);
      }
    });
  }
}

/** For `catch`: this error says that an earlier attempt has done the work. */
export const doneIf =
  (code: SeriatimError['code']) =>
  (error: SeriatimError): void => {
    if (error.code !== code) throw error;
  };
