import { crc32 } from 'node:zlib';
import { TEST_SEED } from '../../../../scripts/lib/test-seed.mjs';

/** The suite `ci` sets this, to try only one of so many parts of the mutants. */
const PARTS = Number(process.env['MUTANT_PARTS'] ?? 1);

/** The mutants that this run tries. Each mutant is in one part, and the seed chooses the part. */
export function inTurn<M extends object>(mutants: readonly M[]): readonly M[] {
  return mutants.filter((mutant) => crc32(JSON.stringify(mutant)) % PARTS === TEST_SEED % PARTS);
}
