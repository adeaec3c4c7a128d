/** Runs the ledger. You can start several workers, and kill them at any time. */
import { openLedger } from './ledger.mjs';

await (await openLedger()).work();
