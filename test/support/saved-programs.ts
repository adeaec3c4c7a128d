import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { Program } from './program.ts';
import { repository } from './source-files.ts';

/** Saves programs, each a name and its code, in a project of their own. */
export function save(programs: readonly (readonly [string, string])[], endpoints: readonly string[] = []) {
  const project = mkdtempSync(join(tmpdir(), 'seriatim-programs-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(repository, join(project, 'node_modules/seriatim'));
  symlinkSync(join(repository, 'node_modules/zod'), join(project, 'node_modules/zod'));
  for (const [name, code] of programs) writeFileSync(join(project, name), code);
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
  return { project, start, run };
}
