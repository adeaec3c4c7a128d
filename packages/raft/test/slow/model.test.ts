import { describe, expect, test } from 'vitest';
import { seeds as newSeeds } from '../../../testkit/test/support/seeds.ts';
import * as library from '../../src/index.ts';
import { Model } from '../model.ts';
import { loadMutant, type Mutant } from '../mutants.ts';

/** `RAFT_SEED=n` replays one seed alone; `RAFT_SEEDS=n` runs more of them. */
const only = process.env['RAFT_SEED'];
const count = Number(process.env['RAFT_SEEDS'] ?? '30');
const seeds = only === undefined ? newSeeds(count) : [Number(only)];

describe.each([
  { name: 'fixed members', membership: false },
  { name: 'changing members', membership: true },
  { name: 'a replica that loses its state', membership: false, losesState: true },
])('random schedules with $name', ({ membership, losesState = false }) => {
  test('keep the promises of paper figure 3 and end in progress', () => {
    const total = { committed: 0, leaders: 0, images: 0, reads: 0 };
    let imagesGiven = 0;
    for (const seed of seeds) {
      try {
        const report = new Model(library, { seed, events: 4_000, membership, losesState }).run();
        total.committed += report.committed;
        total.leaders += report.leaders;
        total.images += report.images;
        total.reads += report.reads;
        imagesGiven += report.imagesGiven;
      } catch (error) {
        throw new Error(`RAFT_SEED=${seed} npx vitest run packages/raft/test/slow/model.test.ts: ${error}`, {
          cause: error,
        });
      }
    }
    // The schedules must reach what they are meant to test.
    expect(Math.min(total.committed, total.leaders, total.images, total.reads)).toBeGreaterThan(
      seeds.length / 2,
    );
    if (losesState) expect(imagesGiven).toBeGreaterThan(seeds.length / 2);
  });
});

test('a replica that is writing a received image makes no image from the replaced entries', () => {
  const model = new Model(library, { seed: 806_939_155, events: 4_000, membership: false, losesState: true });
  expect(model.run().imagesGiven).toBeGreaterThan(0);
});

/**
 * Mistakes that a schedule finds without being told where to look. Two changes of members at once
 * are too rare for twenty schedules: mistakes.proof.ts has that one.
 */
const mutants: readonly Mutant[] = [
  { file: 'follower.ts', find: 'core.sendAfterWrite({', replace: 'core.send({' },
  {
    file: 'ready.ts',
    find: 'outbox.holdFor(writes.busy ? writes.lastId : null)',
    replace: 'outbox.holdFor(null)',
  },
  {
    file: 'ready.ts',
    find: 'lower(this.#core.log.commit, this.#core.log.durable)',
    replace: 'this.#core.log.commit',
  },
  { file: 'writes.ts', find: 'write.durable = lower(write.durable, last);', replace: '' },
  { file: 'leading.ts', find: '? core.log.durable :', replace: '? core.log.last :' },
  { file: 'quorum.ts', find: 'values[voters.length >> 1]', replace: 'values[(voters.length >> 1) - 1]' },
  { file: 'roles.ts', find: '    core.vote = NO_REPLICA;\n', replace: '' },
  { file: 'membership.ts', find: 'if (isJoint(configurations.current)) {', replace: 'if (log.commit < 0) {' },
  {
    file: 'read-index.ts',
    find: 'index: higher(core.log.commit, leading.noop)',
    replace: 'index: core.log.commit',
  },
];

/** Mistakes that only show when a replica has lost its state. */
const lossMutants: readonly Mutant[] = [
  { file: 'snapshot.ts', find: 'follows ? log.slice(shift(meta.index, 1), log.last) : []', replace: '[]' },
  { file: 'core.ts', find: 'return !this.awaitsImage && ', replace: 'return ' },
  { file: 'commitment.ts', find: 'core.awaitsImage || ', replace: '' },
];

describe('random schedules with a replica that loses its state', () => {
  test.each(lossMutants)('notice the mistake in $file: $replace', async (mutant) => {
    const broken = await loadMutant(mutant);
    expect(() => {
      for (let seed = 1; seed <= 30; seed++) {
        new Model(broken, { seed, events: 4_000, membership: false, losesState: true }).run();
      }
    }).toThrow();
  });
});

describe('random schedules', () => {
  test.each(mutants)('notice the mistake in $file: $replace', async (mutant) => {
    const broken = await loadMutant(mutant);
    expect(() => {
      for (let seed = 1; seed <= 20; seed++) {
        for (const membership of [false, true]) new Model(broken, { seed, events: 4_000, membership }).run();
      }
    }).toThrow();
  });
});
