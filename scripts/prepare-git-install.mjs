/**
 * A package manager runs this before it packs a clone that it installs from a git URL. It also runs
 * this after each install in a clone, and before `npx seriatim`, so a built clone is left alone.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { prepare, root } from './lib/prepare.mjs';

if (process.env['SERIATIM_PREPARING'] === undefined && !existsSync(join(root, 'dist'))) prepare();
