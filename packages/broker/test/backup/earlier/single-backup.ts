import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeSmallFile } from '@seriatim/storage';
import type { Manifest } from '../../../src/backup/backup-directory.ts';

/** Makes `manifest` the only backup of a directory, in the format that earlier releases wrote. */
export function writeSingleBackup(path: string, manifest: Manifest): void {
  mkdirSync(path, { recursive: true });
  rmSync(join(path, 'history'), { recursive: true, force: true });
  writeFileSync(join(path, 'manifest'), encodeSmallFile(JSON.stringify({ version: 1, ...manifest })));
}
