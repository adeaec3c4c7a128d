/** The first steps of the quick start, in a project that has installed Seriatim. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { until } from '../../scripts/lib/node-process.mjs';
import { freePortRange } from '../support/free-ports.ts';
import { repository } from '../support/source-files.ts';
import { run } from '../support/user-project.ts';

const QUICK_START = readFileSync(join(repository, 'docs/start/quick-start.md'), 'utf8');

/** Runs `seriatim dev` and the quick start's first program, with these words for the commands. */
export async function expectFirstSteps(
  project: string,
  seriatim: string[],
  node: string[],
  client = 'seriatim',
): Promise<void> {
  // The ports for nodes and for HTTP are 100 and 200 higher.
  const port = await freePortRange(201);
  const dev = start([...seriatim, 'dev', '--port', `${port}`], project);
  await dev.printed('Console');
  const [, code = ''] = /^```js\n(.*?)^```$/ms.exec(QUICK_START) ?? [];
  expect(code).toContain(':7101');
  writeFileSync(
    join(project, 'first.mjs'),
    code.replace(':7101', `:${port}`).replace("from 'seriatim'", `from '${client}'`),
  );
  const first = start([...node, 'first.mjs'], project);
  await first.printed('paid');
  expect(await first.stop()).toMatchObject({ stdout: 'order-17 1 created\norder-17 2 paid\n', code: 0 });

  const [program = '', ...args] = [...seriatim, 'topic', 'list', '--endpoints', `127.0.0.1:${port}`];
  expect(await run(program, args, project)).toContain('sales');
  expect(await (await fetch(`http://127.0.0.1:${port + 200}/`)).text()).toContain('<title>Seriatim');
  expect(await dev.stop()).toMatchObject({ output: expect.not.stringContaining('{'), code: 0 });
}

/** Starts a program. `printed` waits for a text, and `stop` presses Ctrl-C. */
function start([program = '', ...args]: readonly string[], cwd: string) {
  // Ctrl-C goes to all processes of a group.
  const child = spawn(program, args, { cwd, detached: true });
  const signal = (name: NodeJS.Signals): void => {
    if (child.exitCode === null && child.signalCode === null) process.kill(-Number(child.pid), name);
  };
  onTestFinished(() => signal('SIGKILL'));
  const closed = once(child, 'close');
  let [stdout, output] = ['', ''];
  child.stdout.on('data', (bytes) => (stdout += bytes));
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (output += bytes));
  return {
    printed: (text: string) => until(text, 60_000, () => child.exitCode !== null || output.includes(text)),
    async stop() {
      signal('SIGINT');
      await closed;
      return { stdout, output, code: child.exitCode };
    },
  };
}
