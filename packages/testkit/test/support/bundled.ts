import { Bundler } from '../mutants/build.ts';

const bundler = new Bundler('testkit/test/support/simulations-main.ts');

/**
 * The simulations, loaded from a bundle. Vitest's module runner turns each use of an import into a
 * call of a getter, which slows them down.
 */
export const bundled: typeof import('./simulations-main.ts') = await bundler.load();
await bundler.close();
