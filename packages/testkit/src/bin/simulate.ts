/**
 * `npm run simulate -- raft [--seed N] [--count N] [--seconds N] [--nodes N] [--lose-states]
 * [--slow-catch-up] [--damage-leader] [--plain]`: Raft and the storage, while processes, disks and
 * the network fail.
 */
import { readFlags, runSeeds, SEED_FLAGS } from '../seed-program.ts';
import { simulate } from '../simulation/simulation.ts';

const values = readFlags({
  ...SEED_FLAGS,
  count: { type: 'string', default: '1' },
  seconds: { type: 'string', default: '60' },
  nodes: { type: 'string' },
  'lose-states': { type: 'boolean', default: false },
  'slow-catch-up': { type: 'boolean', default: false },
  'damage-leader': { type: 'boolean', default: false },
  plain: { type: 'boolean', default: false },
});
const modes = (['lose-states', 'slow-catch-up', 'damage-leader', 'plain'] as const).filter(
  (mode) => values[mode],
);
const replayFlags = [
  `--seconds ${values.seconds}`,
  ...(values.nodes === undefined ? [] : [`--nodes ${values.nodes}`]),
  ...modes.map((mode) => `--${mode}`),
];
const verbose = values.verbose || values.count === '1';

const { failed, cpu } = await runSeeds({ ...values, verbose }, async (seed) => {
  const result = await simulate({
    seed,
    seconds: Number(values.seconds),
    storage: values.plain ? 'plain' : 'disk',
    losesStates: values['lose-states'],
    slowCatchUp: values['slow-catch-up'],
    damagesLeader: values['damage-leader'],
    ...(values.nodes === undefined ? {} : { nodes: Number(values.nodes) }),
  });
  const stack = result.violation?.stack?.split('\n').slice(0, 6).join('\n');
  return {
    details: JSON.stringify(result),
    failure: result.violation === null ? null : ` at ${result.simulatedMilliseconds} ms: ${stack}`,
    replay: `npm run simulate -- raft --seed ${seed} --count 1 ${replayFlags.join(' ')}`,
  };
});
console.log(`${values.count} seeds, ${failed} failed, ${cpu}`);
