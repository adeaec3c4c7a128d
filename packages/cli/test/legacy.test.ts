import { expect, it } from 'vitest';
import { run } from '../src/program.ts';
import { Sink } from './sink.ts';

async function seriatim(line: string) {
  const [stdout, stderr] = [new Sink(), new Sink()];
  const code = await run(line.split(' '), { stdout, stderr, env: {} });
  return { code, text: stdout.text + stderr.text };
}

it.for([
  { command: 'topic create', old: '--retention-ms', current: '--retention', names: 't' },
  { command: 'subscription create', old: '--hold', current: '--lease', names: 't s' },
])('hides $old, and checks its value', async ({ command, old, current, names }) => {
  for (const line of [`${command} --help`, `complete -- ${command} --`]) {
    const { text } = await seriatim(line);
    expect([text.includes(current), text.includes(old)]).toEqual([true, false]);
  }
  const refused = await seriatim(`${command} ${names} ${old} soon`);
  expect(refused).toEqual({ code: 2, text: expect.stringContaining('soon is not a') });
});
