/** `npm run record-api`: adds what is new in the public API to its record. It removes no line. */
import { writeFileSync } from 'node:fs';
import { repository } from '../../support/source-files.ts';
import { brokenLines, offerOf, RECORD_FILE, recordedLines } from './public-api.ts';

const recorded = recordedLines();
const offer = await offerOf(repository);
const all = [...new Set([...recorded, ...offer.lines])].sort();
writeFileSync(RECORD_FILE, `${all.join('\n')}\n`);
console.log(`added ${all.length - recorded.length} lines to ${RECORD_FILE}`);
for (const line of brokenLines(recorded, offer)) {
  console.error(`not true any more: ${line}`);
  process.exitCode = 1;
}
