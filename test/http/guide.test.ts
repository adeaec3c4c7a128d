/** The commands and the worker of docs/clients/http.md, run against a real node. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Program } from '../recipes/program.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { repository } from '../support/source-files.ts';

/** The broker chooses these numbers. */
const CHOSEN = /("timestamp":|"partition":|"routeEpoch":|"position":"|^id: )\d+/gm;
const comparable = (output: string): string => output.replace(CHOSEN, '$1').trim();

function start(command: string, ...args: string[]): Program {
  const program = new Program(command, args, { cwd: repository, env: { ...process.env, no_proxy: '*' } });
  onTestFinished(() => program.signal('SIGKILL'));
  return program;
}

test('each command of the guide prints what the page shows', async () => {
  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  const page = readFileSync(join(repository, 'docs/clients/http.md'), 'utf8')
    .replaceAll('127.0.0.1:7101', nodes.endpoints[0] ?? '')
    .replaceAll('127.0.0.1:7301', `127.0.0.1:${nodes.ports[0]?.http}`);
  let commands = 0;
  for (const [, language, block = ''] of page.matchAll(/^```(\w+)\n(.*?)^```$/gms)) {
    if (language === 'js') {
      await start(process.execPath, '--input-type=module', '--eval', block).printed('ready');
      continue;
    }
    for (const part of block.replaceAll('\\\n', '').split(/^\$ /m).slice(1)) {
      const [command = '', ...output] = part.split('\n');
      const curl = start('sh', '-c', `exec ${command}`);
      if (!command.includes(' -N ')) expect(await curl.ended, curl.stderr).toBe(0);
      await expect
        .poll(() => comparable(curl.stdout), { message: command })
        .toBe(comparable(output.join('\n')));
      commands++;
    }
  }
  expect(commands).toBe(page.match(/^\$ curl /gm)?.length);
});
