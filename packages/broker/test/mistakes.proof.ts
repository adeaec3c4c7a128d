import { testMistakes } from '../../testkit/test/mutants/mistakes.ts';
import { idMistakes } from './mistakes/ids.ts';
import { lastingMistakes } from './mistakes/lasting-sleep.ts';
import * as library from './mistakes/library.ts';
import { pathMistakes } from './mistakes/paths.ts';
import { replyMistakes } from './mistakes/replies.ts';
import { stepMistakes } from './mistakes/steps.ts';

testMistakes('broker', library, [
  ...idMistakes,
  ...stepMistakes,
  ...replyMistakes,
  ...pathMistakes,
  ...lastingMistakes,
]);
