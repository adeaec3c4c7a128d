import { testMistakes } from '../../testkit/test/mutants/mistakes.ts';
import { identityMistakes } from './mistakes/identity.ts';
import { imageMistakes } from './mistakes/images.ts';
import { journalMistakes } from './mistakes/journal.ts';
import { journalReuseMistakes } from './mistakes/journal-reuse.ts';
import * as library from './mistakes/library.ts';
import { segmentMistakes } from './mistakes/segments.ts';

testMistakes('storage', library, [
  ...journalMistakes,
  ...journalReuseMistakes,
  ...segmentMistakes,
  ...imageMistakes,
  ...identityMistakes,
]);
