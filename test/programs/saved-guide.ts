import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { Program } from '../recipes/program.ts';
import { repository } from '../support/source-files.ts';

/** Saves each program of a guide under the name in its first line, in a project of its own. */
export function save(text: string, endpoints: readonly string[] = []) {
  const project = mkdtempSync(join(tmpdir(), 'seriatim-guide-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(repository, join(project, 'node_modules/seriatim'));
  symlinkSync(join(repository, 'node_modules/zod'), join(project, 'node_modules/zod'));
  for (const [, name = '', code = ''] of text.matchAll(/^```js\n\/\/ (\S+)\n(.*?)^```$/gms))
    writeFileSync(join(project, name), code);
  const start = (name: string, variables = {}): Program => {
    const program = Program.node(join(project, name), { ...variables, SERIATIM_ENDPOINTS: endpoints.join() });
    onTestFinished(() => program.signal('SIGKILL'));
    return program;
  };
  const run = async (name: string): Promise<string> => {
    const program = start(name);
    expect(await program.ended, program.stdout + program.stderr).toBe(0);
    return program.stdout;
  };
  return { start, run };
}
