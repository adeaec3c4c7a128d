/** The last step of `npm run build`: makes the package `seriatim` from the compiled packages. */
import { stampCommit } from './lib/commit.mjs';
import { buildPackage } from './lib/packages.mjs';
import { root } from './lib/prepare.mjs';

stampCommit(root, process.env);
await buildPackage();
