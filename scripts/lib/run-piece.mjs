/** `node run-piece.mjs NAME`: runs one piece of the soak, in a clone that is built. */
import { choose } from './choose.mjs';
import { runSuite } from './run-suite.mjs';
import { FILES_OF_PIECES } from './soak-pieces.mjs';
import { ALL_PROJECTS, QUICK_SUITE } from './suites.mjs';

const words = process.argv.slice(2);
const [paths] = choose('piece', Object.fromEntries(FILES_OF_PIECES), words);
await runSuite(words[0] === 'quick' ? QUICK_SUITE : { projects: ALL_PROJECTS, paths }, []);
