/**
 * Downloads and compiles what test/always/languages needs for Go and Java. Those tests would do it
 * themselves, but they run beside real nodes. `.ci/run` does it beside the unit tests.
 */
import { runWithGo } from '../conformance/drivers/go.ts';
import { installJavaClient } from './java-library.ts';

async function fillGoCaches(): Promise<void> {
  const commands = ['build ./...', 'tool -modfile=tools.mod -n staticcheck'];
  for (const command of commands) await runWithGo(['go', ...command.split(' ')]);
}

await Promise.all([fillGoCaches(), installJavaClient()]);
