import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { Program } from './program.ts';
import { repository } from './source-files.ts';

const PROGRAM = join(repository, 'dist/node_modules/@seriatim/cli/bin/seriatim.js');

/** How a program ended. */
export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the bundled `seriatim` as a user would, against these endpoints. */
export function seriatim(endpoints: readonly string[], ...args: readonly string[]): Promise<CommandResult> {
  const env = { ...process.env, SERIATIM_ENDPOINTS: endpoints.join(',') };
  const options = { env, maxBuffer: 256 * 1024 * 1024, timeout: 90_000 };
  return new Promise((resolve) => {
    execFile(process.execPath, [PROGRAM, ...args], options, (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 1;
      resolve({ code, stdout, stderr });
    });
  });
}

/** Like {@link seriatim}, for a command that runs until the caller ends it. */
export function startSeriatim(endpoints: readonly string[], ...args: readonly string[]): Program {
  const env = { ...process.env, SERIATIM_ENDPOINTS: endpoints.join(',') };
  return new Program(process.execPath, [PROGRAM, ...args], { env });
}
