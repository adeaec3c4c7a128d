import type { ChildProcess } from 'node:child_process';
import { Dialogue } from './processes.ts';

/** Calls a method of `Loads` in another process, one call at a time. */
export type Remote<Loads> = <Method extends keyof Loads>(
  method: Method,
  ...args: Loads[Method] extends (...args: infer Args) => unknown ? Args : never
) => Promise<Loads[Method] extends (...args: never[]) => infer Result ? Awaited<Result> : never>;

/** Resolves when `child` has started to run `serveMethods`. */
export async function remoteOf<Loads>(name: string, child: ChildProcess): Promise<Remote<Loads>> {
  const dialogue = new Dialogue(name, child);
  await dialogue.ask('[]');
  return async (method, ...args) => JSON.parse(await dialogue.ask(JSON.stringify([method, ...args])));
}
