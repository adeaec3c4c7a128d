/** The last step of `npm run build`: makes the package `seriatim` from the compiled packages. */
import { buildPackage } from './lib/packages.mjs';

await buildPackage();
