/**
 * The commit that this program was built from; empty if the build did not know it.
 * scripts/lib/commit.mjs replaces the compiled file, so this module must export nothing else.
 */
export const COMMIT: string = '';
