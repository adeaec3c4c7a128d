/** Adds what is new in the clients for Go, Python and Java to their records. It removes no line. */
import { writeFileSync } from 'node:fs';
import { LANGUAGES, offeredLinesOf, recordedLinesOf, recordFileOf } from './client-api.ts';

for (const language of LANGUAGES) {
  const recorded = recordedLinesOf(language);
  const all = [...new Set([...recorded, ...(await offeredLinesOf(language))])].sort();
  writeFileSync(recordFileOf(language), `${all.join('\n')}\n`);
  console.log(`added ${all.length - recorded.length} lines to ${recordFileOf(language)}`);
}
