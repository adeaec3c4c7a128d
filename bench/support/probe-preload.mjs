/** Runs inside a measured process. At SIGUSR2, it answers the question that probe.ts has written. */
import { readFileSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const path = `${process.env['PROBE_DIRECTORY']}/${process.pid}`;
const session = new Session();

process.on('SIGUSR2', async () => {
  writeFileSync(`${path}.answer`, JSON.stringify(await answer(readFileSync(path, 'utf8'))));
});

/** @param {string} question */
async function answer(question) {
  if (question === 'startProfile') {
    session.connect();
    await session.post('Profiler.enable');
    return session.post('Profiler.start');
  }
  if (question === 'endProfile') {
    const { profile } = await session.post('Profiler.stop');
    session.disconnect();
    return profile;
  }
  setFlagsFromString('--expose-gc');
  // The second collection frees the buffers that the first one has released.
  runInNewContext('gc(); gc()');
  return process.memoryUsage();
}
