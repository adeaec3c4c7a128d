/** Runs before each test file. Without a seed, fast-check would take one from the clock. */
import fc from 'fast-check';
import { TEST_SEED } from '../../scripts/lib/test-seed.mjs';

fc.configureGlobal({ seed: TEST_SEED });
