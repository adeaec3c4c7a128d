import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { findProgram } from '../../support/tools.ts';

const SETTINGS = ['user.name=test', 'user.email=test@example.com', 'commit.gpgSign=false'];

/** A git repository with one commit of these files. It stays until the test ends. */
export class ScratchClone {
  readonly path: string = mkdtempSync(join(tmpdir(), 'seriatim-clone-'));

  constructor(files: Readonly<Record<string, string>>) {
    onTestFinished(() => rmSync(this.path, { recursive: true }));
    this.git('init', '--quiet');
    this.write(files);
    this.commit();
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.path, name)), { recursive: true });
      writeFileSync(join(this.path, name), text);
    }
  }

  commit(): void {
    this.git('add', '--all');
    this.git('commit', '--allow-empty', '--message', 'Change files');
  }

  git(...args: string[]): void {
    const all = [...SETTINGS.flatMap((one) => ['-c', one]), ...args];
    execFileSync(findProgram('git'), all, { cwd: this.path, stdio: 'pipe' });
  }
}
