/** Programs besides Node that some tests need. No test installs one, and none skips itself. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Where `.ci/install-tools` puts the tools that it does not install as Debian packages. */
export const TOOLS_DIRECTORY: string = process.env['SERIATIM_TOOLS'] ?? '/opt/seriatim-tools';

/** The programs of `.ci/install-tools`, and then the PATH. */
export const TOOLS_PATH: string = [join(TOOLS_DIRECTORY, 'bin'), process.env['PATH']].join(delimiter);

/** The error of a test that can't run without `what`. */
export const missingTool = (what: string): Error =>
  new Error(`This test needs ${what}. On Debian, \`sudo .ci/install-tools --all\` installs all tools.`);

/** Finds a program on {@link TOOLS_PATH} or in `otherDirectories`. Throws if it is missing. */
export function findProgram(name: string, otherDirectories: readonly string[] = []): string {
  const directories = [...TOOLS_PATH.split(delimiter), ...otherDirectories];
  const path = directories.map((directory) => join(directory, name)).find(existsSync);
  if (path === undefined) throw missingTool(`${name} on the PATH`);
  return path;
}
